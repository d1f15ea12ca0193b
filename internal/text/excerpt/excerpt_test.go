package excerpt

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMessage(t *testing.T) {
	r := strings.Repeat
	ordinary := `invalid id "a b": run raftbank file-transfer /` + r("dir/", 50) + `may.csv --batch "x" ` + r("and so on ", 30)
	columns := `add it to the command: --columns "` + r("ignore=note,", 15) + `to=A"`
	windows := `run: raftbank file-transfer "C:\` + r(`my dir\`, 30) + `may.csv" --again`
	for _, x := range []struct{ name, text, want string }{
		{"ordinary", ordinary, ordinary},
		{"Windows path", windows, windows},
		{"value of a flag on Windows", columns, columns},
		{"quoted", fmt.Sprintf("invalid id %q: too long", r("a ", 30_000)), `invalid id "` + r("a ", 49) + `a...": too long`},
		{"escaped quotes", fmt.Sprintf("%q is wrong", r(`"`, 500)), `"` + r(`\"`, 49) + `..." is wrong`},
		{"whole characters", fmt.Sprintf("%q", r("é", 500)), `"` + r("é", 49) + `..."`},
		{"word", "no account " + r("x", 60_000) + " here", "no account " + r("x", 99) + "... here"},
		{"token", "cannot open eyJhbGciOiJFZERTQSIsInR5cCI6IkpXVCJ9.eyJpc3Mi.c2ln-_. Try again", "cannot open [token]. Try again"},
		{"many words", r("a ", 30_000), r("a ", 100) + "..." + r("a ", 100)},
	} {
		require.Equal(t, x.want, Message(x.text), x.name)
	}
}
