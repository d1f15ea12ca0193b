package accountcmd_test

import (
	"strings"
	"testing"

	"raftbank/lab/fixtures/clitest"
)

func TestAccountSetMergesMetadata(t *testing.T) {
	c := clitest.NewBank(t)
	for _, x := range []struct {
		flags string
		code  int
		want  string
	}{
		{"--metadata crm=42,trial=yes", 0, `"metadata":{"crm":"42","trial":"yes"}`},
		{"--merge-metadata tier=gold --remove-metadata trial,absent", 0, `"metadata":{"crm":"42","tier":"gold"}`},
		{"--merge-metadata a=1 --remove-metadata a", 2, "is in both"},
		{"--merge-metadata a=1 --metadata b=2", 2, "cannot be combined"},
		{"--remove-metadata crm --state frozen", 0, `"metadata":{"tier":"gold"}`},
		{"--metadata b=2", 0, `"metadata":{"b":"2"}`},
	} {
		if code, text := clitest.RunLine(t, c, "account set 1 -o json "+x.flags); code != x.code || !strings.Contains(text, x.want) {
			t.Errorf("%s: exit %d, want %d with %s: %s", x.flags, code, x.code, x.want, text)
		}
	}
}
