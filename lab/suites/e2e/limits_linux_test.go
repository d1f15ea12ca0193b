//go:build e2e

package e2e

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

// cappedBank starts a bank of one server. The server, and every command that is run through the
// bank's Program, can allocate 1 GiB.
func cappedBank(t *testing.T) *bank { return cappedClusters(t, 1) }

// cappedClusters is cappedBank with n clusters, each of one server and 100 accounts.
func cappedClusters(t *testing.T, n int, serverFlags ...string) *bank {
	return cappedBankOf(t, n, 100, serverFlags...)
}

// cappedBankOf is cappedClusters with that many accounts in each cluster.
func cappedBankOf(t *testing.T, n, accounts int, serverFlags ...string) *bank {
	if os.Getenv("E2E_RACE") != "" {
		t.Skip("the race detector needs more memory than the cap allows")
	}
	dir := t.TempDir()
	program := filepath.Join(dir, "raftbank")
	ports, err := freeport.Take(n)
	b := &bank{t: t}
	b.must(err)
	b.must(os.WriteFile(program, fmt.Appendf(nil, "#!/bin/sh\nulimit -d 1048576 && exec '%s' \"$@\"\n", binary), 0o700))
	topology := &shard.Topology{OpeningBalance: 1 << 40}
	for i, port := range ports {
		first := shard.Account(accounts*i + 1)
		topology.Clusters = append(topology.Clusters, shard.Cluster{Shard: shard.ID(i + 1), Range: shard.Range{First: first, Last: first + shard.Account(accounts-1)},
			Servers: []shard.Server{{ID: shard.ServerID(i + 1), Addr: fmt.Sprintf("127.0.0.1:%d", port)}}})
	}
	b.Bank, err = process.NewBank(program, dir, topology)
	b.must(err)
	t.Cleanup(func() { b.must(b.Close()) })
	b.Flags = serverFlags
	b.must(b.Start(b.All()...))
	b.serving(b.All()...)
	return b
}

// repeated returns n texts of a format, numbered from 1.
func repeated(format string, n int) string {
	var text strings.Builder
	for i := 1; i <= n; i++ {
		fmt.Fprintf(&text, format, i)
	}
	return text.String()
}

// TestLimitsOfCommands tries each stated limit at its value and far above it. Commands are run by
// sh, with the program as $0.
func TestLimitsOfCommands(t *testing.T) {
	b := cappedBank(t)
	x := func(n int) string { return strings.Repeat("x", n) }
	files := 0
	file := func(text string) string {
		files++
		return b.write(fmt.Sprint("file", files), text)
	}
	config := func(text string) string { return "$0 config --config " + file(text) }
	clusters := func(n int) string {
		return config(repeated("[[cluster]]\nshard=%[1]d\naccounts=\"%[1]d-%[1]d\"\n[[cluster.server]]\nid=%[1]d\naddr=\"127.0.0.1:%[1]d\"\n", n))
	}
	accounts := func(n uint64) string {
		return config(fmt.Sprintf("[[cluster]]\nshard=1\naccounts=\"1-%d\"\n[[cluster.server]]\nid=1\naddr=\"127.0.0.1:1\"\n", n))
	}
	bankAccounts := func(n int) string { return config("bank_accounts=[" + repeated(`"@a%d",`, n) + "]") }
	const pay, endless = "$0 transfer 1 2 1 ", "yes x | tr -d '\\n' | "
	key := filepath.Join(t.TempDir(), "bank.key")
	want(t, command(t, "", "init", "--key-file", key), 0)
	token := "$0 token create --rights read --key-file " + key + " "
	ports, err := freeport.Take(1)
	b.must(err)
	shell := fmt.Sprintf("$0 client --port %d", ports[0])
	for _, c := range []struct{ limit, within, above, refusal string }{
		{"amount", "$0 transfer @world 3 79228162514264337593543950335", "$0 transfer @world 3 " + strings.Repeat("9", 1e5), "amount"},
		{"id", pay + "--id " + x(64), pay + "--id " + x(1e5), "64"},
		{"account name", "$0 account open --currency EUR " + x(64), "$0 account open --currency EUR " + x(1e5), "64"},
		{"parts", pay + strings.Repeat("+ 1 2 1 ", 15), pay + strings.Repeat("+ 1 2 1 ", 1e4), "16"},
		{"reference", pay + "--reference " + strings.Repeat("é", 140), pay + "--reference " + x(1e5), "140"},
		{"metadata", pay + "--metadata k=" + x(1000), pay + "--metadata " + repeated("k%d=v,", 1e4) + "k=v", "1024"},
		{"hold duration", "$0 hold 1 2 1 --until 9999-12-30", "$0 hold 1 2 1 --for 99999999999999999999d", "duration"},
		{"statement lines", "$0 history 1 --limit 9223372036854775807", "$0 history 1 --limit 99999999999999999999", "--limit"},
		{"history rows", "$0 datastore --limit 9223372036854775807", "$0 datastore --limit 99999999999999999999", "--limit"},
		{"listed accounts", "$0 account list --limit 9223372036854775807", "$0 account list --limit 99999999999999999999", "--limit"},
		{"script line", shell + " <" + file("#"+x(1<<20-1)+"\nVersion\n"), endless + shell, "line 1 is too long: the limit is 1048576"},
		{"configuration", config("#" + x(1<<20-1)), endless + "$0 config --config /dev/stdin", "1048576"},
		{"nesting in the configuration", config(`bank_accounts=["@a"]`), config("bank_accounts=" + strings.Repeat("[", 1e6)), "file"},
		{"mistakes in the configuration", config(""), config(repeated("k%d=1\n", 9e4)), "unknown key"},
		{"clusters", clusters(1024), clusters(9000), "1024"},
		{"founding accounts", accounts(1 << 26), accounts(1 << 49), "67108864"},
		{"company accounts", bankAccounts(1000), bankAccounts(9e4), "1000"},
		{"decimal places", config("[decimals]\nETH=18"), config("[decimals]\nETH=9999999999"), "18"},
		{"opening balance", config("opening_balance=9223372036854775807"), config("opening_balance=" + strings.Repeat("9", 1e5)), "opening_balance"},
		{"token lifetime", token + "a --days 400", token + "b --days 9223372036854775807", "400"},
		{"token name", token + x(64), token + x(1e5), "64"},
		{"token", "", "RAFTBANK_TOKEN=" + x(1e5) + " $0 status", "2048"},
		{"token file", "$0 status --token-file " + file(strings.Repeat(" ", 65536)), endless + "$0 status --token-file /dev/stdin", "65536"},
		{"key file", "", "$0 token list --key-file " + file(strings.Repeat("#", 50<<20)), "key file"},
		{"founding accounts in memory", "", "$0 server 1 --data-dir " + filepath.Join(t.TempDir(), "1") + strings.TrimPrefix(accounts(1<<26), "$0 config"), "limited to 1024 MiB"},
		{"open files", "", "ulimit -n 100; $0 server 1 --data-dir " + filepath.Join(t.TempDir(), "1"), "544"},
	} {
		run := func(line string) process.Output {
			script := file("export RAFTBANK_CONFIG=" + b.Config + "\n" + line)
			// timeout ends the whole process group; Command would end only sh.
			o, err := process.Command("timeout", "", 2*runBound, "-sKILL", fmt.Sprint(runBound.Seconds()), "sh", "-c", ". "+script, b.Program)
			if err != nil {
				t.Errorf("%s: %.500v", c.limit, err)
			}
			return o
		}
		if o := run(c.within); o.Code != 0 {
			t.Errorf("%s, within the limit: exit %d: %.500s", c.limit, o.Code, o.Err)
		}
		// The Go runtime also exits with 2 when it runs out of memory.
		o := run(c.above)
		if o.Code <= 0 || !strings.Contains(strings.ReplaceAll(o.Err, ",", ""), c.refusal) ||
			strings.Contains(o.Err, "goroutine ") || len(o.Err) > 5000 {
			t.Errorf("%s, far above the limit: exit %d, want a short refusal with %q: %.500s", c.limit, o.Code, c.refusal, o.Err)
		}
	}
	b.want(0, "check conservation")
}

// TestLimitsOfTheGoClient sends the largest requests to a server under the cap.
func TestLimitsOfTheGoClient(t *testing.T) {
	b := cappedBank(t)
	ctx, one := t.Context(), client.Units(1)
	for _, n := range []int{wire.MaxBatch, 10 * wire.MaxBatch} { // the client splits a larger batch
		batch := make([]client.Transfer, n)
		for i := range batch {
			batch[i] = client.Transfer{ID: client.NewID(), From: 1, To: 2, Amount: one}
			if n == wire.MaxBatch {
				batch[i].Note.Metadata = map[string]string{"k": strings.Repeat("x", 1000)}
			}
		}
		if _, err := b.Client.TransferBatch(ctx, batch); err != nil {
			t.Errorf("a batch of %d transfers: %v", n, err)
		}
	}
	for name, wrong := range map[string]client.Transfer{
		"parts":     {And: make([]client.Part, 1e6)},
		"reference": {Note: client.Note{Reference: strings.Repeat("x", 50<<20)}},
		"metadata":  {Note: client.Note{Metadata: map[string]string{"k": strings.Repeat("x", 50<<20)}}},
	} {
		wrong.ID, wrong.From, wrong.To, wrong.Amount = client.NewID(), 1, 2, one
		if r, err := b.Client.Transfer(ctx, wrong); err == nil || r.Outcome == client.Committed || len(err.Error()) > 5000 {
			t.Errorf("%s: %s, %.200v", name, r.Outcome, err)
		}
	}
	if v, err := b.Client.History(ctx, 1, client.HistoryOptions{Limit: client.MaxHistoryLines}); err != nil || len(v.Lines) != client.MaxHistoryLines {
		t.Errorf("the longest page of a statement: %d lines, %v", len(v.Lines), err)
	}
	if _, err := b.Client.History(ctx, 1, client.HistoryOptions{Limit: 1 << 30}); err == nil {
		t.Error("a page of 2^30 lines was accepted")
	}
	for i := range 1100 {
		r, err := b.Client.PlaceHold(ctx, client.Hold{ID: client.NewID(), From: 5, To: 6, Amount: one, End: time.Now().Add(time.Hour)})
		if i < 1024 && err != nil || i >= 1024 && r.Reason != client.ReasonFull {
			t.Fatalf("hold %d: %s, %v", i+1, r.Outcome, err)
		}
	}
	b.want(0, "check conservation")
}

// TestLimitsOfTheServerPort exceeds the limits on connections and frames, and then pays.
func TestLimitsOfTheServerPort(t *testing.T) {
	b := cappedBank(t)
	connect := func(t *testing.T) net.Conn {
		nc, err := net.Dial("tcp", b.Topology.Servers()[0].Addr)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = nc.Close() })
		_ = nc.SetDeadline(time.Now().Add(runBound))
		_, _ = nc.Write(wire.Append(nil, clientHello())) // the read fails too
		if _, err := wire.ReadFrame(bufio.NewReader(nc)); err != nil {
			t.Fatal(err)
		}
		return nc
	}
	header := func(size uint32) []byte {
		return []byte{byte(size), byte(size >> 8), byte(size >> 16), byte(size >> 24), 0, 0, 0, 0}
	}
	t.Run("connections", func(t *testing.T) {
		for range 3 * 1024 {
			connect(t)
		}
		b.want(0, "transfer 1 2 1")
	})
	t.Run("frame size", func(t *testing.T) {
		nc := connect(t)
		_, _ = nc.Write(header(1<<32 - 1))
		if _, err := nc.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("the connection stays open after a frame of 4 GiB was announced: %v", err)
		}
	})
	t.Run("unfinished frames of the largest size", func(t *testing.T) {
		frame := append(header(wire.MaxFrameBytes), make([]byte, 128<<10)...)
		for range 500 { // 4 GiB, if the server believed them all
			nc := connect(t)
			_ = nc.SetDeadline(time.Now().Add(10 * time.Millisecond))
			_, _ = nc.Write(frame) // the server may stop reading
		}
		b.want(0, "transfer 1 2 1")
	})
	b.want(0, "check conservation")
}
