//go:build compat

package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/config"
	"raftbank/internal/opsclient"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

// bound limits every wait. Only a failing test reaches it.
const bound = 3 * time.Minute

// founding has the servers of each founding cluster. Each has ten accounts.
var founding = [][]int{{1, 2, 3}, {4}, {5}}

// childServer is the only server of the cluster that a split adds.
const childServer = 6

// programs are the binaries that run a script.
type programs struct{ server, client string }

// bank is a bank of real processes. It uses the command line, so it works with any release.
type bank struct {
	t *testing.T
	programs
	dir      string // working directory of all commands
	config   string
	clusters [][]int // the servers of each cluster in the configuration
	ports    []int   // by server; 0 is the client server's, and the last is for metrics
	data     string
	token    string
	servers  map[int]*process.Process
	helps    map[string]string // by command
	waits    bool              // for an idle bank after each step
	stored   bool              // the data is from an archive
}

func newBank(t *testing.T, p programs) *bank { return newBankOf(t, p, founding) }

// newBankOf is newBank with other servers in the three founding clusters.
func newBankOf(t *testing.T, p programs, clusters [][]int) *bank {
	ports, err := freeport.Take(childServer + 2)
	must(t, err)
	b := &bank{t: t, programs: p, dir: t.TempDir(), config: filepath.Join(t.TempDir(), "bank.toml"), clusters: clusters, ports: ports, data: "data", servers: map[int]*process.Process{}}
	b.helps = map[string]string{}
	text := "opening_balance = 1000000\n"
	for i, servers := range clusters {
		text += fmt.Sprintf("[[cluster]]\nshard = %d\naccounts = \"%d-%d\"\n", i+1, 10*i+1, 10*i+10)
		for _, n := range servers {
			text += fmt.Sprintf("[[cluster.server]]\nid = %d\naddr = \"%s\"\n", n, b.addr(n))
		}
	}
	must(t, os.WriteFile(b.config, []byte(text), 0o600))
	must(t, os.CopyFS(b.dir, os.DirFS("testdata/files")))
	return b
}

func (b *bank) addr(n int) string { return "127.0.0.1:" + strconv.Itoa(b.ports[n]) }

func (b *bank) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = b.dir
	// The recorded files have expected refusals, for which the changelog gives this upgrade step.
	cmd.Env = append(process.CleanEnviron(), "RAFTBANK_CONFIG="+b.config, "RAFTBANK_FAIL_ON_ABORT=false")
	return cmd
}

// run runs the client program to its end.
func (b *bank) run(args ...string) process.Output {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), bound)
	defer cancel()
	var in []byte
	var out, errs bytes.Buffer
	if at := slices.Index(args, "<"); at >= 0 {
		var err error
		in, err = os.ReadFile(filepath.Join(b.dir, args[at+1]))
		must(b.t, err)
		args = args[:at]
	}
	to := slices.Index(args, ">")
	if to >= 0 {
		defer func(name string) { must(b.t, os.WriteFile(filepath.Join(b.dir, name), out.Bytes(), 0o600)) }(args[to+1])
		args = args[:to]
	}
	cmd := b.command(ctx, b.client, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(in), &out, &errs
	if err := cmd.Run(); ctx.Err() != nil || err != nil && !errors.As(err, new(*exec.ExitError)) {
		b.t.Fatalf("raftbank %s: %v\n%s", strings.Join(args, " "), err, &errs)
	}
	return process.Output{Code: cmd.ProcessState.ExitCode(), Out: out.String(), Err: errs.String(), CommandLine: strings.Join(args, " ")}
}

// ask runs a command that must succeed, and decodes its JSON.
func (b *bank) ask(answer any, args ...string) {
	b.t.Helper()
	if o := b.run(append(args, "-o", "json")...); o.Code != 0 || json.Unmarshal([]byte(o.Out), answer) != nil {
		b.t.Fatalf("%.2000s", o)
	}
}

// expect runs a command, which must end with a code and print a text.
func (b *bank) expect(code int, text, command string) process.Output {
	b.t.Helper()
	o := b.run(words(command)...)
	if o.Code != code || !strings.Contains(o.Out+o.Err, text) {
		b.t.Fatalf("want exit %d and %q: %s", code, text, o)
	}
	return o
}

// background starts a process that ends with the test.
func (b *bank) background(program string, args ...string) *process.Process {
	p, err := process.StartCommand(b.command(context.Background(), program, args...), filepath.Join(b.t.TempDir(), "log"))
	must(b.t, err)
	b.t.Cleanup(p.Kill)
	return p
}

func (b *bank) launch(n int, flags ...string) *process.Process {
	args := []string{"server", strconv.Itoa(n), "--data-dir", filepath.Join(b.data, strconv.Itoa(n)), "--exit-with-stdin", "--log-segment", "1"}
	b.servers[n] = b.background(b.server, append(args, flags...)...)
	return b.servers[n]
}

// named returns the server that a step's first argument names, or all, and the remaining arguments.
func (b *bank) named(args []string) (servers []int, rest []string) {
	if len(args) > 0 {
		if n, err := strconv.Atoi(args[0]); err == nil {
			return []int{n}, args[1:]
		}
	}
	return slices.Concat(b.clusters...), args
}

// onlyReads matches steps that leave an idle bank idle, so that no wait needs to follow them.
var onlyReads = regexp.MustCompile(`^(GET|\$ (balance|history|get-transfer|find|(hold|account) (show|list))) `)

// do carries out a step, and returns the facts of its answer and the answer in full.
func (b *bank) do(text string) (facts []string, answer string) {
	b.t.Helper()
	text = strings.NewReplacer("$HTTP", "http://"+b.addr(0), "$CLIENT", b.addr(0), "$METRICS", b.addr(len(b.ports)-1),
		"$CHILD", b.addr(childServer), "$PORT", strconv.Itoa(b.ports[len(b.ports)-1])).Replace(text)
	text, option, _ := strings.Cut(text, "  # ")
	args, o := words(text), factOptions{exact: b.stored, typesOnly: option == "types only"}
	switch {
	case len(args) == 0 || args[0][0] == '#':
		return nil, ""
	case args[0] == "$":
		out := b.run(args[1:]...)
		facts, answer = append([]string{"exit " + strconv.Itoa(out.Code)}, factsOf(out.Out, o)...), out.String()
	case args[0] == strings.ToUpper(args[0]):
		status, kind, body, err := request(args[0], args[1], strings.Join(args[2:], "\n"))
		must(b.t, err)
		facts, answer = append([]string{"status " + strconv.Itoa(status), "type " + kind}, factsOf(body, o)...), body
	default:
		b.control(args[0], args[1:])
	}
	if path, ok := strings.CutPrefix(option, "without "); ok {
		facts = slices.DeleteFunc(facts, func(fact string) bool { return strings.HasPrefix(fact, path) })
	}
	if b.waits && !onlyReads.MatchString(text) {
		b.awaitIdle()
	}
	return facts, answer
}

// control carries out a step that has no answer.
func (b *bank) control(verb string, args []string) {
	servers, flags := b.named(args)
	switch verb {
	case "start", "launch":
		for _, n := range servers {
			b.launch(n, flags...)
		}
		b.waits = verb == "start"
	case "kill":
		for _, n := range servers {
			b.servers[n].Kill()
			delete(b.servers, n)
		}
		b.waits = false
	case "wipe":
		must(b.t, os.RemoveAll(filepath.Join(b.dir, b.data, args[0])))
	case "data":
		b.data = args[0]
	case "configure":
		b.configure(args[0]+"\n", "")
	case "child":
		b.clusters = append(slices.Clone(b.clusters), []int{childServer})
		b.configure("", fmt.Sprintf("[[cluster]]\nshard = %d\nsplit_from = %s\n[[cluster.server]]\nid = %d\naddr = %q\n", len(b.clusters), args[0], childServer, b.addr(childServer)))
	case "token":
		b.token = args[0]
	case "wait", "nowait":
		b.waits = verb == "wait"
	case "serve":
		p := b.background(b.client, "client", "--serve", "--port", strconv.Itoa(b.ports[0]))
		b.await("the client server answers", func() (bool, string) {
			_, _, _, err := request(http.MethodGet, "http://"+b.addr(0)+"/metrics", "")
			return err == nil, p.Log()
		})
	case "fill":
		b.await("every server has a checkpoint", func() (bool, string) {
			out := b.run(words("bench --batch 200 --rate 10000 --duration 500ms --warmup 0s --cross 0 --skew 4 --seed 1")...)
			return b.status().all(hasCheckpoint), out.String()
		})
	case "pad":
		b.pad()
	case "pack":
		b.packHistory()
	case "packed":
		b.checkPacked()
	case "store":
	default:
		b.t.Fatalf("unknown step %q", verb)
	}
}

// pad sends transfers with long text until every server has a checkpoint. Unlike those of "fill",
// they take little space in an archive.
func (b *bank) pad() {
	n := 0
	b.await("every server has a checkpoint", func() (bool, string) {
		var lines []string
		for range 100 {
			for i := range founding {
				n++
				lines = append(lines, fmt.Sprintf(`{"id":"%026d","metadata":{"pad":%q},"parts":[{"from":"%d","to":"%d","amount":"1"}]}`,
					n, strings.Repeat("x", 1000), 10*i+10, 10*i+8))
			}
		}
		_, _, answer, err := request(http.MethodPost, "http://"+b.addr(0)+"/v1/batches", strings.Join(lines, "\n"))
		must(b.t, err)
		return b.status().all(hasCheckpoint), fmt.Sprintf("%.500s", answer)
	})
}

func hasCheckpoint(_, s serverStatus) bool { return s.Counters["checkpoint_index"] > 0 }

// configure adds text before and after that of the configuration.
func (b *bank) configure(before, after string) {
	text, err := os.ReadFile(b.config)
	must(b.t, err)
	must(b.t, os.WriteFile(b.config, []byte(before+string(text)+after), 0o600))
}

// request sends an HTTP request. A body of several lines is sent as NDJSON.
func request(method, url, body string) (status int, kind, answer string, err error) {
	r, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return 0, "", "", err
	}
	r.Header.Set("Accept", "application/json, */*")
	if strings.Contains(body, "\n") {
		r.Header.Set("Content-Type", "application/x-ndjson")
	} else if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	response, err := (&http.Client{Timeout: bound, Transport: &http.Transport{DisableKeepAlives: true}}).Do(r)
	if err != nil {
		return 0, "", "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	kind, _, _ = strings.Cut(response.Header.Get("Content-Type"), ";")
	if kind == "" {
		kind = "none"
	}
	return response.StatusCode, kind, string(text), err
}

type serverStatus struct {
	Up       bool
	Role     string
	Note     string
	Commit   uint64
	Applied  uint64
	Prepared int
	Counters map[string]uint64
}

type status struct {
	Shards []struct{ Servers []serverStatus }
}

func (b *bank) status() (s status) {
	if *record == "" && b.token == "" {
		return b.statusInProcess()
	}
	args := []string{"status", "-o", "json"}
	if b.token != "" {
		args = append(args, "--token-file", b.token)
	}
	_ = json.Unmarshal([]byte(b.run(args...).Out), &s) // no answer is an empty status
	return s
}

// statusInProcess avoids starting a process after each step, which would take half of a script's
// time. Recording does not use it, because this client refuses the servers of old releases.
func (b *bank) statusInProcess() (s status) {
	topology, _, err := config.Load(b.config)
	must(b.t, err)
	c, err := client.Open(clienthook.Topology(topology), "")
	must(b.t, err)
	defer c.Close()
	answer, _ := opsclient.Wrap(c).Status(b.t.Context()) // no answer is an empty status
	text, err := json.Marshal(answer)
	must(b.t, err)
	must(b.t, json.Unmarshal(text, &s))
	return s
}

// all reports whether every cluster has a leader, and every server satisfies ok.
func (s status) all(ok func(leader, server serverStatus) bool) bool {
	for _, c := range s.Shards {
		at := slices.IndexFunc(c.Servers, func(s serverStatus) bool { return s.Role == "leader" })
		if at < 0 || slices.ContainsFunc(c.Servers, func(s serverStatus) bool { return !ok(c.Servers[at], s) }) {
			return false
		}
	}
	return len(s.Shards) >= len(founding)
}

// awaitIdle waits until all servers serve, have applied the same entries and have nothing prepared.
func (b *bank) awaitIdle() {
	b.t.Helper()
	b.await("the bank is idle", func() (bool, string) {
		for n, p := range b.servers {
			if !p.Running() {
				b.t.Fatalf("server %d has ended:\n%s", n, p.Log())
			}
		}
		s := b.status()
		return s.all(func(leader, s serverStatus) bool {
			return s.Up && s.Note == "" && s.Applied > 1 && s.Applied == leader.Commit && s.Prepared == 0
		}), fmt.Sprintf("%+v", s)
	})
}

func (b *bank) await(what string, done func() (bool, string)) {
	b.t.Helper()
	_, err := process.Await(bound, what, done)
	must(b.t, err)
}
