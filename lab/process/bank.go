package process

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/freeport"
)

// Bounds of waits. They are generous: a loaded machine is no failure, a bank that hangs is.
const (
	startBound = 2 * time.Minute
	pollEvery  = 20 * time.Millisecond // how often Await looks
)

// Bank is a bank of real processes, with all its files in one directory: bank.toml, bank.key, one data directory and one log
// per server. Its methods may be called by many goroutines, but Start and Kill of one server by one at a time.
type Bank struct {
	Topology *shard.Topology
	Dir      string
	Config   string         // path of the configuration
	Configs  map[int]string // of servers that have another one
	Ports    []int          // two more free ports
	Client   *client.Client // for questions about the bank
	Flags    []string       // further ones of every server
	Env      []string       // likewise, "NAME=VALUE"
	Program  string         // that Start runs

	servers []*Process // by number; nil: never started
}

// NewBank prepares a bank of a program in dir: the default layout on free ports, or t if it is not nil. Nothing runs yet.
func NewBank(program, dir string, t *shard.Topology) (*Bank, error) {
	b := &Bank{Topology: t, Dir: dir, Config: filepath.Join(dir, "bank.toml"), Program: program}
	if t == nil {
		b.Topology = shard.DefaultTopology()
		ports, err := freeport.Take(len(b.Topology.Servers()) + 2)
		if err != nil {
			return nil, err
		}
		for _, c := range b.Topology.Clusters {
			for i := range c.Servers {
				c.Servers[i].Addr = fmt.Sprintf("127.0.0.1:%d", ports[2])
				ports = append(ports[:2], ports[3:]...)
			}
		}
		b.Ports = ports
	}
	b.servers = make([]*Process, len(b.Topology.Servers())+1)
	if err := os.WriteFile(b.Config, []byte(config.Format(b.Topology)), 0o600); err != nil {
		return nil, err
	}
	var err error
	b.Client, err = client.Open(clienthook.Topology(b.Topology), "")
	return b, err
}

// All lists the servers' numbers.
func (b *Bank) All() (all []int) {
	for n := range b.servers[1:] {
		all = append(all, n+1)
	}
	return all
}

// DataDir is where server n keeps its data.
func (b *Bank) DataDir(n int) string { return filepath.Join(b.Dir, fmt.Sprint(n)) }

// Server returns the process of server n; nil before its first start.
func (b *Bank) Server(n int) *Process { return b.servers[n] }

// Start starts servers, which end with this process. Errors: those of the system; a server that runs.
func (b *Bank) Start(servers ...int) error {
	for _, n := range servers {
		if b.servers[n].Running() {
			return fmt.Errorf("server %d runs already", n)
		}
		args := []string{"server", fmt.Sprint(n), "--config", cmp.Or(b.Configs[n], b.Config), "--data-dir", b.DataDir(n), "--exit-with-stdin"}
		p, err := Start(b.Program, filepath.Join(b.Dir, fmt.Sprintf("server-%d.log", n)), b.Env, append(args, b.Flags...)...)
		if err != nil {
			return err
		}
		b.servers[n] = p
	}
	return nil
}

// Kill is kill -9 of servers, all at once; it waits until they are gone. Error: one had ended by itself.
func (b *Bank) Kill(servers ...int) error {
	var errs []error
	for _, n := range servers {
		if p := b.servers[n]; !p.Running() || p.Signal(syscall.SIGKILL) != nil {
			errs = append(errs, fmt.Errorf("server %d was to be killed and %s", n, b.howEnded(n)))
		}
	}
	for _, n := range servers {
		b.servers[n].Kill()
	}
	return errors.Join(errs...)
}

func (b *Bank) howEnded(n int) string {
	return fmt.Sprintf("had ended with code %d (-1: by a signal):\n%s", b.servers[n].ExitCode(), b.LastWords(n))
}

// LastWords returns the end of a server's log.
func (b *Bank) LastWords(n int) string {
	lines := strings.Split(strings.TrimSpace(b.servers[n].Log()), "\n")
	return strings.Join(lines[max(0, len(lines)-6):], "\n")
}

// Says waits until the end of a server's log has a word.
func (b *Bank) Says(n int, word string) error {
	_, err := Await(startBound, fmt.Sprintf("server %d says %q", n, word), func() (bool, string) {
		words := b.LastWords(n)
		return strings.Contains(words, word), words
	})
	return err
}

// EndsSaying waits until a server has ended by itself, with an error that has a word. Error: it does not.
func (b *Bank) EndsSaying(n int, word string) error {
	select {
	case <-b.servers[n].Ended():
	case <-time.After(startBound):
		return fmt.Errorf("server %d still runs; it had to end and say %q", n, word)
	}
	b.servers[n].Kill() // closes what is left of it
	if b.servers[n].ExitCode() == 0 || !strings.Contains(b.LastWords(n), word) {
		return fmt.Errorf("server %d does not say %q: it %s", n, word, b.howEnded(n))
	}
	return nil
}

// Close ends every process and looks into the logs. Error: a server has printed what no sound one does.
func (b *Bank) Close() error {
	_ = b.Client.Close() // nothing else can fail
	var errs []error
	for n, p := range b.servers {
		if p == nil {
			continue
		}
		p.Kill()
		for _, bad := range []string{"panic:", "DATA RACE", "fatal error:"} {
			if strings.Contains(p.Log(), bad) {
				errs = append(errs, fmt.Errorf("the log of server %d has %q", n, bad))
			}
		}
	}
	return errors.Join(errs...)
}

// Status asks every server; one that does not answer soon counts as down.
func (b *Bank) Status() client.Status {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	s, err := b.Client.Status(ctx)
	if err != nil {
		return client.Status{}
	}
	return s
}

// Leader waits for a leader of a shard other than not (0: any) and returns it.
func (b *Bank) Leader(id shard.ID, not int) (leader int, err error) {
	_, err = Await(startBound, fmt.Sprintf("a leader of %s other than %d", id, not), func() (bool, string) {
		c := b.Status().Cluster(int(id))
		if l := c.LeadingServer(); l != nil {
			leader = l.Server
		}
		return leader != 0 && leader != not, fmt.Sprint(c)
	})
	return leader, err
}

// Serving waits until servers serve, have a leader and have applied what it had committed at the first look.
// Error: one has ended, or it takes too long.
func (b *Bank) Serving(servers ...int) (time.Duration, error) {
	target := map[int]uint64{}
	var gone error
	took, err := Await(startBound, fmt.Sprintf("servers %v serve and catch up", servers), func() (bool, string) {
		for _, n := range servers {
			if !b.servers[n].Running() {
				gone = fmt.Errorf("server %d had to serve and %s", n, b.howEnded(n))
				return true, ""
			}
		}
		ready, status := 0, b.Status()
		for _, c := range status.Shards {
			l := c.LeadingServer()
			if l != nil && target[c.Shard] == 0 {
				target[c.Shard] = max(l.Commit, 1)
			}
			for _, s := range c.Servers {
				if slices.Contains(servers, s.Server) && l != nil && s.Up && s.Note == "" && s.Applied >= target[c.Shard] {
					ready++
				}
			}
		}
		return ready == len(servers), fmt.Sprint(status.Shards)
	})
	return took, errors.Join(gone, err)
}

// Settled waits until no shard holds an unfinished transfer.
func (b *Bank) Settled() (time.Duration, error) {
	return Await(startBound, "nothing is prepared", func() (bool, string) {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		v, err := b.Client.InDoubt(ctx)
		return err == nil && v.Error == nil && len(v.Transfers) == 0, fmt.Sprint(err, v.Error, len(v.Transfers))
	})
}

// Await polls until done says so and returns how long that took. done also says what it sees, for the error: it was
// not done within the bound.
func Await(bound time.Duration, what string, done func() (ok bool, sees string)) (time.Duration, error) {
	start := time.Now()
	tick := time.NewTicker(pollEvery)
	defer tick.Stop()
	for {
		ok, sees := done()
		took := time.Since(start)
		if ok {
			return took, nil
		}
		if took > bound {
			return took, fmt.Errorf("gave up after %s: %s; the last look saw: %s", bound, what, sees)
		}
		<-tick.C
	}
}

// ShardOf returns the shard of a server of the default layout.
func ShardOf(n int) shard.ID { return shard.ID((n-1)/3 + 1) }

// ServersOf lists the servers of a shard of the default layout.
func ServersOf(id shard.ID) []int {
	first := int(id-1)*3 + 1
	return []int{first, first + 1, first + 2}
}

// FlipBit changes a bit of the log in a data directory, in a block that others follow: the last one cannot be told from a torn
// tail. draw returns a number below another.
func FlipBit(dir string, draw func(int) int) error {
	names, err := filepath.Glob(filepath.Join(dir, "log-*.seg"))
	if err != nil || len(names) == 0 {
		return fmt.Errorf("no log in %s: %w", dir, err)
	}
	raw, err := os.ReadFile(names[0])
	if err != nil {
		return err
	}
	block, at := []byte("RBLK"), 0
	for range 1 + draw(max(1, bytes.Count(raw, block)-2)) {
		at += 1 + bytes.Index(raw[at+1:], block)
	}
	raw[at+draw(40)] ^= 1 << draw(8) // in its header
	return os.WriteFile(names[0], raw, 0o600)
}
