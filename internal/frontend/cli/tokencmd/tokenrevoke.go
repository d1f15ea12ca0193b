package tokencmd

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/internal/frontend/service"
	"raftbank/internal/network/keys"
	"raftbank/internal/server/daemon"
	"raftbank/internal/text/human"
)

// tokenID matches the random ids that token create generates.
var tokenID = regexp.MustCompile(`^[A-Z2-7]{26}$`)

func newRevokeCmd(a *app.App) *cobra.Command {
	var keyFile func() string
	var list string
	var all, noWait bool
	cmd := a.NewCommand("revoke NAME|ID|TOKEN", "Revoke a token before it expires",
		"You can revoke a token from any machine by giving its id or the token itself. You need the key file, or a token that has the \"operate\" right.\n\n"+
			"A name revokes its tokens wherever they were created or renewed. To allow for clock skew, that includes tokens created in the next minute. "+
			"The revocation takes effect at once, and the command then waits until new tokens of that name work.\n\n"+
			"A name needs --all if raftbank token list shows no token of that name, or shows one that has an owner. "+
			"Without --all, the command then revokes only the listed tokens, and exits with 2. "+
			"Such a name may identify a customer, so the history leaves it out. However, every revoked name stays in the servers' list of revocations for at least 400 days, or until a key change frees its entry. "+
			"An erasure does not remove it. "+
			"To keep a customer's name out of that list, revoke the tokens by id.\n\n"+
			"Every cluster records the revocation in its log. Servers refuse the token from then on, and client servers within 10 seconds. "+
			"If a cluster cannot be reached, the command names it and exits with 4; run it again.",
		func(ctx context.Context, args []string) error {
			r, err := newRevoker(a, keyFile(), list)
			if err != nil {
				return err
			}
			ctx = r.forOperator(ctx)
			arg := keys.Clean(args[0])
			if all || r.hasNoOwner(arg) {
				return r.revokeName(ctx, arg, !noWait)
			}
			return r.revoke(ctx, arg)
		})
	cmd.Example = "  raftbank token revoke shop\n  raftbank token revoke \"$(cat shop.token)\" --token-file admin.token"
	cmd.Flags().BoolVar(&all, "all", false, "revoke all tokens of the name, even if this machine does not list it, or lists it with an owner")
	cmd.Flags().BoolVar(&noWait, "no-wait", false, "do not wait until new tokens of a revoked name work")
	// These flags ignore their environment variables, which may be set for other commands.
	for _, name := range []string{"all", "no-wait"} {
		cmd.Flag(name).Annotations = map[string][]string{app.NoVariable: nil}
	}
	keyFile = a.KeyFileFlag(cmd.Flags())
	addTokenListFlag(cmd.Flags(), &list)
	return cmd
}

// revoker revokes tokens with the bank's key, or else with the operator's own token.
type revoker struct {
	app       *app.App
	keyFile   string
	list      string             // the value of --token-list
	created   []daemon.TokenNote // the tokens recorded as created with the key file
	authToken string             // the token with which this command authenticates
	hasKey    bool               // authToken was signed just now with the key file
}

func newRevoker(a *app.App, keyFile, list string) (r *revoker, err error) {
	r = &revoker{app: a, keyFile: keyFile, list: list}
	if r.created, err = daemon.Tokens(keyFile, list); err == nil {
		r.authToken, err = daemon.ShortToken(keyFile, "token-revoke", keys.Operate)
	}
	switch {
	case (daemon.NoKey(err) || daemon.KeyLost(err)) && keyFile == a.UsualKeyFile():
		if r.authToken, err = a.Token(); err == nil && r.authToken == "" {
			err = exit.Usagef("revoking a token needs the bank's key or a token with the right operate").Hint("give --key-file FILE or --token-file FILE")
		}
		return r, err
	case err != nil:
		return nil, keyUseFailure(err, keyFile)
	case r.authToken == "":
		return nil, exit.Usagef("%s is the key of an open bank, which does not use tokens", keyFile)
	}
	r.hasKey = true
	return r, nil
}

// forOperator returns a context that records the name of the operator's token as the actor, even if
// the command authenticates with a temporary token signed with the key file. The name is left out
// if the operator's token has an owner. A missing or invalid token is not an error, because an
// operator who has the key needs no token.
func (r *revoker) forOperator(ctx context.Context) context.Context {
	text, _ := r.app.ReadToken()
	if t, err := keys.ParseUnverified(text); err == nil && t.Owner == "" {
		ctx, _ = client.ActingFor(ctx, t.Name)
	}
	return ctx
}

// find returns the tokens to revoke for arg, which is a token, a token's id or a name. If an id is
// not in this machine's token list, the token's expiry is unknown, so its revocation lasts for the
// longest lifetime that any token can have.
func (r *revoker) find(arg string) ([]keys.Token, error) {
	if keys.LooksLikeToken(arg) {
		arg = strings.TrimPrefix(arg, "Bearer ")
		t, err := keys.ParseUnverified(arg)
		switch {
		case err != nil:
			return nil, exit.Usagef("the token to revoke is incomplete or has other text around it: nothing was revoked")
		case !keys.SameBank(arg, r.authToken):
			return nil, exit.Usagef("token %s belongs to another bank: nothing was revoked", t.Name)
		}
		return []keys.Token{*t}, nil
	}
	var valid []keys.Token
	listed := false
	for _, t := range r.created {
		if t.ID == arg || t.Name == arg {
			listed = true
			if r.app.Now().Before(t.Until) {
				valid = append(valid, t.Token)
			}
		}
	}
	switch {
	case len(valid) > 0:
		return valid, nil
	case !listed && tokenID.MatchString(arg):
		return []keys.Token{{ID: arg, Until: r.app.Now().Add(keys.MaxAge + service.Day)}}, nil
	}
	return nil, exit.Usagef("no valid token %s was created with this key file", arg).
		Hint("if it was created on another machine, give its id or the token itself, or revoke all tokens of its name with --all")
}

// revoke revokes a token, an id, or the listed tokens of an owner's name. For a name it then fails,
// because other machines may have created more.
func (r *revoker) revoke(ctx context.Context, arg string) error {
	tokens, err := r.find(arg)
	if err != nil {
		return err
	}
	c, done, err := r.app.OpenAs(r.authToken, clienthook.Hook{})
	if err != nil {
		return err
	}
	defer done()
	var v report.Tokens
	if err := r.revokeIDs(ctx, c, tokens, &v); err != nil {
		return err
	}
	if tokens[0].Name == arg {
		return exit.Usagef("revoked %s named %s, but any that were created or renewed on another machine still work", human.Plural(len(tokens), "listed token"), arg).
			Hint("to revoke those too, repeat the command with --all. The servers then keep this owner's token name for 400 days; to avoid that, revoke each token by its id")
	}
	return r.printJSON(&v)
}

// revokeIDs revokes tokens one by one, and adds them to v.
func (r *revoker) revokeIDs(ctx context.Context, c app.Backend, tokens []keys.Token, v *report.Tokens) error {
	for done, t := range tokens {
		if err := c.RevokeToken(ctx, t.ID, t.Until); err != nil {
			if rest := len(tokens) - done - 1; rest > 0 {
				r.app.Tellf("warning: the command has stopped at token %s, and has not sent the ids of %d more", t.ID, rest)
			}
			return exit.From(err)
		}
		if i := slices.IndexFunc(r.created, func(n daemon.TokenNote) bool { return n.ID == t.ID }); i >= 0 {
			if err := daemon.NoteRevoked(r.keyFile, r.list, r.created[i]); err != nil {
				r.app.Tellf("warning: token %s was revoked, but token list will not show that: %v", t.ID, err)
			}
		}
		v.Tokens = append(v.Tokens, r.report(t))
	}
	return nil
}

func (r *revoker) printJSON(v *report.Tokens) error {
	if r.app.Format.IsJSON() {
		return r.app.Print(v)
	}
	return nil
}

// report returns the JSON report of a revoked token. In formats other than JSON, it also prints a
// line about the token.
func (r *revoker) report(t keys.Token) report.Token {
	v, line := report.Token{ID: t.ID, Rights: []string{}, State: "revoked"}, "id "+t.ID
	if t.Name == "" {
		r.app.Tellf("This machine has no record of id %s, so a mistyped id would go unnoticed. Check that the token is now refused", t.ID)
	} else {
		v.Name, v.Rights, v.From, v.Until = t.Name, t.Rights.Names(), t.From.UTC().Format(time.RFC3339), t.Until.UTC().Format(time.RFC3339)
		line = fmt.Sprintf("token %s (%s), %s", t.Name, t.Rights, line)
	}
	if !r.app.Format.IsJSON() {
		_, _ = fmt.Fprintln(r.app.Out, "revoked: "+line)
	}
	return v
}
