package accountcmd_test

import (
	"strings"
	"testing"

	"raftbank/internal/frontend/cli/exit"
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
		{"--metadata b=2 --clear-metadata", 0, `"metadata":{"b":"2"}`},
	} {
		if code, text := clitest.RunLine(t, c, "account set 1 -o json "+x.flags); code != x.code || !strings.Contains(text, x.want) {
			t.Errorf("%s: exit %d, want %d with %s: %s", x.flags, code, x.code, x.want, text)
		}
	}
}

func TestMetadataFlagDropsNoKeyUnasked(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.BooksBank(t)}
	b.Want(exit.OK, "account open ann:eur --currency EUR --metadata crm=42,tier=basic")

	// A command that would drop a key changes nothing, not even the state.
	b.Want(exit.Usage, "account set ann:eur --metadata tier=gold --state frozen", `"crm"`, "--merge-metadata", "--clear-metadata")
	b.Want(exit.OK, "account show ann:eur -o json", `"metadata":{"crm":"42","tier":"basic"}`, `"state":"open"`)

	// One that names every key needs no other flag.
	b.Want(exit.OK, "account set ann:eur --metadata crm=43,tier=silver -o json", `"metadata":{"crm":"43","tier":"silver"}`)

	// Both pieces of advice work.
	b.Want(exit.OK, "account set ann:eur --merge-metadata tier=gold -o json", `"metadata":{"crm":"43","tier":"gold"}`)
	b.Want(exit.OK, "account set ann:eur --metadata tier=gold --clear-metadata -o json", `"metadata":{"tier":"gold"}`)
}
