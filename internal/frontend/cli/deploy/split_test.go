package deploy

import (
	"net"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
)

func onMachines() *shard.Topology {
	t := shard.DefaultTopology()
	t.Place("a", "b", "c")
	return t
}

func grown(t *testing.T, bank *shard.Topology, parent shard.ID, hosts ...string) *shard.Topology {
	t.Helper()
	next, err := bank.Grow(bank.NextSplit(parent, hosts...))
	if err != nil {
		t.Fatal(err)
	}
	return next
}

// A repeated or resumed grow command selects the same split again. A request with other hosts or
// another child gets a new split.
func TestChoose(t *testing.T) {
	founded, local := onMachines(), shard.DefaultTopology()
	once, other := grown(t, founded, 1, "d", "e", "f"), grown(t, founded, 2, "g")
	twice := grown(t, once, 1, "d", "e", "f")
	const c4, c5 = "C1 into C1 and C4, on d:9010, e:9011 and f:9012", "C1 into C1 and C5, on d:9013, e:9014 and f:9015"
	for _, c := range []struct {
		name       string
		bank, file *shard.Topology
		open       *shard.Split
		parent     shard.ID
		child      shard.ID
		hosts      string
		want       string
	}{
		{"new", founded, founded, nil, 1, 0, "D, e,f", c4},
		{"ports", founded, founded, nil, 1, 0, "d:07000,[FD00::1]:7000,fd00::2", "on d:7000, [fd00::1]:7000 and [fd00::2]:9012"},
		{"prepared", founded, once, nil, 1, 0, "", c4},
		{"resumed on another machine", founded, founded, &once.Splits()[0], 1, 0, "f,e,d", c4},
		{"repeated", once, once, nil, 1, 0, "d,e,f", c4},
		{"repeated on another machine", once, founded, nil, 1, 0, "e,d:9010,f", c4},
		{"repeated after a split of another cluster", grown(t, once, 2, "g"), founded, nil, 1, 0, "d,e,f", c4},
		{"repeated without hosts", once, founded, nil, 1, 0, "", c4},
		{"deliberately again", once, once, nil, 1, 5, "d,e,f", c5},
		{"that repeated", twice, once, nil, 1, 5, "d,e,f", c5},
		{"other hosts", once, once, nil, 1, 0, "d,e,g", "C1 into C1 and C5"},
		{"more hosts", once, once, nil, 1, 0, "d,e,f,g,h", "C1 into C1 and C5"},
		{"the child", once, founded, nil, 4, 0, "d,e,f", "C4 into C4 and C5"},
		{"local", local, local, nil, 2, 0, "127.0.0.1:7001", "C2 into C2 and C4, on 127.0.0.1:7001"},
		{"no hosts", founded, founded, nil, 1, 0, "", "name the machines"},
		{"unknown", founded, once, nil, 4, 0, "g", "cluster C4 does not exist: the bank has C1, C2 and C3"},
		{"wrong child", once, once, nil, 1, 7, "d,e,f", "the next cluster of this bank is C5"},
		{"another is open", founded, founded, &other.Splits()[0], 1, 0, "d,e,f", "another split is under way: C2"},
		{"another is prepared", founded, other, nil, 1, 0, "d,e,f", "prepared for another split: C2"},
		{"the file contradicts the bank", once, other, nil, 1, 0, "g", "a split that the bank does not have"},
		{"the file contradicts the plan", founded, other, &once.Splits()[0], 1, 0, "", "a split that the bank does not have"},
		{"addresses edited", founded, grown(t, founded, 2, "h"), &other.Splits()[0], 2, 0, "", "other addresses for C4"},
		{"address taken", founded, founded, nil, 1, 0, "a:9001", "a:9001"},
		{"loopback", founded, founded, nil, 1, 0, "localhost", "cannot reach localhost"},
		{"beyond loopback", local, local, nil, 1, 0, "d", "could not reach this bank"},
		{"two hosts", founded, founded, nil, 1, 0, "d,e", "names 2 machines"},
		{"twice", founded, founded, nil, 1, 0, "d,D:7000,e", "d is listed twice"},
		{"bad port", founded, founded, nil, 1, 0, "d:65536", "invalid port"},
		{"URL", founded, founded, nil, 1, 0, "ssh://d", "--hosts: ssh://d"},
		{"empty host", founded, founded, nil, 1, 0, "d,,e", "not a valid host name"},
	} {
		r := SplitRequest{Parent: c.parent, Child: c.child}
		var s shard.Split
		var err error
		if c.hosts != "" {
			r.Hosts, err = ParseEndpoints(strings.Split(c.hosts, ","))
		}
		if err == nil {
			s, err = r.Choose(c.bank, c.file, c.open)
		}
		got := Describe(s)
		if err != nil {
			got = "error: " + err.Error()
		}
		require.Contains(t, got, c.want, c.name)
		if c.name == "address taken" {
			require.Error(t, err, c.name)
		}
	}
}

func FuzzParseEndpoints(f *testing.F) {
	f.Add("d.example,[fd00::1]:7000,10.0.0.1")
	f.Fuzz(func(t *testing.T, text string) {
		hosts, err := ParseEndpoints(strings.Split(text, ","))
		if err != nil {
			return
		}
		bank, r := onMachines(), SplitRequest{Parent: 1, Hosts: hosts}
		if s, err := r.Choose(bank, bank, nil); err == nil && !r.describes(s) {
			t.Fatalf("%q: repeating the command would split again after %s", text, Describe(s))
		}
	})
}

func TestAppendAndRemove(t *testing.T) {
	founded := onMachines()
	want := grown(t, grown(t, founded, 1, "d"), 4, "e")
	path := filepath.Join(t.TempDir(), "bank.toml")
	text := "\ufeff# ours\n" + config.Format(founded) + "[storage]\nmax_log_mib = 9 # no newline"
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))

	// Only the first call changes the file, and the other settings are kept.
	for _, first := range []bool{true, false} {
		changed, err := AppendSplits(path, want)
		got, storage, loadErr := config.Load(path)
		require.NoError(t, err)
		require.Equal(t, first, changed)
		require.NoError(t, loadErr)
		require.Equal(t, want, got)
		require.Equal(t, int64(9), storage.MaxLogMiB)
	}
	_, err := AppendSplits(path, grown(t, founded, 2, "g"))
	require.ErrorIs(t, err, ErrOtherSplit, "a split that contradicts the file was accepted")

	// Splits can be removed only from the end.
	require.Error(t, RemoveSplit(path, want.Splits()[0]))
	require.NoError(t, RemoveSplit(path, want.Splits()[1]))
	require.NoError(t, RemoveSplit(path, want.Splits()[0]))

	// That restores the original text.
	got, _ := os.ReadFile(path)
	require.Equal(t, text, string(got))
}

func TestAFileThatCannotBeExtendedIsLeftAlone(t *testing.T) {
	path := filepath.Join(t.TempDir(), "bank.toml")
	const text = `cluster = [{shard = 1, accounts = "1-10", server = [{id = 1, addr = "a:9001"}]}]`
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	bank, _, err := config.Load(path)
	if err != nil {
		t.Fatal(err)
	}
	_, err = AppendSplits(path, grown(t, bank, 1, "d"))
	if got, _ := os.ReadFile(path); err == nil || string(got) != text {
		t.Errorf("got error %v; want an error and an unchanged file, which is now:\n%s", err, got)
	}
}

// If this machine lacks the key file, the commands copy it from one of the bank's machines.
func TestCommandsWithoutTheKey(t *testing.T) {
	bank := grown(t, onMachines(), 1, "[fd00::1]")
	got := NewServers{Bank: bank, Split: bank.Splits()[0], Config: "my bank.toml"}.Commands()
	want := []string{
		"scp 'my bank.toml' 'root@[fd00::1]:/etc/raftbank/bank.toml'",
		"scp -3 root@a:/etc/raftbank/bank.key 'root@[fd00::1]:/etc/raftbank/bank.key'",
		"ssh root@fd00::1 systemctl enable --now raftbank@10",
	}
	if runtime.GOOS == "windows" {
		for i := range want {
			want[i] = strings.ReplaceAll(want[i], "'", `"`)
		}
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestAPreparedServerKeepsItsPort(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	port := l.Addr().(*net.TCPAddr).Port
	r := SplitRequest{Runs: func(s shard.Server) bool { return s == shard.Server{ID: 10, Addr: l.Addr().String()} }}
	if own, other := nextPort(10, "127.0.0.1", port-1, r.Runs), nextPort(11, "127.0.0.1", port-1, r.Runs); own != port || other == port {
		t.Errorf("server 10 listens on %d, and got %d; server 11 got %d; want only server 10 to get that port", port, own, other)
	}
}
