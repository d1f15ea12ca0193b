//go:build compat

package compat

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// step is a line of a script, with the facts recorded for it. Comments and blank lines are steps too,
// so that recording keeps them.
type step struct {
	line  int
	text  string
	facts []string
}

type script []step

func readScript(t *testing.T, name string) (s script) {
	text, err := os.ReadFile(name)
	must(t, err)
	for i, line := range strings.Split(strings.TrimSuffix(string(text), "\n"), "\n") {
		if fact, ok := strings.CutPrefix(line, "\t"); ok {
			s[len(s)-1].facts = append(s[len(s)-1].facts, fact)
		} else {
			s = append(s, step{line: i + 1, text: line})
		}
	}
	return s
}

func (s script) write(t *testing.T, name string) {
	var b strings.Builder
	for _, step := range s {
		b.WriteString(step.text + "\n")
		for _, fact := range step.facts {
			b.WriteString("\t" + fact + "\n")
		}
	}
	must(t, os.WriteFile(name, []byte(b.String()), 0o644))
}

// split returns the steps that write the script's archive, if it has one, and the steps that are checked.
func (s script) split() (writing, checked script) {
	at := slices.IndexFunc(s, func(step step) bool { return step.text == "store" })
	return s[:at+1], s[at+1:]
}

// words splits a step at spaces, except inside single quotes.
func words(text string) (all []string) {
	for i, part := range strings.Split(text, "'") {
		if i%2 == 1 {
			all = append(all, part)
		} else {
			all = append(all, strings.Fields(part)...)
		}
	}
	return all
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
