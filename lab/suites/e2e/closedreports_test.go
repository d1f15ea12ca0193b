//go:build e2e

package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
)

// TestClosedReportsKeepTheirFigures: the three reports of a closed period are the same after a change
// of type, with other zone data, and after a restore.
func TestClosedReportsKeepTheirFigures(t *testing.T) {
	b := newBank(t)
	b.want(0, "books zone Europe/Berlin")
	chart, err := b.Client.Books().Chart(t.Context())
	b.must(err)
	today, err := time.Parse(time.DateOnly, chart.Today)
	b.must(err)
	yesterday := today.AddDate(0, 0, -1).Format(time.DateOnly)
	b.want(0, "account open @hosting --type expense")
	b.want(0, "transfer @hosting @world 14.68 --currency EUR --effective-date "+yesterday)
	b.want(0, "transfer @hosting @world 14.96 --currency EUR")
	reports := func(zoneData string) (all string) {
		t.Setenv("ZONEINFO", zoneData)
		for _, name := range []string{"trial-balance", "income-statement", "balance-sheet"} {
			all += string(decode[struct{ Currencies json.RawMessage }](t, b.want(0, "books "+name+" -o json --to "+yesterday)).Currencies)
		}
		return all
	}
	other := b.berlinADayBehind()
	if open := reports(other); !strings.Contains(open, `"net_income":"-2964"`) {
		t.Fatalf("the other zone data does not change the open period: %s", open)
	}
	closed := reports("")
	b.want(0, "books close "+yesterday)
	same := func(when, got string) {
		if got != closed {
			t.Errorf("the reports were\n%s\nand %s they are\n%s", closed, when, got)
		}
	}
	b.want(0, "account set @hosting --type asset")
	same("after a change of type", reports(""))
	same("with other zone data", reports(other))

	backups, dir := filepath.Join(t.TempDir(), "backups"), filepath.Join(t.TempDir(), "restored")
	b.want(0, "backup "+backups)
	b.must(b.Close())
	b.want(0, "restore "+backups+" --to "+dir)
	b.Bank, err = process.NewBank(b.Program, dir, b.Topology)
	b.must(err)
	defer func() { b.must(b.Close()) }()
	b.must(b.Start(b.All()...))
	b.serving(b.All()...)
	same("after a restore", reports(other))
}

// berlinADayBehind returns a directory of zone data in which Europe/Berlin is at UTC-23:59.
func (b *bank) berlinADayBehind() string {
	file := append([]byte("TZif"), make([]byte, 32)...)       // RFC 8536, version 1, without transitions
	file = append(file, 0, 0, 0, 1, 0, 0, 0, 2)               // one time type, with a name of two bytes
	file = append(file, 0xff, 0xfe, 0xae, 0xbc, 0, 0, 'X', 0) // -86,340 seconds
	dir := b.t.TempDir()
	b.must(os.Mkdir(filepath.Join(dir, "Europe"), 0o700))
	b.must(os.WriteFile(filepath.Join(dir, "Europe", "Berlin"), file, 0o600))
	return dir
}
