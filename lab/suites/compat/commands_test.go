//go:build compat

package compat

import (
	"slices"
	"strings"
	"testing"

	"raftbank/lab/suites/compat/breaks"
)

// TestCommands checks that every command and flag of the last release is still accepted. Each line of
// commands.txt is a command with all its flags, which is run with --help.
func TestCommands(t *testing.T) {
	t.Parallel()
	b := newBank(t, current)
	var lost []string
	for _, line := range readScript(t, ofLast("commands.txt")) {
		lost = append(lost, b.notAccepted(strings.Fields(line.text)[1:])...)
	}
	breaks.Read(t, "command").Check(t, lost)
}

// notAccepted returns the command of args if it is gone, and otherwise "COMMAND FLAG" for each flag
// that is.
func (b *bank) notAccepted(args []string) (lost []string) {
	path := slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return arg[0] == '-' })
	command := strings.Join(path, " ")
	// An unknown command shows the help of its parent, or none.
	if len(path) > 0 && (b.help(path) == "" || b.help(path) == b.help(path[:len(path)-1])) {
		return []string{command}
	}
	if b.run(slices.Concat(args, []string{"--help"})...).Code == 0 {
		return nil
	}
	for _, flag := range args[len(path):] {
		if b.run(slices.Concat(path, []string{flag, "--help"})...).Code != 0 {
			name, _, _ := strings.Cut(flag, "=")
			lost = append(lost, command+" "+name)
		}
	}
	return lost
}

func (b *bank) help(path []string) string {
	command := strings.Join(path, " ")
	if _, ok := b.helps[command]; !ok {
		b.helps[command] = b.run(slices.Concat(path, []string{"--help"})...).Out
	}
	return b.helps[command]
}

// commands lists a command and all below it, as shell completion knows them, each with its flags.
func (b *bank) commands(path []string) script {
	line := slices.Concat([]string{"raftbank"}, path)
	for _, flag := range b.completions(path, "-") {
		// The value only has to parse.
		values := []string{"=1", "=1s", "=a=b", "=EUR=2"}
		at := slices.IndexFunc(values, func(v string) bool { return b.run(slices.Concat(path, []string{flag + v, "--help"})...).Code == 0 })
		if at < 0 {
			b.t.Fatalf("%s accepts none of %q for %s", line, values, flag)
		}
		if flag != "-h" && flag != "--help" {
			line = append(line, flag+values[at])
		}
	}
	all := script{{text: strings.Join(line, " ")}}
	for _, word := range b.completions(path, "") {
		if below := slices.Concat(path, []string{word}); word != "help" && b.help(below) != b.help(path) {
			all = append(all, b.commands(below)...)
		}
	}
	return all
}

func (b *bank) completions(path []string, prefix string) (names []string) {
	for line := range strings.Lines(b.run(slices.Concat([]string{"__complete"}, path, []string{prefix})...).Out) {
		if name := strings.Fields(line); len(name) > 0 && name[0][0] != ':' && (name[0][0] == '-') == (prefix == "-") {
			names = append(names, name[0])
		}
	}
	return names
}
