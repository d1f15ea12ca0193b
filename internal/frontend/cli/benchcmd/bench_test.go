package benchcmd_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestBenchRefusesInvalidFlags(t *testing.T) {
	for _, test := range []struct{ args, want string }{
		{"bench --spawn --batch 0", "invalid batch 0: must be at least 1"},
		{"bench --spawn --shards 0", "a bank has 1 to 1024 shards"},
		{"bench --spawn --replicas 2", "1, 3 or 5 replicas"},
		{"bench --spawn --accounts 5", "--accounts 5: must be at least 2 per shard"},
		{"bench --spawn --shards 1 --cross 5", "no transfers between shards"},
		{"bench --spawn --shards 1 --rate Inf", "invalid rate +Inf: must be 0.001 to"},
		{"bench --spawn --shards 1 --rate NaN", "invalid rate NaN: must be 0.001 to"},
		{"bench --spawn --shards 1 --skew NaN", "invalid skew NaN: must be from 0"},
		{"bench --spawn --deadline 0s", "--deadline 0s: must be positive"},
		{"bench --config no-such-file.toml", "no-such-file.toml"},
		{"bench --spawn --server-procs -1", "--server-procs -1: must be positive"},
	} {
		code, out, errs := clitest.Run(nil, "", nil, strings.Fields(test.args)...)
		require.Equal(t, exit.Usage, code, "%s: %s", test.args, errs)
		require.Empty(t, out, test.args)
		require.Equal(t, 1, strings.Count(errs, test.want), test.args)
		require.NotContains(t, errs, "building", test.args)
	}
}
