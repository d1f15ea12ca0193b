package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/proof"
	"raftbank/internal/text/human"
	"raftbank/internal/text/safetext"
)

func newKeygenCmd(a *app.App) *cobra.Command {
	cmd := a.NewCommand("keygen FILE", "Create a key pair for signing backups",
		"Writes a signing key to FILE and its public key to FILE.pub. Pass the first to \"raftbank backup --signing-key\", "+
			"and give the second to the auditor. The key gives no access to the bank. Existing files are never replaced.",
		func(_ context.Context, args []string) error {
			public, err := proof.CreateKey(args[0])
			if err != nil {
				return exit.Usagef("cannot create the key pair: %v", err)
			}
			v := report.SigningKey{File: args[0], PublicFile: args[0] + proof.PublicSuffix, Public: public}
			return a.Answer(&v, &v.Error, nil, func(w io.Writer) {
				_, _ = fmt.Fprintln(w, v.Public)
				a.Notef("keep %s secret, and give %s to the auditor", v.File, v.PublicFile)
			})
		})
	cmd.Annotations = map[string]string{app.NeedsNoConfig: ""}
	return cmd
}

// signingFlags adds the flags that make a backup write signed checkpoints.
func signingFlags(cmd *cobra.Command, o *opsapi.BackupOptions) {
	cmd.Flags().StringVar(&o.SigningKeyFile, "signing-key", "", "sign the history with the key in `FILE`, from backup keygen; needs --checkpoints")
	cmd.Flags().StringVar(&o.CheckpointDir, "checkpoints", "", "write the signed checkpoints for the auditor to the local directory `DIR`")
}

// auditorFlags are the auditor's own copies of the checkpoints and of the public key.
type auditorFlags struct {
	cmd          *cobra.Command
	dir, keyFile string
}

func (f *auditorFlags) addTo(cmd *cobra.Command) {
	f.cmd = cmd
	cmd.Flags().StringVar(&f.dir, "checkpoints", "", "prove that each signed checkpoint in `DIR` is a prefix of the history; needs --public-key")
	cmd.Flags().StringVar(&f.keyFile, "public-key", "", "accept only checkpoints signed by a key in `FILE`, which has one key on each line")
}

// read returns the checkpoints, or nil if neither flag is given. An empty value, as from an unset
// shell variable, is an error: it must not turn the check off.
func (f *auditorFlags) read(ctx context.Context) (*proof.Checkpoints, error) {
	switch {
	case !f.cmd.Flags().Changed("checkpoints") && !f.cmd.Flags().Changed("public-key"):
		return nil, nil
	case f.dir == "" || f.keyFile == "":
		return nil, exit.Usagef("--checkpoints and --public-key must be given together, and cannot be empty")
	}
	keys, err := proof.ReadPublicKeys(f.keyFile)
	if err != nil {
		return nil, exit.Usagef("--public-key: %v", err)
	}
	checkpoints, err := proof.ReadCheckpoints(ctx, backup.Dir(f.dir), keys)
	if errors.Is(err, proof.ErrNoCheckpoints) || errors.As(err, new(*fs.PathError)) {
		return nil, exit.Usagef("--checkpoints: %v", err)
	}
	return checkpoints, err
}

// historyError returns the error for a history that contradicts its checkpoints, or nil.
func historyError(p *backup.Point, r *proof.Report) error {
	if len(r.Problems) == 0 {
		return nil
	}
	err := exit.Errorf(client.CodeViolation, "backup %s does not match the checkpoints: %s", p.Name(), r.Problems[0].Message)
	if r.Problems[0].Kind == proof.KindForked {
		return err.Hint("a restore and a forgery look alike here: see docs/operate/audit.md")
	}
	return err
}

// printHistory prints how much of the history the checkpoints prove, and every problem.
func printHistory(a *app.App, w io.Writer, r *proof.Report) {
	var rows [][]string
	for _, c := range r.Clusters {
		rows = append(rows, []string{fmt.Sprint("C", c.Shard), fmt.Sprint(c.Rows), fmt.Sprint(c.ProvenRows), fmt.Sprint(c.Rows - c.ProvenRows)})
	}
	a.Grid(w, "cluster #rows #proven_rows #unproven_rows", "", rows)
	for _, from := range r.Restores {
		a.Tellf("the history records a restore from bank %s, which kept these numbers of rows, by cluster: %s", from.Bank, strings.Trim(fmt.Sprint(from.Rows), "[]"))
	}
	for _, p := range r.Problems {
		a.Tellf("%s: %s (%s)", p.Kind, safetext.Escape(p.Message), human.Plural(len(p.Files), "checkpoint"))
	}
	if len(r.Unsigned) > 0 {
		a.Tellf("warning: no checkpoint has the decimal places of %q", r.Unsigned)
	}
	if len(r.Ignored) > 0 {
		a.Tellf("warning: ignored %s not ending in %s, such as %q", human.Plural(len(r.Ignored), "name"), proof.Suffix, r.Ignored[0])
	}
	switch read := human.Plural(r.Checkpoints, "checkpoint"); {
	case r.Proven:
		a.Notef("the whole history is proven by %s", read)
	case len(r.Problems) == 0:
		a.Tellf("the history matches %s, but is proven only as far as they cover it", read)
	}
}
