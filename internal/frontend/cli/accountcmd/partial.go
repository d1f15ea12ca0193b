package accountcmd

import (
	"github.com/spf13/pflag"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
)

// incompleteHelp ends the help text of the commands with --allow-partial.
const incompleteHelp = "If a cluster does not respond or stays behind, the command prints what it has, names the cluster, and exits with code 4."

func allowPartialFlag(f *pflag.FlagSet, allow *bool) {
	f.BoolVar(allow, "allow-partial", false, "exit with code 0 and a warning if a cluster's payments may be missing; not for CSV or xlsx output")
}

// checkPartial refuses --allow-partial for a file, whose reader would not see the warning.
func checkPartial(a *app.App, allow bool) error {
	if allow && a.Format.IsSpreadsheet() {
		return exit.Usagef("an export always has the whole list").Hint("remove --allow-partial, or use -o json")
	}
	return nil
}

// partialError returns the error of a result that may lack payments, or only warns if that is allowed.
func partialError(a *app.App, v client.Coverage, allow bool) error {
	err := v.Incomplete()
	switch {
	case err == nil:
		return nil
	case allow:
		a.Tellf("warning: %v", err)
		return nil
	case a.Format.IsSpreadsheet() || v.Obstacles.NeedRepair():
		return app.CoverageError(v)
	}
	return exit.Temporaryf("%v", err).Hint("try again, accept that with --allow-partial, or check the clusters: raftbank status")
}
