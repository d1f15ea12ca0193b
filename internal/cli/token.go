package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftbank/client"
	"raftbank/internal/clienthook"
	"raftbank/internal/keys"
	"raftbank/internal/node"
	"raftbank/internal/report"
)

// token returns the token for the bank, "" if none is given: from the file of --token-file, else from the variable. The demo's
// bank wants none.
func (a *App) token() (string, error) {
	switch {
	case a.Files != "":
		return "", nil
	case a.TokenFile == "":
		return strings.TrimSpace(a.Getenv(envName("token"))), nil
	}
	text, err := os.ReadFile(a.TokenFile)
	if err != nil {
		return "", usageError("--token-file: %v", err)
	}
	return strings.TrimSpace(string(text)), nil
}

// group makes a command that only has others below it.
func group(name, short string, commands ...*cobra.Command) *cobra.Command {
	var there []string
	for _, c := range commands {
		there = append(there, fmt.Sprintf("raftbank %s %s", name, c.Name()))
	}
	g := &cobra.Command{Use: name, Short: short, Args: cobra.ArbitraryArgs, RunE: func(_ *cobra.Command, args []string) error {
		if len(args) == 0 {
			return usageError("%s wants another word", name).hint("there is: %s", strings.Join(there, ", "))
		}
		return usageError("%s %s: there is no such command", name, strings.Join(args, " ")).hint("there is: %s", strings.Join(there, ", "))
	}}
	g.Annotations = map[string]string{onlyGroups: "true"}
	g.AddCommand(commands...)
	return g
}

// keyFileFlag adds the flag that names the key file. The function that it returns gives the file.
func (a *App) keyFileFlag(f *pflag.FlagSet) func() string {
	given := f.String("key-file", "", "`FILE` with the bank's key (default bank.key beside the configuration, else ./raftbank-data/bank.key)")
	return func() string {
		return cmp.Or(*given, a.usualKeyFile())
	}
}

// usualKeyFile is where commands look for the key.
func (a *App) usualKeyFile() string {
	if beside := filepath.Join(filepath.Dir(a.ConfigPath), "bank.key"); a.ConfigPath != "" {
		if _, err := os.Stat(beside); err == nil {
			return beside
		}
	}
	return node.KeyFileOf(initArgs{}.serverDir("ID"))
}

// day is the unit of a token's age.
const day = 24 * time.Hour

func newTokenCmd(a *App) *cobra.Command {
	var rights []string
	var owner string
	var days int
	var keyFile, listFile, revokeFile func() string
	create := a.newCommand("create NAME", "Make a token, where the bank's key file lies",
		"It goes to standard output. Whoever has it may do what its rights allow, until it ends: keep it in a file that others cannot\n"+
			"read. Commands take it with --token-file FILE or from the variable RAFTBANK_TOKEN, programs in client.Options.\n\n"+
			"Rights: read; transfer (also moves customers' money); accounts (also makes money); operate (reads, audits, replaces).",
		func(_ context.Context, args []string) error {
			text, t, err := node.CreateToken(node.NewToken{KeyFile: keyFile(), Name: args[0], Rights: rights, Owner: owner, Age: time.Duration(days) * day})
			if err != nil {
				return a.keyUseFailure(err, keyFile())
			}
			if !a.Format.json() {
				whose := ""
				if t.Owner != "" {
					whose = ", for the accounts of " + t.Owner + " alone"
				}
				a.notef("token %s: %s%s, until %s", t.Name, t.Rights, whose, t.Until.Format(time.DateOnly))
				_, err := fmt.Fprintln(a.Out, text)
				return err
			}
			return a.print(&report.Token{Token: text, Name: t.Name, Rights: t.Rights.Names(), Owner: t.Owner, ID: t.ID,
				From: t.From.Format(time.RFC3339), Until: t.Until.Format(time.RFC3339)})
		})
	create.Example = "  umask 077    # the file is for you alone\n  raftbank token create shop --rights transfer > shop.token\n  raftbank balance 5 --token-file shop.token"
	create.Flags().StringSliceVar(&rights, "rights", nil, "`RIGHTS` with commas between them: read, transfer, accounts, operate")
	create.Flags().StringVar(&owner, "owner", "", "for the accounts of `OWNER` alone, over HTTP: user-42 has user-42:eur")
	create.Flags().IntVar(&days, "days", 90, "it ends after `N` days, 400 at most")
	keyFile = a.keyFileFlag(create.Flags())

	list := a.newCommand("list", "List the tokens that were made here", "It knows those that were made with this copy of the key file.",
		func(context.Context, []string) error {
			all, err := node.Tokens(listFile())
			if err != nil {
				return a.keyUseFailure(err, listFile())
			}
			var v report.Tokens
			for _, t := range all {
				state := "good"
				switch {
				case t.Revoked:
					state = "revoked"
				case !a.now().Before(t.Until):
					state = "expired"
				}
				v.Tokens = append(v.Tokens, report.Token{Name: t.Name, Rights: t.Rights.Names(), Owner: t.Owner, ID: t.ID,
					From: t.From.Format(time.RFC3339), Until: t.Until.Format(time.RFC3339), State: state})
			}
			if a.Format.json() {
				return a.print(&v)
			}
			var rows [][]string
			for _, t := range v.Tokens {
				rows = append(rows, []string{t.Name, strings.Join(t.Rights, ","), t.Owner, t.State, t.From, t.Until, t.ID})
			}
			a.grid(a.Out, "name rights owner state from until id", "from", rows)
			return nil
		})
	listFile = a.keyFileFlag(list.Flags())

	revoke := a.newCommand("revoke NAME", "End a token before its time",
		"Run it where the token was made: NAME, or its id, stands in raftbank token list. Every cluster notes it in its log. From then on the\n"+
			"servers refuse the token, and whoever serves HTTP does within 10 s. Exit 4 names the clusters that cannot be told: run it again.",
		func(ctx context.Context, args []string) error { return a.runRevoke(ctx, revokeFile(), args[0]) })
	revokeFile = a.keyFileFlag(revoke.Flags())
	g := group("token", "Make and end tokens for those who use the bank: token create, list, revoke", create, list, revoke)
	g.Annotations[needsNoConfig] = ""
	for _, c := range []*cobra.Command{create, list} {
		c.Annotations = map[string]string{needsNoConfig: ""}
	}
	return g
}

// runRevoke revokes every token of a name that is good, or the one of an id.
func (a *App) runRevoke(ctx context.Context, keyFile, name string) error {
	all, err := node.Tokens(keyFile)
	if err != nil {
		return a.keyUseFailure(err, keyFile)
	}
	mine := slices.DeleteFunc(all, func(t node.TokenNote) bool { return t.ID != name && t.Name != name || !a.now().Before(t.Until) })
	if len(mine) == 0 {
		return usageError("no token %s that was made here is still good", name).hint("see raftbank token list; if it was made elsewhere, run this there")
	}
	token, err := node.ShortToken(keyFile, "token-revoke", keys.Operate)
	if err != nil {
		return a.keyUseFailure(err, keyFile)
	}
	c, done, err := a.openAs(token, clienthook.Hook{})
	if err != nil {
		return err
	}
	defer done()
	var v report.Tokens
	for _, t := range mine {
		if err := c.RevokeToken(ctx, t.ID, t.Until); err != nil {
			return asExit(err)
		}
		if err := node.NoteRevoked(keyFile, t); err != nil {
			return failure(client.CodeInternal, "token revoke: it is done, but %v", err)
		}
		v.Tokens = append(v.Tokens, report.Token{Name: t.Name, Rights: t.Rights.Names(), ID: t.ID,
			From: t.From.Format(time.RFC3339), Until: t.Until.Format(time.RFC3339), State: "revoked"})
		if !a.Format.json() {
			_, _ = fmt.Fprintf(a.Out, "revoked: token %s (%s), id %s\n", t.Name, t.Rights, t.ID)
		}
	}
	if a.Format.json() {
		return a.print(&v)
	}
	return nil
}

// keyUseFailure says why a key file cannot be used.
func (a *App) keyUseFailure(err error, keyFile string) *exitError {
	if node.NoKey(err) || node.KeyLost(err) {
		return usageError("%v", err).hint("name it with --key-file FILE; a bank that has none gets it from: raftbank init")
	}
	return usageError("%v", err)
}

func newKeyCmd(a *App) *cobra.Command {
	var keyFile func() string
	change := a.newCommand("change", "Change the bank's key, in three steps without a pause",
		"Each run takes the next step in the key file, and says what to do before the next. It refuses while a server runs with\n"+
			"other keys than the file has. The old key, and the tokens that were made with it, end with the third step.",
		func(ctx context.Context, _ []string) error {
			step, silent, err := node.ChangeKey(ctx, keyFile(), a.Topology)
			if err != nil {
				return a.keyUseFailure(err, keyFile())
			}
			v := report.KeyChange{KeyFile: keyFile(), Step: int(step)}
			for _, id := range silent {
				v.Silent = append(v.Silent, int(id))
			}
			if a.Format.json() {
				return a.print(&v)
			}
			if len(v.Silent) > 0 {
				a.notef("no answer from %s: give them the file before they start", serversText(v.Silent))
			}
			a.keyChangeText(a.Out, &v, step)
			return nil
		})
	keyFile = a.keyFileFlag(change.Flags())
	return group("key", "Change the bank's key: key change", change)
}

// keyChangeText says what a step did, and what comes next.
func (a *App) keyChangeText(w io.Writer, v *report.KeyChange, step node.KeyStep) {
	did := map[node.KeyStep]string{
		node.KeyAdded:   "a new key is accepted; the old one still signs",
		node.KeyUsed:    "the new key signs; the old one is still accepted",
		node.KeyDropped: "the old key is gone, and with it every token that it signed",
	}[step]
	_, _ = fmt.Fprintf(w, "Step %d of 3: %s.\nCopy %s to every machine, and restart the servers one by one.\n", step, did, v.KeyFile)
	again := "raftbank key change --key-file " + shellWord(v.KeyFile)
	switch step {
	case node.KeyAdded:
		_, _ = fmt.Fprintln(w, "Then: "+again)
	case node.KeyUsed:
		_, _ = fmt.Fprintln(w, "Then give everybody a new token (raftbank token create). Once nobody uses an old one: "+again)
	}
}
