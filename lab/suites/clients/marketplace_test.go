//go:build clients

package clients

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"raftbank/lab/fixtures/process"
)

// TestMarketplace runs examples/marketplace as its README says, but with a protected bank and free
// ports. The example checks its own results.
func TestMarketplace(t *testing.T) {
	t.Parallel()
	w := example(t, "marketplace")
	program := builtProgram(t)
	b := startBank(t, program)
	endpoints, err := os.ReadFile("../../../examples/marketplace/webhooks.toml")
	if err != nil {
		t.Fatal(err)
	}
	port := fmt.Sprint(b.Ports[1])
	for name, text := range map[string]string{
		"webhooks.toml":  strings.Replace(string(endpoints), "8090", port, 1),
		"webhook.secret": "whsec_" + strings.Repeat("QUFB", 10) + "\n",
	} {
		if err := os.WriteFile(filepath.Join(w.dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	sender, err := process.Start(program, filepath.Join(b.Dir, "webhook.log"), []string{"RAFTBANK_TOKEN=" + b.token},
		"webhook", filepath.Join(w.dir, "webhooks.toml"), "--config", b.Config, "--data-dir", filepath.Join(b.Dir, "positions"))
	if err != nil {
		t.Fatal(err)
	}
	defer sender.Kill()
	defer func() { t.Log(sender.Log()) }()
	t.Log(w.with("RAFTBANK_TOKEN="+b.token).run(t, "python", "day.py", b.url, "--port", port))
}

// TestSettlement runs the example's own test of settle.py.
func TestSettlement(t *testing.T) {
	t.Parallel()
	program := builtProgram(t)
	b, err := process.NewBank(program, t.TempDir(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = b.Close() }()
	// raftbank start also runs the servers that the test's split adds.
	p, err := process.Start(program, filepath.Join(t.TempDir(), "log"), nil, "start", "--data-dir", b.Dir, "--port", fmt.Sprint(b.Ports[0]))
	if err != nil {
		t.Fatal(err)
	}
	defer p.Stop(syscall.SIGTERM)
	if _, err := process.Await(bound, "the bank is ready", func() (bool, string) { return strings.Contains(p.Log(), "is ready at"), p.Log() }); err != nil {
		t.Fatal(err)
	}
	url := fmt.Sprint("http://127.0.0.1:", b.Ports[0])
	grow := fmt.Sprintf("'%s' grow C1 --yes --data-dir '%s' --hosts 127.0.0.1:%d", program, b.Dir, b.Ports[1])
	w := example(t, "marketplace").with("BANK_URL="+url, "GROW_COMMAND="+grow)
	t.Log(w.run(t, "python", "-m", "unittest", "test_settle"))
	w.run(t, "python", "settle.py", url)
}
