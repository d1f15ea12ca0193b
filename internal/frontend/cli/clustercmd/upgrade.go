package clustercmd

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/text/human"
)

// NewUpgradeCmd builds the command upgrade.
func NewUpgradeCmd(a *app.App) *cobra.Command {
	cmd := a.NewCommand("upgrade", "Show server versions and the next step of an upgrade",
		"First replace every client of 0.10.0 or older: commands, client servers, webhooks and Go programs.\n\n"+
			"Servers of 0.11.0 can run together with this version, so the bank stays available during a rolling "+
			"upgrade. Stop an older bank for its upgrade, or go through 0.11.0; docs/releases/README.md has the steps.\n\n"+
			"In a rolling upgrade, stop one server and start the new version on the same data directory. When \"raftbank status\" "+
			"shows it as a follower, continue with the next server. Then restart the client servers, which work with "+
			"both versions. Finally, run \"raftbank upgrade finish\".\n\n"+
			"Until you run \"raftbank upgrade finish\", you can roll back to the previous release by starting it again.",
		func(ctx context.Context, _ []string) error { return runUpgrade(ctx, a, app.Backend.Upgrade) })
	var decimals map[string]int
	finish := a.NewCommand("finish", "Enable the new version's format on every cluster",
		"Raises the format level of every cluster. After this you cannot roll back: the previous version refuses "+
			"to start on the servers' data directories.\n\n"+
			"Every server must be reachable and run the new version. Otherwise the command changes nothing, lists the "+
			"servers concerned, and exits with code 3 (a server runs an older version) or 4 (a server does not "+
			"respond). It is safe to run the command again, for example after an interruption.\n\n"+
			"The upgrade to format level 2 also records the decimal places of every currency, permanently. If the [decimals] "+
			"tables of the servers and of this command disagree, it changes nothing, lists the currencies, and exits "+
			"with code 2. Decide them with --decimals.\n\n"+
			"The upgrade to format level 3 records the list bank_accounts, permanently, and prints the names of the "+
			"company accounts. Every server must have the same list as this command.",
		func(ctx context.Context, _ []string) error {
			o := opsapi.UpgradeOptions{Decimals: map[client.Currency]int{}}
			for code, digits := range decimals {
				o.Decimals[client.Currency(code)] = digits
			}
			return runUpgrade(ctx, a, func(c app.Backend, ctx context.Context) (opsapi.Upgrade, error) { return c.FinishUpgrade(ctx, o) })
		})
	finish.Flags().StringToIntVar(&decimals, "decimals", nil, "record these decimal places, as comma-separated `CODE=N` pairs, whatever the configurations say")
	finish.Example = "  raftbank upgrade finish\n  raftbank upgrade finish --decimals COP=0,BTC=8"
	cmd.AddCommand(finish)
	return cmd
}

// runUpgrade runs call, and prints a row for each version in use and the next step.
func runUpgrade(ctx context.Context, a *app.App, call func(app.Backend, context.Context) (opsapi.Upgrade, error)) error {
	u, err := app.Ask(ctx, a, func(c app.Backend) (opsapi.Upgrade, error) { return call(c, ctx) })
	if err == nil && len(u.Versions) == 0 {
		err = a.NoServerAtAll(u.Error)
	}
	if u.Error != nil && u.Error.Cause == client.CauseOldServer {
		err = u.Error
	}
	if len(u.Versions) == 0 && app.IsRejected(u.Error) {
		return a.Answer(&u, &u.Error, err, nil)
	}
	return a.Answer(&u, &u.Error, err, func(w io.Writer) {
		var rows [][]string
		for _, v := range u.Versions {
			rows = append(rows, []string{v.Version, fmt.Sprint(v.Level), human.Ranges(v.Servers)})
		}
		if len(u.Silent) > 0 {
			rows = append(rows, []string{"no answer", "", human.Ranges(u.Silent)})
		}
		a.Grid(w, "version #level servers", "", rows)
		var recorded []string
		for _, code := range slices.Sorted(maps.Keys(u.Decimals)) {
			recorded = append(recorded, fmt.Sprintf("%s = %d", code, u.Decimals[code]))
		}
		if len(recorded) > 0 {
			a.Notef("Recorded decimal places: %s", strings.Join(recorded, ", "))
		}
		if len(u.BankAccounts) > 0 {
			a.Notef("Recorded names of the company accounts, in order: %s", strings.Join(u.BankAccounts, ", "))
		}
		switch {
		case err != nil:
		case u.Next != "":
			a.Notef("Next: %s", u.Next)
		case len(u.Silent) > 0:
			a.Notef("Every cluster uses format level %d, but there is no answer from %s, so the upgrade cannot be checked; see: raftbank status", u.Level, human.Servers(u.Silent))
		case len(u.Versions) > 1:
			a.Notef("There is nothing to finish: these versions support the same format level")
		default:
			a.Notef("The upgrade is finished: every cluster uses format level %d", u.Level)
		}
	})
}
