package main

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/process"
)

// allRightsBut lists, for a right that an example requires, the most that a token can have without
// it. Every right includes read, so its counterpart is to send no token.
// The right transfer allows some refunds, so the counterpart of refund lacks it too.
var allRightsBut = map[string]string{"read": "", "refund": "operate", "transfer": "operate", "accounts": "transfer,operate"}

// guidePages are the pages whose examples share one bank, in reading order. Paths are relative to docs.
var guidePages = []string{
	"guide/payments.md",
	"guide/retries.md",
	"guide/accounts.md",
	"guide/holds.md",
	"guide/refunds.md",
	"guide/conditions.md",
	"guide/clients.md",
	"guide/go.md",
	"guide/search.md",
	"guide/statements.md",
	"guide/events.md",
	"guide/webhooks.md",
	"guide/exports.md",
	"guide/erase-text.md",
	"guide/console.md",
	"../examples/cards/README.md",
	"../examples/cards/out-of-order.md",
	"../examples/cards/limits.md",
}

// TestGuide runs every example of guidePages, in order, and compares the responses with the pages.
// It does so against the open bank that the first page starts, and against a protected bank of three
// clusters, served as in docs/reference/http.md, where each example must fail without its stated right
// and succeed with only that.
func TestGuide(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	if err := exec.Command("curl", "--json", "{}", "--version").Run(); err != nil {
		t.Skip("needs curl 7.82 or later: ", err)
	}
	t.Parallel()
	var examples []pageExample
	for _, page := range guidePages {
		examples = append(examples, readExamples(t, page)...)
	}
	start, address, steps := examples[0], examples[1], examples[2:]

	t.Run("open", func(t *testing.T) {
		t.Parallel()
		r := newGuideReader(t)
		r.keepOneCluster()
		url := fmt.Sprint("http://127.0.0.1:", r.bank.Ports[0])
		r.serve(start.code, r.bank.Ports[0], regexp.QuoteMeta(url))
		r.variables = strings.Replace(address.code, ":9000", fmt.Sprint(":", r.bank.Ports[0]), 1)
		for _, e := range steps {
			if strings.Contains(e.code, "shop.token") { // for a protected bank
				continue
			}
			for _, request := range e.requests() {
				r.wantShown(request, "")
			}
		}
	})

	t.Run("protected", func(t *testing.T) {
		t.Parallel()
		r := newGuideReader(t)
		r.startProtected()
		tokens := map[string]string{}
		for _, rights := range []string{"read", "refund", "transfer", "accounts", "operate", "transfer,operate"} {
			name := "only-" + strings.ReplaceAll(rights, ",", "-")
			tokens[rights] = r.shell("raftbank token create " + name + " --rights " + rights + " --key-file bank.key")
		}
		for _, e := range steps {
			if strings.Contains(e.code, "raftbank token create") {
				r.shell(e.code)
				continue
			}
			lesser, ok := allRightsBut[e.right]
			if !ok {
				t.Fatalf("%s: the text does not say which right this example requires", e.place)
			}
			for _, request := range e.requests() {
				if strings.Contains(request.code, "shop.token") { // it brings its own options
					r.wantShown(request, "")
					continue
				}
				r.wantDenied(request, tokens[lesser])
				r.wantShown(request, tokens[e.right])
			}
		}
	})
}

// guideReader is a user's directory and shell, with the default bank configured on free ports.
type guideReader struct {
	t         *testing.T
	bank      *process.Bank
	bin       string // has raftbank, and the page's Go program once it is built
	variables string // shell assignments that the page has asked for
	pin       string // the certificate pin, if the bank is protected
}

func newGuideReader(t *testing.T) *guideReader {
	r := &guideReader{t: t, bin: t.TempDir()}
	self, err := os.Executable()
	r.check(err)
	r.check(os.Symlink(self, filepath.Join(r.bin, "raftbank")))
	r.bank, err = process.NewBank(self, t.TempDir(), nil)
	r.check(err)
	t.Cleanup(func() { _ = r.bank.Close() })
	return r
}

// keepOneCluster cuts the configuration down to the empty bank that the guide starts.
func (r *guideReader) keepOneCluster() {
	r.t.Helper()
	one := shard.DefaultTopology()
	one.Clusters = r.bank.Topology.Clusters[:1]
	one.MakeEmpty()
	r.check(os.WriteFile(r.bank.Config, []byte(config.Format(one)), 0o600))
}

func (r *guideReader) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// command prepares a script. Its last command replaces the shell if exec precedes it.
func (r *guideReader) command(ctx context.Context, script string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "sh", "-ec", r.variables+script)
	cmd.Dir = r.bank.Dir
	cmd.Env = append(process.CleanEnviron(), asProgram+"=1", "RAFTBANK_CONFIG="+r.bank.Config, "CURL_HOME="+r.bin,
		"PATH="+r.bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	return cmd
}

// shell runs a script that must succeed, and returns its output.
func (r *guideReader) shell(script string) string {
	r.t.Helper()
	var stderr bytes.Buffer
	cmd := r.command(r.t.Context(), script)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		r.t.Fatalf("%s: %v\n%s", script, err, &stderr)
	}
	return strings.TrimSpace(string(out))
}

// serve runs a script whose last line serves a port until the test ends. It waits until the script
// prints something that matches ready, and returns that.
func (r *guideReader) serve(script string, port int, ready string) (match string) {
	r.t.Helper()
	last := strings.LastIndex(strings.TrimSpace(script), "\n") + 1
	cmd := r.command(context.Background(), script[:last]+"exec "+script[last:])
	cmd.Env = append(cmd.Env, fmt.Sprint("RAFTBANK_PORT=", port))
	p, err := process.StartCommand(cmd, filepath.Join(r.bin, fmt.Sprint(port, ".log")))
	r.check(err)
	r.t.Cleanup(func() { p.Stop(syscall.SIGTERM) })
	_, err = process.Await(4*wait, script, func() (bool, string) {
		match = regexp.MustCompile(ready).FindString(p.Log())
		return match != "" || !p.Running(), p.Log()
	})
	if err != nil || match == "" {
		r.t.Fatalf("%s: %v\n%s", script, err, p.Log())
	}
	return match
}

// startProtected starts a protected bank, and in front of it the client server of docs/reference/http.md.
func (r *guideReader) startProtected() {
	r.t.Helper()
	examples := readExamples(r.t, "reference/http.md")
	if len(examples) != 1 {
		r.t.Fatalf("docs/reference/http.md has %d examples, but only one is run", len(examples))
	}
	r.shell("raftbank init --data-dir " + r.bank.DataDir(1))
	r.serve("raftbank start --data-dir .", r.bank.Ports[0], "https://")
	r.pin = r.serve(strings.Replace(examples[0].code, "0.0.0.0", "127.0.0.1", 1), r.bank.Ports[1], `sha256//\S{43}=`)
	r.variables = fmt.Sprintf("BANK=https://127.0.0.1:%d\nPIN=%s\n", r.bank.Ports[1], r.pin)
}

// send runs one request, with a token unless that is empty. A Go program's status is 200 if it
// succeeds, and otherwise its error output. A stream is ended, with status 200, as soon as it has
// shown the page's output.
func (r *guideReader) send(e pageExample, token string) (status, output string) {
	r.t.Helper()
	options := "silent\nshow-error\nnoproxy = *\nwrite-out = \"%{stderr}%{http_code}\"\n"
	if r.pin != "" && !strings.Contains(e.code, "--pinnedpubkey") {
		options += fmt.Sprintf("insecure\npinnedpubkey = %q\n", r.pin)
	}
	if token != "" {
		options += fmt.Sprintf("header = \"Authorization: Bearer %s\"\n", token)
	}
	r.check(os.WriteFile(filepath.Join(r.bin, ".curlrc"), []byte(options), 0o600))
	script := "exec " + e.code
	if e.language == "go" {
		script = fmt.Sprintf("RAFTBANK_TOKEN=%s %s && printf 200 >&2", token, r.build(e.code))
	}
	ctx, cancel := context.WithTimeout(r.t.Context(), 2*wait)
	defer cancel()
	var stderr bytes.Buffer
	cmd := r.command(ctx, script)
	cmd.Stderr, cmd.WaitDelay = &stderr, time.Second
	stdout, err := cmd.StdoutPipe()
	r.check(err)
	r.check(cmd.Start())
	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		output += lines.Text() + "\n"
		if strings.HasPrefix(e.code, "curl -N") && e.shownBy(output) {
			cancel()
			_ = cmd.Wait()
			return "200", output
		}
	}
	_ = cmd.Wait() // the status tells how it ended
	return stderr.String(), output
}

// build compiles the page's Go program for this bank's ports, once, and returns its path.
func (r *guideReader) build(code string) string {
	r.t.Helper()
	program := filepath.Join(r.bin, "example")
	if _, err := os.Stat(program); err == nil {
		return program
	}
	for _, s := range r.bank.Topology.Servers() {
		code = strings.Replace(code, fmt.Sprint("127.0.0.1:", 9000+int(s.ID)), s.Addr, 1)
	}
	r.check(os.WriteFile(program+".go", []byte(code), 0o600))
	if out, err := exec.CommandContext(r.t.Context(), "go", "build", "-ldflags=-s -w", "-o", program, program+".go").CombinedOutput(); err != nil {
		r.t.Fatalf("the Go example: %v\n%s", err, out)
	}
	return program
}

// wantShown runs a request and compares the response with the page. As the page advises, it retries
// while the outcome is unknown. It also repeats a read of events, which can lag behind a transfer.
func (r *guideReader) wantShown(e pageExample, token string) {
	r.t.Helper()
	var status, output string
	request := e.place + ":\n" + e.code
	_, err := process.Await(wait, request, func() (bool, string) {
		status, output = r.send(e, token)
		shown := status == e.wantStatus() && (e.want == "" || e.shownBy(output))
		again := strings.Contains(output, `"retry":"same_id"`) || status == "200" && strings.Contains(e.code, "/v1/events")
		difference := fmt.Sprintf("got %s %s\nwant %s %s", status, output, e.wantStatus(), e.want)
		if !again {
			require.True(r.t, shown, "%s\n%s", request, difference)
		}
		return shown, difference
	})
	require.NoError(r.t, err)
	if m := regexp.MustCompile(`"next":"(.*?)"`).FindStringSubmatch(output); m != nil && !strings.Contains(e.code, "$NEXT") {
		r.variables += "NEXT=" + m[1] + "\n"
	}
}

// wantDenied runs a request with a token that lacks its right, or with none.
func (r *guideReader) wantDenied(e pageExample, token string) {
	r.t.Helper()
	status, output := r.send(e, token)
	denied := status == "403" && strings.Contains(output, "requires the right "+e.right)
	switch {
	case e.language == "go":
		denied = output == "" && strings.Contains(status, "raftbank token create")
	case token == "":
		denied = status == "401"
	}
	if !denied {
		r.t.Fatalf("%s: not denied without the right %s:\n%s\ngot %s %s", e.place, e.right, e.code, status, output)
	}
}
