//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/process"
)

// runBound is how long one command may take.
const runBound = time.Minute

// binary is the raftbank program under test, built once by TestMain.
var binary string

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "raftbank-e2e-")
	var flags []string
	if err == nil && os.Getenv("E2E_RACE") != "" {
		flags = []string{"-race"}
		err = os.Setenv("CGO_ENABLED", "1") // make and CI disable it
	}
	if err == nil {
		binary, err = process.Build(dir, "raftbank", flags...)
	}
	code := 1
	if err == nil {
		code = m.Run()
	}
	fmt.Fprintln(os.Stderr, "e2e:", err, os.RemoveAll(dir))
	os.Exit(code)
}

// bank is one bank of real processes: three clusters of three servers.
type bank struct {
	*process.Bank
	t testing.TB
}

// newBank starts all nine servers and waits until they serve. They end with the test.
func newBank(t testing.TB) *bank {
	t.Helper()
	files, err := process.NewBank(binary, t.TempDir(), nil)
	b := &bank{files, t}
	b.must(err)
	t.Cleanup(func() { b.must(b.Close()) })
	b.must(b.Start(b.All()...))
	b.serving(b.All()...)
	return b
}

func (b *bank) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *bank) serving(servers ...int) {
	b.t.Helper()
	_, err := b.Serving(servers...)
	b.must(err)
}

// command runs the program to its end.
func command(t testing.TB, in string, args ...string) process.Output {
	t.Helper()
	o, err := process.Command(binary, in, runBound, args...)
	if err != nil {
		t.Error(err)
	}
	return o
}

// want runs a command line on the bank. It must end with a code, and print all of the texts.
func (b *bank) want(code int, line string, texts ...string) process.Output {
	b.t.Helper()
	o := command(b.t, "", append(strings.Fields(line), "--config", b.Config)...)
	want(b.t, o, code, texts...)
	return o
}

func want(t testing.TB, o process.Output, code int, texts ...string) {
	t.Helper()
	for _, text := range append(texts, "") {
		if o.Code != code || !strings.Contains(o.Out+o.Err, text) {
			t.Fatalf("want exit %d and %q\n%s", code, text, o)
		}
	}
}

// decode reads the one JSON value that a command printed.
func decode[T any](t testing.TB, o process.Output) (v T) {
	t.Helper()
	if err := json.Unmarshal([]byte(o.Out), &v); err != nil {
		t.Fatalf("not JSON: %v\n%s", err, o)
	}
	return v
}

// conserved checks the total and the hashes, when nothing is prepared any more.
func (b *bank) conserved() {
	b.t.Helper()
	_, err := b.Settled()
	b.must(err)
	if v := decode[opsapi.Check](b.t, b.want(0, "check conservation -o json")); v.OK == nil || !*v.OK || v.Total != "30000" {
		b.t.Fatalf("%+v", v)
	}
}

// write puts a file beside the bank's data.
func (b *bank) write(name, text string) string {
	b.t.Helper()
	path := filepath.Join(b.Dir, name)
	b.must(os.WriteFile(path, []byte(text), 0o600))
	return path
}
