package shell

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/examples"
	"raftbank/internal/frontend/cli/exit"
)

func TestParseShellLine(t *testing.T) {
	for _, c := range []struct {
		line string
		want string // argv, joined; "" means no command
	}{
		{"", ""},
		{"   ", ""},
		{"# a comment", ""},
		{"// another", ""},
		{"Transfer 1 2 3", "transfer 1 2 3"},
		{"tRaNsFeR\t1  2 3", "transfer 1 2 3"},
		{"transfer 1 2 3 # why not", "transfer 1 2 3"},
		{"transfer 1 2 -4", "transfer 1 2 -4"},
		{"Books group '*:wallet' --month 2026-11", "books group *:wallet --month 2026-11"},
		{"(1,2,3)", "transfer 1 2 3"},
		{"  ( 1 , 2 , 3 )  // comment", "transfer 1 2 3"},
		{"Transfer(1,2,3)", "transfer 1 2 3"},
		{"Transfer (1,2,3)", "transfer 1 2 3"},
		{"(1,2,3) # it's one", "transfer 1 2 3"},
		{"(1, 2, 3) -o json // as data", "transfer 1 2 3 -o json"},
		{"Transfer(1,2,3) --id X", "transfer 1 2 3 --id X"},
		{"(1,2)", "transfer 1 2"},
		{"()", "transfer"},
		{"transfer 1 2 3 -o json", "transfer 1 2 3 -o json"},
		{"FileTransfer 'my file.txt' --batch x", "file-transfer|my file.txt|--batch|x"},
		{`filetransfer "a#b"`, "file-transfer a#b"},
		{"PrintBalance 7", "balance 7"},
		{"PrintBalance(7)", "balance 7"},
		{"balance 7", "balance 7"},
		{"PrintDatastore", "datastore"},
		{"printdatastore 3", "datastore --server 3"},
		{"PrintDatastore 3 --limit 5", "datastore --server 3 --limit 5"},
		{"PrintDatastore --all", "datastore --all"},
		{"History 7", "history 7"},
		{"history 7 20", "history 7 --limit 20"},
		{"History(7, 20)", "history 7 --limit 20"},
		{"History 7 --stale", "history 7 --stale"},
		{"GetTransfer X", "get-transfer X"},
		{"Replace 3", "replace 3"},
		{"Leaders", "status"},
		{"Status", "status"},
		{"leader", "status"}, // an alias
		{"explain X", "get-transfer X"},
		{"check", "check conservation"},
		{"Check Conservation -o json", "check conservation -o json"},
		{"Check --quiet", "check conservation --quiet"},
		{"InDoubt", "in-doubt"},
		{"performance reset", "performance reset"},
	} {
		line, err := Parse(c.line)
		if err != nil {
			t.Errorf("cannot parse %q: %v", c.line, err)
			continue
		}
		var got []string
		if line.Name != "" {
			got = line.Argv("plain")
			at := slices.Index(got, "-o") // the session's format comes before the line's own words
			got = slices.Delete(got, at, at+2)
		}
		want := strings.Fields(c.want)
		if strings.Contains(c.want, "|") {
			want = strings.Split(c.want, "|")
		}
		if len(got)+len(want) > 0 && !reflect.DeepEqual(got, want) {
			t.Errorf("%q: %q, want %q", c.line, got, want)
		}
	}
}

func TestParseRefusesInvalidShellLines(t *testing.T) {
	for _, c := range []struct{ line, message, hint string }{
		{"Trasnfer 1 2 3", `unknown command "Trasnfer"`, "did you mean Transfer?"},
		{"printbal 1", `unknown command "printbal"`, "did you mean PrintBalance?"},
		{"leade", `unknown command "leade"`, "did you mean Leaders?"},
		{"kil 3", `unknown command "kil"`, "did you mean Kill?"},
		{"1 2 3", `unknown command "1"`, "(X,Y,AMT)"},
		{"abracadabra", `unknown command "abracadabra"`, "all commands: help"},
		{"FileTransfer 'x", "unterminated quote", "close it"},
	} {
		_, err := Parse(c.line)
		var e *exit.Error
		require.ErrorAs(t, err, &e, "%q", c.line)
		require.Equal(t, exit.Usage, e.Code, "%q", c.line)
		require.Contains(t, e.Err.Message, c.message, "%q", c.line)
		require.Contains(t, e.Err.Hint, c.hint, "%q", c.line)
	}
}

func FuzzParseShellLine(f *testing.F) {
	for _, s := range []string{"Transfer 1 2 3", "(1,2,3)", "x'y", "Kill(3)", "# no", "Partition 1,2|3", "(", ")", "Transfer('1,2'"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		line, err := Parse(s)
		if err != nil || line.Name == "" {
			return
		}
		if want := findCommand(line.Name).oneShot; want != "" && line.Argv("plain")[0] != want {
			t.Fatalf("%q: the arguments do not begin with the line's one-shot command", s)
		}
	})
}

func TestShellHelp(t *testing.T) {
	for _, faults := range []bool{false, true} {
		out := Help(faults)
		if strings.Contains(out, "Kill N") != faults {
			t.Errorf("faults %v; want Kill in the help exactly when faults are enabled:\n%s", faults, out)
		}
	}
}

func TestShellCompletion(t *testing.T) {
	s := &Shell{}

	// A prefix completes to the commands that it begins.
	_, got, _ := s.complete("pri", 3)
	require.Len(t, got, 2)
	require.Equal(t, "printBalance ", got[0])
	_, got, _ = s.complete("printb", 6)
	require.Equal(t, []string{"PrintBalance "}, got)

	// Kill exists only in the demo.
	_, got, _ = s.complete("kil", 3)
	require.Empty(t, got)

	// The argument of FileTransfer completes to a file name.
	head, got, _ := s.complete("FileTransfer shell_te", 21)
	require.Equal(t, "FileTransfer ", head)
	require.Equal(t, []string{"shell_test.go"}, got)
}

// Every line of every lesson is valid shell syntax.
func TestLessonsParse(t *testing.T) {
	dir, err := examples.Files.ReadDir("lessons")
	if err != nil || len(dir) != 7 {
		t.Fatalf("%d lessons: %v; want 7 lessons", len(dir), err)
	}
	for _, entry := range dir {
		b, err := examples.Files.ReadFile("lessons/" + entry.Name())
		if err != nil {
			t.Fatal(err)
		}
		for i, line := range strings.Split(string(b), "\n") {
			if _, err := Parse(line); err != nil {
				t.Errorf("%s:%d: %v", entry.Name(), i+1, err)
			}
		}
	}
}
