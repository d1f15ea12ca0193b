//go:build clients

package clients

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
)

var (
	toolsDir    = flag.String("tools", "", "install the tools in this directory and keep them")
	seed        = flag.Int("seed", 1, "of schemathesis")
	maxExamples = flag.Int("examples", 20, "how many requests schemathesis generates per operation and phase")
)

const document = "../../../docs/openapi.json"

// workspace is a directory in which commands run.
type workspace struct {
	dir     string
	env     []string
	timeout time.Duration // of each command; bound by default
}

// try runs a command line, whose first word is looked up in the workspace's own PATH.
func (w workspace) try(ctx context.Context, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(w.timeout, bound))
	defer cancel()
	cmd := exec.CommandContext(ctx, "env", slices.Concat(w.env, args)...)
	cmd.Dir, cmd.Env = w.dir, process.CleanEnviron()
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return string(out), err
}

func (w workspace) run(t *testing.T, args ...string) string {
	t.Helper()
	start := time.Now()
	out, err := w.try(t.Context(), args...)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%5.1f s  %s", time.Since(start).Seconds(), strings.Join(args, " "))
	return out
}

func (w workspace) with(env ...string) workspace {
	w.env = slices.Concat(w.env, env)
	return w
}

// newWorkspace creates a directory with copies of the files that match the patterns.
func newWorkspace(t *testing.T, dir string, patterns ...string) workspace {
	t.Helper()
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, pattern := range patterns {
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err == nil {
				err = os.WriteFile(filepath.Join(dir, filepath.Base(file)), text, 0o644)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	return workspace{dir: dir}
}

func TestClients(t *testing.T) {
	const examples = "../../../examples/clients/"
	python := newWorkspace(t, filepath.Join(tools, "python"), document, examples+"python/*.py", examples+"python/*.t*", "testdata/*.py", "testdata/*.t[ox]*").
		with(toolsEnv("venv")...)
	node := newWorkspace(t, filepath.Join(tools, "typescript"), document, examples+"typescript/*.[jt]s*", "testdata/*.ts")
	installPython := sync.OnceValue(func() error {
		_, err := python.try(t.Context(), "python3", "-m", "venv", "../venv")
		if err == nil {
			_, err = python.try(t.Context(), "pip", "install", "--quiet", "--no-compile", "-r", "requirements.txt", "-r", "tools.txt")
		}
		return err
	})
	var installing sync.WaitGroup
	installing.Go(func() { _ = installPython() }) // the subtests report its error
	t.Cleanup(installing.Wait)
	program := builtProgram(t)

	t.Run("schemathesis", func(t *testing.T) {
		t.Parallel()
		if err := installPython(); err != nil {
			t.Fatal(err)
		}
		fuzz(t, python, startBank(t, program))
	})
	t.Run("generated", func(t *testing.T) {
		t.Parallel()
		b := startBank(t, program)
		t.Run("typescript", func(t *testing.T) {
			node.run(t, "npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund")
			node.run(t, "node_modules/.bin/openapi-typescript", "openapi.json", "-o", "raftbank.d.ts")
			node.run(t, "node_modules/.bin/tsc")
			node.run(t, "node_modules/.bin/eslint", "--max-warnings", "0", ".")
			drive(t, node, b, "node", "dist/drive.js")
			payOnce(t, node, b, "node", "dist/pay.js")
		})
		t.Run("python", func(t *testing.T) {
			if err := installPython(); err != nil {
				t.Fatal(err)
			}
			python.run(t, "openapi-python-client", "generate", "--path", "openapi.json", "--meta", "none", "--output-path", "raftbank_client",
				"--overwrite", "--fail-on-warning")
			python.run(t, "ruff", "check", "pay.py", "drive.py", "hooks.py")
			python.run(t, "ruff", "format", "--diff", "pay.py", "drive.py", "hooks.py")
			python.run(t, "mypy", "--strict", "pay.py", "drive.py")
			drive(t, python, b, "python", "drive.py")
			payOnce(t, python, b, "python", "pay.py")
		})
	})
}

// drive runs a driver, which must call every operation successfully.
func drive(t *testing.T, w workspace, b bank, command ...string) {
	t.Helper()
	base, missing := recordingProxy(t, b)
	w.with("RAFTBANK_TOKEN="+b.token).run(t, append(command, base)...)
	if ids := missing(); len(ids) > 0 {
		t.Errorf("the driver in testdata does not call these operations: %v", ids)
	}
}

// payOnce runs an example, which must retry with one id, and must stop at a final error.
func payOnce(t *testing.T, w workspace, b bank, command ...string) {
	t.Helper()
	available := func() (account struct {
		Available int `json:"available,string"`
	}) {
		if err := json.Unmarshal([]byte(b.must(t, "GET", "/v1/accounts/1", "")), &account); err != nil {
			t.Fatal(err)
		}
		return account
	}
	want := available().Available - 1
	base, paths := unreliableProxy(t, b)
	out := w.with("RAFTBANK_TOKEN="+b.token).run(t, append(command, base)...)
	if sent := paths(); len(sent) < 5 || len(slices.Compact(sent)) != 1 {
		t.Errorf("the example must retry each failure with the same id, but sent %v", paths())
	}
	if got := available().Available; got != want || !strings.Contains(out, fmt.Sprintln("available", want)) {
		t.Errorf("account 1 has %d, want %d; the example printed:\n%s", got, want, out)
	}
	out, err := w.with("RAFTBANK_TOKEN=wrong").try(t.Context(), append(command, b.url)...)
	if err == nil || !strings.Contains(out, "unauthorized (applied: unknown, retry: no)") {
		t.Errorf("with a wrong token the example must stop with the error, but printed:\n%s", out)
	}
}

// fuzz runs schemathesis, after creating what the document's examples refer to.
func fuzz(t *testing.T, w workspace, b bank) {
	for _, name := range []string{"user-42:eur", "shop:eur", "hotel:eur"} {
		b.must(t, "PUT", "/v1/accounts/"+name, `{"currency":"EUR"}`)
		b.must(t, "PUT", "/v1/transfers/deposit-"+name, `{"parts":[{"from":"@world","to":"`+name+`","amount":"1000000000"}]}`)
	}
	b.must(t, "PUT", "/v1/holds/booking-12",
		`{"from":"user-42:eur","to":"hotel:eur","amount":"8000","expires_at":"`+time.Now().Add(time.Hour).Format(time.RFC3339)+`"}`)
	b.must(t, "PUT", "/v1/transfers/order-4711:1", `{"parts":[{"from":"user-42:eur","to":"shop:eur","amount":"1250"}],"reference":"Order 4711"}`)
	b.must(t, "PUT", "/v1/books/time-zone", `{"time_zone":"UTC"}`) // closing the books needs it
	for range 7 {
		b.must(t, "POST", "/v1/audits", "")
	}
	var doc any
	if err := json.Unmarshal([]byte(b.must(t, "GET", "/v1/openapi.json", "")), &doc); err != nil {
		t.Fatal(err)
	}
	tighten(doc)
	text, err := json.Marshal(doc)
	if err == nil {
		err = os.WriteFile(filepath.Join(w.dir, "strict.json"), text, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Log(w.with("RAFTBANK_TOKEN="+b.token).run(t, "schemathesis", "--no-color", "run", "strict.json", "--url", b.url,
		"--seed", fmt.Sprint(*seed), "--max-examples", fmt.Sprint(*maxExamples)))
}

// tighten removes the room that the document leaves for later versions, so that a field or a value
// that this version returns but does not list is a mismatch.
func tighten(v any) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			tighten(item)
		}
	case map[string]any:
		if v["additionalProperties"] == true {
			v["additionalProperties"] = false
		}
		if values, ok := v["x-extensible-enum"]; ok {
			v["enum"] = values
		}
		for _, item := range v {
			tighten(item)
		}
	}
}
