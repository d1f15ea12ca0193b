package accountcmd

import (
	"context"
	"slices"
	"strings"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/report"
)

// listByName prints the accounts with some names. lists has the values of --names, and q the other
// flags.
func listByName(ctx context.Context, a *app.App, lists []string, q client.AccountQuery) error {
	names := strings.Split(strings.Join(lists, ","), ",")
	var v report.Accounts
	return a.Export(ctx, &v, &v.Error, func(c app.Backend, e *app.Export) error {
		infos, notFound, err := app.AccountsOf(c).ByName(ctx, names, q)
		if err != nil {
			return err
		}
		v.NotFound = notFound
		printAccounts(e, &v, infos)
		e.EndTable()
		if slices.ContainsFunc(infos, isProvisional) {
			a.Notef(provisionalNote)
		}
		if len(notFound) > 0 && !a.Format.IsJSON() {
			a.Tellf("not found: %s", strings.Join(notFound, ", "))
		}
		return nil
	})
}
