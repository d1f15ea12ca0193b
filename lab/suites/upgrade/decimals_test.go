package upgrade

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/serverapi/opsapi"
)

// table is a [decimals] table.
type table = map[string]int

// with returns the bank's topology with another [decimals] table.
func (b *bank) with(decimals table) *shard.Topology {
	t := *b.topology
	var err error
	t.Decimals, err = shard.ParseDigits(decimals)
	must(b.t, err)
	return &t
}

// command runs a command line with a [decimals] table. It must exit with a code and print some words.
func (b *bank) command(decimals table, line string, code int, words ...string) {
	b.t.Helper()
	path := filepath.Join(b.t.TempDir(), "bank.toml")
	must(b.t, os.WriteFile(path, []byte(config.Format(b.with(decimals))), 0o600))
	var out, notes bytes.Buffer
	got := cli.Main(append(strings.Fields(line), "--config", path), strings.NewReader(""), &out, &notes)
	text := strings.Join(strings.Fields(out.String()+notes.String()), " ")
	for _, word := range append(words, "") {
		if got != code || !strings.Contains(text, word) {
			b.t.Fatalf("%s, with %v: want exit code %d and %q, got %d:\n%s%s", line, decimals, code, word, got, &out, &notes)
		}
	}
}

// has checks an account's balance in minor units.
func (b *bank) has(name, want string) {
	b.t.Helper()
	b.command(nil, "balance -o json "+name, 0, fmt.Sprintf(`"balance":"%s"`, want))
}

// file writes a file and returns its path.
func (b *bank) file(text string) string {
	path := filepath.Join(b.t.TempDir(), "input.csv")
	must(b.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func TestClientsUseTheBanksDecimalPlaces(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	right, wrong := table{"COP": 0, "BTC": 8}, table{"COP": 2, "BTC": 2}
	b := openBank(t, t.TempDir(), right, right)
	for _, name := range []string{"ana", "tienda"} {
		b.command(nil, "account open --currency COP "+name+":cop", 0)
		b.command(nil, "account open --currency BTC "+name+":btc", 0)
	}
	b.command(nil, "transfer @world ana:cop 9000", 0)
	b.command(nil, "transfer ana:cop tienda:cop 5000", 0)
	b.command(table{"COP": 0}, "transfer @world ana:btc 1", 0, "1.00000000")
	b.command(nil, "file-transfer "+b.file("ana:cop,tienda:cop,7\n"), 0)
	b.command(nil, "account import "+b.file("eva:btc,BTC,0.5\n"), 0)
	for _, line := range []string{
		"transfer ana:cop tienda:cop 1", "hold ana:cop tienda:cop 1 --for 1h", "account set ana:cop --credit-line 1", "account open bob:cop --currency COP",
		"file-transfer " + b.file("ana:cop,tienda:cop,8\n"), "account import " + b.file("bob:cop,COP,1\n"),
	} {
		b.command(wrong, line, 2, "COP has 2 decimal places in this configuration, but 0 in the bank")
	}
	b.command(wrong, "account show tienda:cop", 0, "COP open 5007 5007")
	b.has("tienda:cop", "5007")
	b.has("ana:btc", "100000000")
	b.has("eva:btc", "50000000")

	// A currency that only one client lists is recorded with its first account, and so is a standard one.
	b.command(nil, "account open ana:pts --currency PTS", 2, "not an ISO 4217 code")
	b.command(table{"PTS": 3}, "account open ana:pts --currency PTS", 0)
	b.command(nil, "transfer @world ana:pts 1.5", 0)
	b.has("ana:pts", "1500")
	b.command(nil, "account open ana:eur --currency EUR", 0)
	b.command(table{"EUR": 0}, "transfer @world ana:eur 1", 2, "but 2 in the bank")
	if got, want := b.Decimals(), (map[client.Currency]int{"COP": 0, "BTC": 8, "PTS": 3}); !maps.Equal(got, want) {
		t.Errorf("Decimals() = %v, want %v", got, want)
	}

	// The table survives a backup by a client without one, and servers without one.
	backups, restored := t.TempDir(), filepath.Join(t.TempDir(), "restored")
	b.command(nil, "backup "+backups, 0)
	b.close()
	if code := cli.Main([]string{"restore", backups, "--to", restored, "-q"}, strings.NewReader(""), t.Output(), t.Output()); code != 0 {
		t.Fatalf("restore exits with code %d", code)
	}
	b = openBank(t, restored)
	b.command(nil, "upgrade", 0, "The upgrade is finished")
	b.command(nil, "transfer @world ana:pts 1", 0)
	b.has("ana:pts", "2500")
}

// TestFoundingCurrencyIsNotGuessed: transfers between founding accounts take a path of their own.
func TestFoundingCurrencyIsNotGuessed(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	for _, c := range []struct {
		code   string
		digits int
		want   string
	}{{"COP", 0, "101"}, {"PTS", 1, "110"}} {
		servers := table{c.code: c.digits}
		b := openBankIn(t, t.TempDir(), c.code, servers, servers)
		b.command(nil, "transfer 1 2 1", 0)
		b.command(nil, "file-transfer "+b.file("3,4,1\n"), 0)
		b.command(table{c.code: 1 - c.digits}, "transfer 1 2 1", 2, "in the bank")
		b.command(table{c.code: 1 - c.digits}, "file-transfer "+b.file("3,4,2\n"), 2, "in the bank")
		b.has("2", c.want)
		b.has("4", c.want)
		b.close()
	}
}

func TestUpgradeConfirmsDecimalPlaces(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	b := openBank(t, unpack(t, "testdata/0.2.tar.gz"), table{"COP": 0, "BTC": 8}, table{"BTC": 8})
	const uuid = "550e8400-e29b-41d4-a716-446655440000"

	// Until the upgrade is finished, each client follows its own table.
	b.command(table{"PTS": 1}, "account open ana:pts --currency PTS", 0)
	b.command(table{"COP": 0}, "account open ana:cop --currency COP", 0)
	b.command(nil, "transfer @world ana:cop 1", 0)
	b.has("ana:cop", "100")
	b.command(nil, "account open --currency EUR "+uuid, 2, "may begin with a digit only after", "raftbank upgrade finish")

	b.command(nil, "upgrade finish", 2, "COP has 0 on server 1, but 2 on server 2", "PTS has accounts", "--decimals COP=N,PTS=N")
	b.command(table{"BTC": 2, "PTS": 1}, "upgrade finish --decimals COP=0", 2, "BTC has 8 on servers 1, 2, but 2 in this command's configuration")
	b.command(nil, "upgrade finish --decimals COP=19", 2, "between 0 and 18")
	b.await("a refused command raises no cluster", func(s opsapi.Status) bool { return s.Cluster(1).Servers[0].Level+s.Cluster(2).Servers[0].Level == 2 })
	b.command(nil, "upgrade finish --decimals COP=0,PTS=1", 0, "BTC = 8, COP = 0, EUR = 2, PTS = 1", "The upgrade is finished")
	b.command(nil, "upgrade finish --decimals COP=0,PTS=1", 0)
	b.command(nil, "upgrade finish --decimals COP=2", 2, "already recorded with 0")

	b.command(nil, "transfer @world ana:cop 1", 0)
	b.has("ana:cop", "101")
	for _, name := range []string{uuid, "42:eur", "1e5"} {
		b.command(nil, "account open --currency EUR "+name, 0)
		b.command(nil, "transfer @world "+name+" 2", 0)
		b.command(nil, "history "+name, 0, "2.00")
	}
	b.command(nil, "transfer 1e5 42:eur 1", 0)
	b.command(nil, "file-transfer "+b.file(uuid+",42:eur,0.50\n"), 0)
	b.has("42:eur", "350")
	b.command(nil, "account open --currency EUR 12.50", 2, "must contain a letter or a colon")
	b.command(nil, "account open --currency HRK old:hrk", 0, "warning: HRK has been withdrawn")
}

// TestUpgradeResumes: the command of 0.2.0 raises the level, but records no decimal places.
func TestUpgradeResumes(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	servers := table{"BTC": 8}
	b := openBank(t, unpack(t, "testdata/0.2.tar.gz"), servers, servers)
	b.change(1, ledger.RaiseLevel(ledger.Level))
	b.change(2, ledger.RaiseLevel(ledger.Level))
	b.command(nil, "upgrade", 0, "Next: raftbank")
	b.change(1, ledger.ConfirmDecimals(b.with(table{"EUR": 3}).Decimals)[0]) // and a later run was interrupted
	b.command(nil, "upgrade", 0, "Next: raftbank")
	b.command(nil, "upgrade finish", 0, "EUR = 3", "The upgrade is finished")
	b.command(nil, "upgrade", 0, "The upgrade is finished")
}

func TestAvailableAtAnEarlierMoment(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	ctx := context.Background()
	b := openBank(t, unpack(t, "testdata/0.2.tar.gz"))
	b.command(nil, "upgrade finish", 0, "EUR = 2") // there is nothing to disagree about

	// 0.2.0 opened these accounts with a credit line of 5, and then closed them without one. The first
	// change is older than its checkpoint, so the server finds it only by scanning the history.
	for _, name := range []string{"old-first:eur", "old-second:eur"} {
		a, err := b.Find(ctx, name)
		must(t, err)
		b.await(name+" had 5 available at its opening", func(opsapi.Status) bool {
			h, err := b.History(ctx, a, client.HistoryOptions{})
			must(t, err)
			first := h.Lines[len(h.Lines)-1]
			return first.Available == "5" && first.CreditLine == "5" && first.State == "open"
		})
	}

	// A change after the last payment counts from its own time on.
	a, err := b.OpenAccount(ctx, client.Opening{Name: "shop:eur", Currency: "EUR"})
	must(t, err)
	b.command(nil, "transfer @world shop:eur 1", 0)
	var moments []time.Time
	for version, line := range []uint64{500, 70, 0, 9} {
		must(t, b.ChangeAccount(ctx, a, client.Settings{Version: uint32(version), CreditLine: new(client.Units(line)), State: client.AccountOpen}))
		rows, err := b.Datastore(ctx, b.serverOf(a), opsapi.DatastoreQuery{Account: a.String(), Limit: 1})
		must(t, err)
		moments = append(moments, time.Unix(0, rows.Servers[0].Entries[0].TimeNs))
	}
	for i, want := range []string{`"100","credit_line":"0"`, `"600","credit_line":"500"`, `"170","credit_line":"70"`, `"100","credit_line":"0"`} {
		b.command(nil, "balance shop:eur -o json --at "+moments[i].Add(-1).Format(time.RFC3339Nano), 0, `"available":`+want)
	}
	b.command(nil, "balance shop:eur -o json --at 9999-12-31", 0, `"available":"109"`)
}

// serverOf returns the server that has an account.
func (b *bank) serverOf(a client.Account) int {
	s, _ := b.topology.ShardOf(shard.Account(a))
	return int(s)
}
