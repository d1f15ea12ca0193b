//go:build clients

package clients

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftbank/lab/fixtures/process"
	"raftbank/lab/fixtures/wallettest"
)

// example returns a copy of a directory of examples, in which python has the SDK.
func example(t *testing.T, name string) workspace {
	t.Helper()
	files := "../../../examples/" + name + "/[a-zA-Z]*.*"
	return newWorkspace(t, t.TempDir(), files).with(pythonSDK(t)...).with("LC_ALL=C.UTF-8")
}

// runReadme runs the commands that an example's README has between starting and stopping a bank.
// The last one gets further arguments.
func runReadme(t *testing.T, w workspace, arguments string) string {
	t.Helper()
	readme, err := os.ReadFile(filepath.Join(w.dir, "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	unindented := strings.ReplaceAll(string(readme), "\n    ", "\n")
	_, rest, _ := strings.Cut(unindented, "raftbank start --empty &\n")
	commands, _, found := strings.Cut(rest, "\nkill %1")
	if !found {
		t.Fatal("the README does not start and stop a bank")
	}
	return w.run(t, "sh", "-ec", strings.ReplaceAll(commands, ".venv/bin/", "")+" "+arguments)
}

func TestWalletPaysOnceForEachForm(t *testing.T) {
	t.Parallel()
	w := example(t, "wallet")
	b := startEmptyBank(t, builtProgram(t))
	shop := exec.CommandContext(t.Context(), "env", slices.Concat(w.env, []string{"python", "wallet.py", b.url, "0"})...)
	shop.Dir = w.dir
	shop.Env = process.CleanEnviron()
	shop.Stderr = t.Output()
	out, err := shop.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := shop.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = shop.Wait() }) // the context has killed it
	page, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	wallettest.Visit(t, strings.TrimSpace(page))
}

func TestCardIssuerBooksTheSameInAnyOrder(t *testing.T) {
	t.Parallel()
	b := startEmptyBank(t, builtProgram(t))
	w := example(t, "cards")
	newWorkspace(t, w.dir, "testdata/cards/rare.py")
	w.run(t, "python", "rare.py", b.url)
	out := runReadme(t, w, b.url)
	for _, want := range []string{"75.00  accepted for 60.00", " declined, ", " later, ", " obsolete", "accepted for 900.00", "ended at 20.95"} {
		if !strings.Contains(out, want) {
			t.Errorf("the output lacks %q:\n%s", want, out)
		}
	}
}

func TestImporterAgreesWithHledger(t *testing.T) {
	t.Parallel()
	w := example(t, "importer")
	b := startEmptyBank(t, builtProgram(t))
	if out := runReadme(t, w, "--url "+b.url); !strings.Contains(out, "Transactions: 7 booked") {
		t.Errorf("the README's commands printed:\n%s", out)
	}
	t.Log(w.run(t, "pytest", "--quiet"))
}
