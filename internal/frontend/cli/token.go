package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/internal/frontend/service"
	"raftbank/internal/network/keys"
	"raftbank/internal/server/daemon"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
	"raftbank/internal/text/textenc"
)

// token returns the token from --token-file, or else from RAFTBANK_TOKEN. It returns "" if there is
// none, and in the demo, whose bank is open. If the token expires soon, the first call prints a
// warning, even with --quiet: scheduled jobs use that flag, and need the warning most.
func (a *App) token() (string, error) {
	token, err := a.readToken()
	if warning := service.ExpiryWarning(token, time.Now()); warning != "" && a.warnExpiry != nil {
		a.warnExpiry.Do(func() { _, _ = fmt.Fprintln(a.Err, warning) })
	}
	return token, err
}

// commandToken is Token, but reads it only once in a command.
func (a *App) commandToken() (string, error) {
	if a.known != nil {
		return a.known.token()
	}
	return a.token()
}

// readToken is token without the warning.
func (a *App) readToken() (string, error) {
	switch {
	case a.Files != "":
		return "", nil
	case a.TokenFile == "":
		return keys.Clean(a.Getenv(envName("token"))), nil
	}
	return readTokenFile(a.TokenFile)
}

// tokenFileMaxBytes leaves ample space for white space around a token.
const tokenFileMaxBytes = 64 << 10

// readTokenFile returns the token in the file of --token-file.
func readTokenFile(path string) (string, error) {
	text, err := textenc.ReadFile(path, tokenFileMaxBytes)
	if err != nil {
		return "", exit.Usagef("--token-file: %v", err)
	}
	return strings.TrimSpace(string(text)), nil
}

// group builds a command that only contains subcommands.
func group(name, short string, commands ...*cobra.Command) *cobra.Command {
	var there []string
	for _, c := range commands {
		there = append(there, fmt.Sprintf("raftbank %s %s", name, c.Name()))
	}
	g := &cobra.Command{Use: name, Short: short, Args: cobra.ArbitraryArgs, RunE: func(_ *cobra.Command, args []string) error {
		if len(args) == 0 {
			return exit.Usagef("%s needs a subcommand", name).Hint("available commands: %s", strings.Join(there, ", "))
		}
		return exit.Usagef("%s %s: unknown command", name, strings.Join(args, " ")).Hint("available commands: %s", strings.Join(there, ", "))
	}}
	g.Annotations = map[string]string{onlyGroups: "true"}
	g.AddCommand(commands...)
	return g
}

// keyFileFlag adds --key-file, and returns a function that gives its value or the default path.
func (a *App) keyFileFlag(f *pflag.FlagSet) func() string {
	given := f.String("key-file", "", "`FILE` with the bank's key (default: bank.key next to the configuration if it exists, otherwise ./raftbank-data/bank.key)")
	return func() string {
		return cmp.Or(*given, a.usualKeyFile())
	}
}

func addTokenListFlag(f *pflag.FlagSet, list *string) {
	f.StringVar(list, "token-list", "", "`FILE` that lists the created tokens (default: the key file's name with .tokens appended)")
}

// usualKeyFile is where commands look for the key.
func (a *App) usualKeyFile() string {
	beside := filepath.Join(filepath.Dir(a.ConfigPath), "bank.key")
	if a.ConfigPath != "" {
		if _, err := os.Stat(beside); err == nil {
			return beside
		}
	}
	return daemon.KeyFileOf(filepath.Join(deploy.DefaultDataDir, "ID"))
}

func newTokenCreateCmd(a *App) *cobra.Command {
	var rights []string
	var owner, tokenList string
	var days int
	var saver tokenSaver
	var payer payerFlags
	var keyFile func() string
	create := a.newCommand("create NAME", "Create a token with the bank's key file",
		"The token is printed on standard output. Anyone who has it can use its rights until it expires, so keep it in a file that others cannot "+
			"read. Commands take it from --token-file FILE or the variable RAFTBANK_TOKEN, and Go programs from client.Options.\n\n"+
			"The history records NAME with every change that the token makes, and no erasure removes it. A token with an owner is recorded as \"owner\" instead.\n\n"+
			"The rights are:\n\n- read: read accounts, statements, transfers and status, and the company's reports\n"+
			"- refund: read, and refund payments, also what revenue and tax accounts received; it never pays from @world, @fx, an asset account, an account without a type or one that is set to not refundable\n"+
			"- support: read, release holds and freeze accounts; it cannot unfreeze, close or pay\n"+
			"- transfer: read, and move customers' money\n"+
			"- accounts: transfer, and also open and change accounts, create money, backdate, overdraw, force and close the books\n"+
			"- operate: read, and also audit, back up, replace servers and reopen the books",
		func(ctx context.Context, args []string) error {
			o := daemon.TokenOptions{KeyFile: keyFile(), List: tokenList, Name: args[0], Rights: rights, Owner: owner, Age: time.Duration(days) * service.Day}
			if err := payer.apply(&o); err != nil {
				return err
			}
			if saver != (tokenSaver{}) {
				return saver.run(ctx, a, o)
			}
			text, t, err := createToken(a, o)
			if err != nil {
				return err
			}
			if !a.Format.IsJSON() {
				noteToken(a, t)
				_, err := fmt.Fprintln(a.Out, text)
				return err
			}
			return a.print(&report.Token{Token: text, Name: t.Name, Rights: t.Rights.Names(), Owner: t.Owner, ID: t.ID, PaysFrom: t.PaysFrom, UpTo: t.UpTo,
				From: t.From.Format(time.RFC3339), Until: t.Until.Format(time.RFC3339)})
		})
	create.Example = "  # on Unix, so that only you can read the file\n  umask 077\n  raftbank token create shop --rights transfer > shop.token\n  raftbank balance 5 --token-file shop.token"
	create.Flags().StringSliceVar(&rights, "rights", nil, "comma-separated `RIGHTS`: read, refund, support, transfer, accounts, operate (required without --pays-from)")
	create.Flags().StringVar(&owner, "owner", "", "limit the token to HTTP and to the accounts of `OWNER` (user-42 owns user-42:eur); only with the rights read and transfer")
	create.Flags().IntVar(&days, "days", 90, "the token expires after `N` days, at most 400")
	payer.addFlags(create.Flags())
	saver.addFlags(create.Flags())
	keyFile = a.keyFileFlag(create.Flags())
	addTokenListFlag(create.Flags(), &tokenList)
	return create
}

func newTokenCmd(a *App) *cobra.Command {
	var tokenList string
	var listFile func() string
	create := newTokenCreateCmd(a)
	list := a.newCommand("list", "List the tokens created with this key file",
		"Only tokens created with this copy of the key file are listed. They are recorded next to it, or in the file of --token-list, without their signatures. "+
			"The list does not show revocations that were made on other machines.",
		func(context.Context, []string) error {
			all, err := daemon.Tokens(listFile(), tokenList)
			if err != nil {
				return keyUseFailure(err, listFile())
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
				v.Tokens = append(v.Tokens, report.Token{Name: t.Name, Rights: t.Rights.Names(), Owner: t.Owner, ID: t.ID, PaysFrom: t.PaysFrom, UpTo: t.UpTo,
					From: t.From.Format(time.RFC3339), Until: t.Until.Format(time.RFC3339), State: state})
			}
			if a.Format.IsJSON() {
				return a.print(&v)
			}
			var rows [][]string
			for _, t := range v.Tokens {
				rows = append(rows, []string{t.Name, strings.Join(t.Rights, ","), t.Owner, t.State, t.From, t.Until, t.ID, t.PaysFrom, t.UpTo})
			}
			a.grid(a.Out, "name rights owner state from until id pays_from up_to", "from", rows)
			return nil
		})
	listFile = a.keyFileFlag(list.Flags())
	addTokenListFlag(list.Flags(), &tokenList)

	g := group("token", "Create, list and revoke access tokens", create, list, newRevokeCmd(a))
	g.Annotations[needsNoConfig] = ""
	for _, c := range []*cobra.Command{create, list} {
		c.Annotations = map[string]string{needsNoConfig: ""}
	}
	return g
}

// createToken signs a token, and warns if the default list cannot record it.
func createToken(a *App, o daemon.TokenOptions) (string, keys.Token, error) {
	text, t, err := daemon.CreateToken(o)
	if errors.Is(err, daemon.ErrUnlisted) && o.List == "" {
		a.tellf("warning: %v. The token works, but to revoke it you need the token or its id, %s. To keep the list elsewhere, use --token-list FILE", err, t.ID)
	} else if err != nil {
		return "", t, keyUseFailure(err, o.KeyFile)
	}
	if strings.HasPrefix(t.PaysFrom, "@") {
		a.tellf("warning: the company account %s has no credit line, so nothing limits the sum of this token's payments", t.PaysFrom)
	}
	if works := t.From.Add(-keys.Skew); works.After(time.Now()) {
		a.tellf("All earlier tokens named %s were revoked. This one works from %s", t.Name, works.Format(time.RFC3339))
	}
	return text, t, nil
}

// noteToken describes a new token without revealing it.
func noteToken(a *App, t keys.Token) {
	whose := ""
	if t.Owner != "" {
		whose = ", only for the accounts of " + t.Owner
	}
	if t.PaysFrom != "" {
		whose = ", pays from " + t.PaysFrom
	}
	if t.UpTo != "" {
		whose += " up to " + t.UpTo + " at a time"
	}
	a.notef("token %s: %s%s, until %s, id %s", t.Name, t.Rights, whose, t.Until.Format(time.DateOnly), t.ID)
	if t.Owner == "" && t.Rights != keys.Read || t.PaysFrom != "" {
		a.notef("the history records this name permanently with each change that the token makes")
	}
}

// keyUseFailure says why a key file cannot be used.
func keyUseFailure(err error, keyFile string) *exit.Error {
	if daemon.NoKey(err) || daemon.KeyLost(err) {
		return exit.Usagef("%v", err).Hint("give the key file with --key-file FILE, or create one for a new bank with: raftbank init")
	}
	return exit.Usagef("%v", err)
}

func newKeyCmd(a *App) *cobra.Command {
	var keyFile func() string
	change := a.newCommand("change", "Rotate the bank's key in three steps, without downtime",
		"Each run applies the next step to the key file and prints what to do before the following one. The command refuses to continue "+
			"while a running server has different keys from the file. The second step changes the TLS fingerprint, so the first prints the new one "+
			"for HTTP callers that pin it. The third step invalidates the old key and every token signed with it.",
		func(ctx context.Context, _ []string) error {
			done, err := daemon.ChangeKey(ctx, keyFile(), a.topologyByKey(ctx, keyFile()))
			if err != nil {
				return keyUseFailure(err, keyFile())
			}
			v := report.KeyChange{KeyFile: keyFile(), Step: int(done.Step), NewPin: done.NewPin}
			for _, id := range done.Silent {
				v.Silent = append(v.Silent, int(id))
			}
			if a.Format.IsJSON() {
				return a.print(&v)
			}
			if len(v.Silent) > 0 {
				a.notef("no answer from %s: copy the key file there before the next start", human.Servers(v.Silent))
			}
			keyChangeText(a.Out, &v, done.Step)
			return nil
		})
	keyFile = a.keyFileFlag(change.Flags())
	return group("key", "Rotate the bank's key", change)
}

// keyChangeText prints what a step of a key rotation did, and the next step.
func keyChangeText(w io.Writer, v *report.KeyChange, step daemon.KeyStep) {
	did := map[daemon.KeyStep]string{
		daemon.KeyAdded:   "a new key is accepted; the old one still signs",
		daemon.KeyUsed:    "the new key signs; the old one is still accepted",
		daemon.KeyDropped: "the old key is gone, and the tokens that it signed are no longer valid",
	}[step]
	_, _ = fmt.Fprintf(w, "Step %d of 3: %s.\nCopy %s to every machine, and restart the servers one by one.\n", step, did, v.KeyFile)
	again := "raftbank key change --key-file " + cmdline.Word(v.KeyFile)
	switch step {
	case daemon.KeyAdded:
		_, _ = fmt.Fprintf(w, "Step 2 changes the TLS fingerprint to %s\n", v.NewPin)
		_, _ = fmt.Fprintln(w, "Before that step, make every HTTP caller that pins the bank's key accept both fingerprints.")
		_, _ = fmt.Fprintln(w, "Then: "+again)
	case daemon.KeyUsed:
		_, _ = fmt.Fprintf(w, "When a client server restarts, its TLS fingerprint changes to %s\n", v.NewPin)
		_, _ = fmt.Fprintln(w, "Then give every client a new token (raftbank token create). When no old token is in use any more: "+again)
	}
}
