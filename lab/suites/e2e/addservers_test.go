//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

// enlargedBank is a protected bank of two clusters that gain servers, and a model of its balances.
type enlargedBank struct {
	*bank
	token, backups string
	model          []int            // by account, from 1
	points         map[string][]int // the model at each backup
	paid           int
}

func newEnlargedBank(t *testing.T) *enlargedBank {
	b := &enlargedBank{bank: &bank{t: t}, backups: t.TempDir(), model: slices.Repeat([]int{1000}, 8), points: map[string][]int{}}
	topology := &shard.Topology{OpeningBalance: 1000}
	for i, addr := range b.twoAddresses() {
		first := shard.Account(4*i + 1)
		topology.Clusters = append(topology.Clusters, shard.Cluster{
			Shard: shard.ID(i + 1), Range: shard.Range{First: first, Last: first + 3}, Servers: []shard.Server{{ID: shard.ServerID(i + 1), Addr: addr}},
		})
	}
	var err error
	b.Bank, err = process.NewBank(binary, t.TempDir(), topology)
	b.must(err)
	t.Cleanup(func() { b.must(b.Close()) })
	b.want(0, "init --data-dir "+b.DataDir(1))
	b.reopen(b.Dir)
	return b
}

func (b *enlargedBank) twoAddresses() []string {
	ports, err := freeport.Take(2)
	b.must(err)
	return []string{fmt.Sprint("127.0.0.1:", ports[0]), fmt.Sprint("127.0.0.1:", ports[1])}
}

// reopen kills all servers, and reads the configuration in a directory. A bank gets only one token.
func (b *enlargedBank) reopen(dir string) {
	b.must(b.Close())
	topology, _, err := config.Load(filepath.Join(dir, "bank.toml"))
	b.must(err)
	isNew := b.token == "" || dir != b.Dir
	b.Bank, err = process.NewBank(binary, dir, topology)
	b.must(err)
	if isNew {
		b.token = strings.TrimSpace(b.want(0, "token create admin --rights accounts,operate -q --key-file "+filepath.Join(dir, "bank.key")).Out)
		b.write("token", b.token)
	}
	b.must(b.Client.Close())
	b.Client, err = client.OpenWith(clienthook.Topology(topology), "", client.Options{Token: b.token, Deadline: runBound})
	b.must(err)
}

func (b *enlargedBank) run(code int, line string, texts ...string) process.Output {
	b.t.Helper()
	return b.want(code, line+" --token-file "+filepath.Join(b.Dir, "token"), texts...)
}

// pay makes a payment from every account, and compares all balances with the model.
func (b *enlargedBank) pay() {
	b.t.Helper()
	for from := range b.model {
		b.paid++
		to, amount := (from+1+b.paid%7)%len(b.model), 1+b.paid%5
		_, err := b.Client.Transfer(b.t.Context(), client.Transfer{From: client.Account(from + 1), To: client.Account(to + 1), Amount: client.Units(uint64(amount))})
		b.must(err)
		b.model[from] -= amount
		b.model[to] += amount
	}
	for i, want := range b.model {
		if got, err := b.Client.Balance(b.t.Context(), client.Account(i+1)); err != nil || got.Balance != fmt.Sprint(want) {
			b.t.Fatalf("account %d has %s, %v; want %d", i+1, got.Balance, err, want)
		}
	}
}

func (b *enlargedBank) backup() {
	v := decode[opsapi.Backup](b.t, b.run(0, "backup "+b.backups+" -o json"))
	if len(b.points) > 0 && v.New >= v.Rows {
		b.t.Errorf("the backup does not continue the earlier ones: %+v", v)
	}
	b.points[v.Point] = slices.Clone(b.model)
}

// enlarge adds servers. Whenever it sees a membership change, it kills the command and every server.
func (b *enlargedBank) enlarge(size int) {
	old := b.All()
	earlier := b.write("earlier.toml", config.Format(b.Topology))
	prepare := fmt.Sprint("add-servers prepare --size ", size)
	if first, again := b.run(0, prepare), b.run(0, prepare); first.Out != again.Out {
		b.t.Errorf("a repeated prepare prints\n%s\ninstead of\n%s", again.Out, first.Out)
	}
	b.useFreePorts(len(old))
	b.reopen(b.Dir)
	b.must(b.Start(old...))
	b.serving(old...)
	b.pay()
	b.run(0, "status", "C2 has not finished adding servers", "raftbank add-servers finish")
	b.run(0, "check conservation")
	b.backup()

	b.must(b.Kill(old...))
	want(b.t, command(b.t, "", "server", "1", "--data-dir", b.DataDir(1), "--config", earlier), 2, "raftbank add-servers prepare")
	b.must(b.Start(b.All()...))
	for kills := 1; b.changes() < 4*(size-1); kills++ {
		before := b.changes()
		finish, err := process.Start(binary, filepath.Join(b.Dir, "finish.log"), []string{"RAFTBANK_TOKEN=" + b.token}, "add-servers", "finish", "--config", b.Config)
		b.must(err)
		_, err = process.Await(runBound, "a membership changes", func() (bool, string) { return b.changes() > before, finish.Log() })
		finish.Kill()
		b.must(err)
		b.must(b.Kill(b.All()...))
		b.t.Logf("size %d: kill %d, after %d changes", size, kills, b.changes())
		b.must(b.Start(b.All()...))
		b.serving(old...)
		b.pay()
	}
	b.run(0, "add-servers finish", "voting member")
	b.run(0, "status --wait", "may be stopped now: yes")
	b.backup()
}

// useFreePorts moves the servers after the given one to ports that no parallel test takes.
func (b *enlargedBank) useFreePorts(after int) {
	topology, _, err := config.Load(b.Config)
	b.must(err)
	moved := shard.Addresses{}
	for i, addr := range append(b.twoAddresses(), b.twoAddresses()...) {
		moved[shard.ServerID(after+1+i)] = addr
	}
	b.write("bank.toml", config.Format(topology.WithAddresses(moved)))
}

var membershipChange = regexp.MustCompile(`change=\w+ server=\d+`)

// changes counts the different membership changes that the two founders have logged.
func (b *enlargedBank) changes() int {
	all := membershipChange.FindAllString(b.Server(1).Log()+b.Server(2).Log(), -1)
	slices.Sort(all)
	return len(slices.Compact(all))
}

func TestAddServers(t *testing.T) {
	t.Parallel()
	b := newEnlargedBank(t)
	b.must(b.Start(b.All()...))
	b.serving(b.All()...)
	events, err := b.Client.Events(t.Context(), client.Now)
	b.must(err)
	b.pay()
	b.backup()
	b.enlarge(3)
	b.enlarge(5)

	b.must(b.Kill(1, 3, 2, 10)) // two of each cluster, with its founder
	b.serving(4, 5, 6, 7, 8, 9)
	b.pay()
	seen := 0
	_, err = process.Await(runBound, "the first position yields every payment", func() (bool, string) {
		events, err = b.Client.Events(t.Context(), events.Next)
		b.must(err)
		seen += len(events.Events)
		return seen == b.paid, fmt.Sprint(seen, " of ", b.paid)
	})
	b.must(err)

	b.must(os.RemoveAll(b.DataDir(1)))
	b.must(os.RemoveAll(b.DataDir(10)))
	b.must(b.Start(1, 3, 2, 10))
	b.run(0, "replace 1")
	b.run(0, "replace 10")
	b.run(0, "check conservation")

	for point, model := range b.points {
		b.want(0, "backup verify "+b.backups+" --point "+point)
		dir := filepath.Join(t.TempDir(), "restored")
		b.must(b.Kill(b.All()...))
		want(t, command(t, "", "restore", b.backups, "--point", point, "--to", dir), 0)
		b.reopen(dir)
		b.must(b.Start(b.All()...))
		b.serving(b.All()...)
		b.model = model
		b.pay()
	}
}
