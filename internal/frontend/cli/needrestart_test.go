package cli

import (
	"os"
	"regexp"
	"testing"
)

// TestNeedrestartSkipsEveryUnit: installing the package must not restart any of its services.
func TestNeedrestartSkipsEveryUnit(t *testing.T) {
	conf, err := os.ReadFile("../../../packaging/deb/needrestart.conf")
	if err != nil {
		t.Fatal(err)
	}
	rule := regexp.MustCompile(`\{qr\((.*)\)\} = 0;`).FindSubmatch(conf)
	units, err := os.ReadDir("deploy/systemd")
	if rule == nil || err != nil || len(units) == 0 {
		t.Fatalf("rule %q, units %v: %v; want a rule and at least one unit", rule, units, err)
	}
	for _, unit := range units {
		if !regexp.MustCompile(string(rule[1])).MatchString(unit.Name()) {
			t.Errorf("needrestart would restart %s", unit.Name())
		}
	}
}
