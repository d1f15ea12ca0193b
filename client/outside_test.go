package client_test

import (
	"bytes"
	"context"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/frontend/tempbank"
	"raftbank/lab/fixtures/skip"
)

// servers has the addresses of the bank that the examples use. TestMain sets it.
var servers string

func TestMain(m *testing.M) {
	// The examples use numbered accounts and have no testing.T, so they cannot use raftbanktest.
	bank, err := tempbank.Start(context.Background(), tempbank.Options{Clusters: 2})
	if err != nil {
		log.Fatal(err)
	}
	servers = bank.Servers()
	code := m.Run()
	if err := bank.Close(); err != nil {
		log.Fatal(err)
	}
	os.Exit(code)
}

// TestExamplesCompileOutside compiles the examples in a separate module, which cannot import
// internal packages.
func TestExamplesCompileOutside(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("runs go vet")
	}
	here, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	examples, err := os.ReadFile("example_test.go")
	if err != nil {
		t.Fatal(err)
	}
	module, err := os.ReadFile("../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	sums, err := os.ReadFile("../go.sum")
	if err != nil {
		t.Fatal(err)
	}
	// The originals of the replaced modules have not been downloaded.
	module = bytes.ReplaceAll(module, []byte("=> ./"), []byte("=> "+here+"/"))
	dir := t.TempDir()
	for name, content := range map[string]string{
		"example_test.go": string(examples),
		"servers_test.go": "package client_test\n\nvar servers = \"127.0.0.1:9001\"\n",
		"go.mod": strings.Replace(string(module), "module raftbank", "module example.com/shop", 1) +
			"\nrequire raftbank v0.0.0\n\nreplace raftbank => " + here + "\n",
		"go.sum": string(sums),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	vet := exec.Command("go", "vet", "-mod=mod", "./...")
	vet.Dir, vet.Env = dir, append(os.Environ(), "GOPROXY=off", "GOWORK=off", "GOFLAGS="+os.Getenv("GOFLAGS")+" -buildvcs=false")
	if out, err := vet.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
