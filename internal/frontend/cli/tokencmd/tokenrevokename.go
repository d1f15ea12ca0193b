package tokencmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/internal/network/keys"
	"raftbank/internal/server/daemon"
)

// cutoffAhead is how long the bank's clock takes to reach a new cutoff. Revoking a name revokes all
// of its tokens that are created before the cutoff.
const cutoffAhead = ledger.CutoffAheadSeconds * time.Second

// revokeName revokes all tokens of a name, wherever they were created.
func (r *revoker) revokeName(ctx context.Context, name string, wait bool) error {
	if err := r.checkName(name); err != nil {
		return err
	}
	c, done, err := r.app.OpenAs(r.authToken, clienthook.Hook{})
	if err != nil {
		return err
	}
	cutoff, err := r.revokeEverywhere(ctx, c, name)
	done()
	if err != nil {
		return err
	}
	r.awaitCutoff(ctx, name, cutoff, wait)
	return nil
}

// checkName refuses a token or an id in place of a name. It also refuses the name of the command's
// own token: if that revocation reached only some clusters, the command could not be repeated.
func (r *revoker) checkName(name string) error {
	if keys.LooksLikeToken(name) || tokenID.MatchString(name) {
		return exit.Usagef("--all needs a name, not an id or a token: nothing was revoked")
	}
	own, err := keys.ParseUnverified(r.authToken)
	if err == nil && own.Name == name && !r.hasKey {
		return exit.Usagef("this command's own token is named %s: nothing was revoked", name).
			Hint("give --key-file FILE, or --token-file FILE with a token of another name")
	}
	return nil
}

// revokeEverywhere revokes a name, and returns the cutoff. It then revokes each listed token of
// that name by its id too, so that the output and this machine's list show each as revoked.
func (r *revoker) revokeEverywhere(ctx context.Context, c app.Backend, name string) (time.Time, error) {
	listed, _ := r.find(name) // the list may have no valid token of the name
	cutoff, err := c.RevokeTokensNamed(ctx, name, r.hasNoOwner(name))
	if errors.Is(err, client.ErrRefused) { // a bank at an old format level can still revoke ids
		err = cmp.Or(r.revokeIDs(ctx, c, listed, &report.Tokens{}), err)
	}
	if err != nil {
		return cutoff, exit.From(err)
	}
	v := report.Tokens{Tokens: []report.Token{}, Cutoff: cutoff.Format(time.RFC3339)}
	if !r.app.Format.IsJSON() {
		_, _ = fmt.Fprintf(r.app.Out, "revoked: all tokens named %s that are created before %s\n", name, v.Cutoff)
	}
	if r.hasKey {
		if err := daemon.NoteCutoff(r.keyFile, r.list, name, cutoff); err != nil {
			r.app.Tellf("warning: the tokens were revoked, but this machine has no record of that: %v", err)
		}
	}
	if !slices.ContainsFunc(r.created, func(t daemon.TokenNote) bool { return t.Name == name }) {
		r.app.Tellf("This machine has no record of a token named %s, so a mistyped name would go unnoticed. Names are case-sensitive", name)
	}
	if err := r.revokeIDs(ctx, c, listed, &v); err != nil {
		return cutoff, err
	}
	return cutoff, r.printJSON(&v)
}

// hasNoOwner reports whether the list has tokens of a name, and none of them has an owner.
// Otherwise the name may be a customer's.
func (r *revoker) hasNoOwner(name string) bool {
	listed := false
	for _, t := range r.created {
		if t.Name != name {
			continue
		}
		if t.Owner != "" {
			return false
		}
		listed = true
	}
	return listed
}

// awaitCutoff waits until new tokens of a name work, or says when they will. token create does not
// contact the bank, so on another machine it would create a revoked token without noticing.
func (r *revoker) awaitCutoff(ctx context.Context, name string, cutoff time.Time, wait bool) {
	left := time.Until(cutoff)
	switch {
	case left > cutoffAhead+keys.Skew:
		r.app.Tellf("warning: the bank's time is %v ahead of this machine's clock", (left - cutoffAhead).Round(time.Second))
	case wait:
		left = max(left, cutoffAhead)
		r.app.Notef("The revocation is in effect. Waiting %.0f s until new tokens named %s work; it is safe to interrupt", left.Seconds(), name)
		select {
		case <-time.After(left):
			return
		case <-ctx.Done():
		}
	}
	r.app.Tellf("Create new tokens named %s after %s, or use another name", name, cutoff.Format(time.RFC3339))
}
