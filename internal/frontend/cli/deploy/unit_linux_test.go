package deploy

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// TestUnitForbidsFoundingAfterTheFirstStart runs the unit's commands around a script that simulates
// what happens to the data directory between two starts.
func TestUnitForbidsFoundingAfterTheFirstStart(t *testing.T) {
	unit, err := units.ReadFile("systemd/raftbank@.service")
	if err != nil {
		t.Fatal(err)
	}
	text := strings.NewReplacer("\\\n", " ", "/etc/raftbank/", "", "/var/lib/raftbank/%i/", "", "%i", "1").Replace(string(unit))
	value := func(key string) string {
		return regexp.MustCompile(`(?m)^` + key + `=[-+]*(.*founding-1.env.*)$`).FindStringSubmatch(text)[1]
	}
	start := strings.Join([]string{
		value("ExecStartPre"),
		`echo "[$(cat ` + value("EnvironmentFile") + ` 2>/dev/null)]"; touch IDENTITY`,
		value("ExecStartPost"),
	}, "\n")
	const forbidden = "[RAFTBANK_ALLOW_FOUNDING=false]\n"
	for between, want := range map[string]string{"true": "[]\n", "touch MEMBERS": forbidden, "rm IDENTITY": forbidden} {
		cmd := exec.Command("sh", "-ec", strings.Join([]string{start, between, start, start}, "\n"))
		cmd.Dir = t.TempDir()
		cmd.Stderr = os.Stderr
		if got, err := cmd.Output(); err != nil || string(got) != "[]\n"+want+want {
			t.Errorf("with %q after the first start: %v\n%s\nwant %q", between, err, got, "[]\n"+want+want)
		}
	}
}
