package tokencmd

import (
	"context"
	"errors"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/server/daemon"
	"raftbank/internal/text/textenc"
)

// leadersWait bounds the wait for the clusters' leaders. It outlasts an election, and is well below
// the lifetime of the command's own token.
const leadersWait = 20 * time.Second

func newRenewCmd(a *app.App) *cobra.Command {
	var keyFile func() string
	var list string
	cmd := a.NewCommand("renew FILE...", "Renew the tokens in files, if the bank still accepts them",
		"Each token that is past half of its lifetime is replaced by one with the same name, rights, limits and lifetime, and a new id. "+
			"The file, which cannot be a symbolic link, is replaced atomically, and keeps its owner, group and mode. The old token stays valid until it expires.\n\n"+
			"The command needs the key file, and a leader in every cluster. Without them it renews nothing; a missing leader gives exit code 4. "+
			"A revoked or expired token is never renewed: the command goes on with the other files, and exits with 6.",
		func(ctx context.Context, files []string) error {
			asking, cancel := context.WithTimeout(ctx, leadersWait)
			defer cancel()
			r, err := daemon.NewRenewer(asking, keyFile(), list, a.Topology)
			switch {
			case errors.Is(ctx.Err(), context.Canceled):
				return ctx.Err()
			case errors.Is(err, daemon.ErrNoLeader):
				return exit.Temporaryf("nothing was renewed, because the bank cannot be asked for its revocations: %v", err)
			case err != nil:
				return keyUseFailure(err, keyFile())
			}
			return renewFiles(a, r, files)
		})
	cmd.Args = cobra.MinimumNArgs(1)
	cmd.Example = "  raftbank token renew client.token backup.token --config bank.toml"
	keyFile = a.KeyFileFlag(cmd.Flags())
	addTokenListFlag(cmd.Flags(), &list)
	return cmd
}

// renewFiles tries every file, so that one revoked token does not let the others expire.
func renewFiles(a *app.App, r *daemon.Renewer, files []string) error {
	var failures []string
	code := client.CodeUsage
	for _, file := range files {
		err := renewFile(a, r, file)
		if err != nil {
			failures = append(failures, file+" was not renewed: "+err.Error())
		}
		if errors.Is(err, daemon.ErrNotAccepted) {
			code = client.CodeUnauthorised
		}
	}
	if failures != nil {
		return exit.Errorf(code, "%s", strings.Join(failures, "\n"))
	}
	return nil
}

func renewFile(a *app.App, r *daemon.Renewer, file string) error {
	info, err := os.Lstat(file)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return errors.New("it is not a regular file")
	}
	old, err := textenc.ReadFile(file, app.TokenFileMaxBytes)
	if err != nil {
		return err
	}
	text, t, err := r.Renew(strings.TrimSpace(string(old)))
	if err != nil {
		return err
	}
	if text == "" {
		a.Notef("%s: token %s is not due until %s", file, t.Name, daemon.RenewalTime(t).UTC().Format(time.RFC3339))
		return nil
	}
	if err := replaceFile(file, info, text+"\n"); err != nil {
		return err
	}
	a.Notef("%s: renewed token %s until %s, id %s", file, t.Name, t.Until.Format(time.RFC3339), t.ID)
	return nil
}
