package benchcmd_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/support/freeport"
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
		{"bench --spawn --bank 1", "--bank cannot be combined with --spawn"},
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

// runningBank starts a bank with a founding currency, which may be "". bench runs a short load there.
func runningBank(t *testing.T, currency string) (c *clitest.Client, bench func(flags string) (int, string)) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	ports, err := freeport.Take(1)
	require.NoError(t, err)
	topology := loadtest.Topology(1, 10, ports)
	topology.Currency = shard.CurrencyOf(currency)
	t.Cleanup(clitest.RunServers(t, topology, t.TempDir()))
	c = clitest.AwaitBank(t, topology)
	file := clitest.NewFile(t, "bank.toml", config.Format(topology))
	return c, func(flags string) (int, string) {
		return clitest.RunLine(t, c, "bench --transfers 2 --config "+file+" "+flags)
	}
}

func TestBenchRefusesABankInRealUse(t *testing.T) {
	const shop = "--workload shop --customers 12"
	for _, test := range []struct{ currency, open, sign string }{
		{"EUR", "", "the founding currency EUR"},
		{"", "ana:eur --currency EUR", "the account ana:eur"},
		{"", "zoe:eur --currency EUR", "the account zoe:eur"},
		{"", "@vat --type asset", "the account @vat"},
	} {
		t.Run(test.sign, func(t *testing.T) {
			c, bench := runningBank(t, test.currency)

			// The accounts of earlier loads are no sign of real use.
			if test.open != "" {
				for range 2 {
					code, text := bench(shop)
					require.Equal(t, exit.OK, code, text)
				}
				clitest.MustRun(t, c, strings.Fields("account open "+test.open)...)
			}

			// Every workload is refused before it books anything, also with another bank's id.
			before := clitest.MustRun(t, c, "events")
			var refusal string
			for _, flags := range []string{"", shop, "--workload cards --customers 12"} {
				var code int
				code, refusal = bench(flags)
				require.Equal(t, exit.Usage, code, refusal)
				require.Contains(t, refusal, test.sign)
			}
			code, text := bench("--bank 0123")
			require.Equal(t, exit.Usage, code, text)
			require.Equal(t, before, clitest.MustRun(t, c, "events"))

			// The printed flag confirms the load.
			code, text = bench(regexp.MustCompile(`--bank [0-9a-f]{32}`).FindString(refusal))
			require.Equal(t, exit.OK, code, text)
		})
	}
}
