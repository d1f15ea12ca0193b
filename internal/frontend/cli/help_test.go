package cli

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/shell"
	"raftbank/internal/text/wrap"
)

// runWithoutBank runs a command line that opens no client. Tests in this package cannot use clitest,
// which imports it.
func runWithoutBank(args ...string) (code int, out, errs string) {
	var stdout, stderr strings.Builder
	a := app.New(strings.NewReader(""), &stdout, &stderr)
	a.Getenv = func(string) string { return "" }
	code = Run(context.Background(), a, args)
	return code, stdout.String(), stderr.String()
}

// fullTree returns the commands, with those that cobra adds when it runs.
func fullTree() *cobra.Command {
	root := NewRootCmd(app.New(strings.NewReader(""), io.Discard, io.Discard))
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	return root
}

func wantFits(t *testing.T, name, page string) {
	t.Helper()
	for line := range strings.SplitSeq(page, "\n") {
		if utf8.RuneCountInString(line) > 80 || strings.Contains(line, "\t") {
			t.Errorf("%s: this line does not fit 80 columns:\n%s", name, line)
		}
	}
}

func TestHelpFits80Columns(t *testing.T) {
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		if cmd.DisableFlagParsing { // it hands --help to another program
			return
		}
		code, out, errs := runWithoutBank(append(strings.Fields(cmd.CommandPath())[1:], "--help")...)
		if code != exit.OK || !strings.Contains(out, "Usage:\n  "+cmd.CommandPath()) {
			t.Errorf("%s --help: exit %d; want success and the command's usage\n%s%s", cmd.CommandPath(), code, out, errs)
		}
		wantFits(t, cmd.CommandPath(), out)
		for _, c := range cmd.Commands() {
			visit(c)
		}
	}
	visit(fullTree())
	wantFits(t, "the shell's help", shell.Help(true))
}

func TestHelpGroupsCommandsByTask(t *testing.T) {
	groups := groupsOf(fullTree())
	_, page, _ := runWithoutBank("--help")
	for i, g := range groups {
		want := "completion help version" // every other command belongs in tasks
		if i < len(tasks) {
			want = tasks[i].names
		}
		var names []string
		for _, c := range g.commands {
			names = append(names, c.Name())
		}
		if !slices.Equal(names, strings.Fields(want)) {
			t.Fatalf("%s has %v, want %s", g.title, names, want)
		}
		if !strings.Contains(page, "\n"+g.title+":\n  "+names[0]+" ") {
			t.Errorf("--help lacks the group %q:\n%s", g.title, page)
		}
	}
}

func TestHelpOmitsWhatIsHidden(t *testing.T) {
	root := fullTree()
	root.AddCommand(&cobra.Command{Use: "secret-command", Hidden: true})
	root.PersistentFlags().Bool("secret-flag", false, "")
	root.PersistentFlags().Lookup("secret-flag").Hidden = true
	if text := usagePage(root) + commandReference(root); strings.Contains(text, "secret-") {
		t.Errorf("a hidden command or flag is shown:\n%s", text)
	}
}

func TestWrapping(t *testing.T) {
	long := strings.Repeat("x", 50)
	for _, c := range []struct{ got, want string }{
		{wrap.Text("one\ntwo three four\n\n- five six seven\n- eight\n  kept   as is\nnine", 13),
			"one two three\nfour\n\n- five six\n  seven\n- eight\n  kept   as is\nnine\n"},
		{wrap.Commands("  run " + long + ` --text "a quoted value stays whole" # why`),
			"  # why\n  run " + long + " --text \\\n    \"a quoted value stays whole\"\n"},
		{wrap.Columns([]wrap.Row{{Term: "a", Text: long + " " + long}, {Term: long, Text: "b"}}),
			"  a  " + long + "\n     " + long + "\n  " + long + "\n     b\n"},
	} {
		if c.got != c.want {
			t.Errorf("got\n%s\nwant\n%s", c.got, c.want)
		}
	}
}

// Each shell continues a line in its own way, and cmd.exe has neither comments nor single quotes.
func TestHelpExamplesSuitEveryShell(t *testing.T) {
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		for line := range strings.Lines(cmd.Example) {
			if strings.Contains(line, "raftbank ") {
				require.LessOrEqual(t, len(strings.TrimRight(line, "\n")), wrap.Width, line)
				require.NotRegexp(t, `[#']`, line)
			}
		}
		for _, c := range cmd.Commands() {
			visit(c)
		}
	}
	visit(fullTree())
}
