package cli

import (
	"context"
	"errors"
	"flag"

	"raftbank/lab/bench"
)

func compareCommand() command {
	return command{name: "bench compare", args: "A.json B.json", about: "Compare two benchmark results",
		more: "The files come from raftbank bench -o json or raftlab bench suite --json. One\n" +
			"side is called better only if both have at least three runs and their ranges do\n" +
			"not overlap. Differences in load, machine and version are listed too.",
		define: func(a *App, _ *flag.FlagSet) func(context.Context, []string) error {
			return func(_ context.Context, files []string) error {
				x, errA := bench.Read(files[0])
				y, errB := bench.Read(files[1])
				err := errors.Join(errA, errB)
				if err == nil {
					err = bench.Compare(a.Out, x, y)
				}
				if err != nil {
					return usageError("%v", err)
				}
				return nil
			}
		}}
}
