package cli

import (
	"context"
	"fmt"
	"runtime"

	"github.com/spf13/cobra"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/report"
	"raftbank/internal/support/buildinfo"
)

func newVersionCmd(a *app.App) *cobra.Command {
	cmd := a.NewCommand("version", "Print the version", "", func(context.Context, []string) error {
		v := report.Version{Version: buildinfo.Version(), Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH, Revision: buildinfo.Revision()}
		if a.Format.IsJSON() {
			return a.Print(&v)
		}
		_, _ = fmt.Fprintf(a.Out, "raftbank %s (%s, %s)\n", v.Version, v.Go, v.Platform)
		return nil
	})
	cmd.Annotations = map[string]string{app.NeedsNoConfig: ""}
	return cmd
}
