//go:build clients

package clients

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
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
