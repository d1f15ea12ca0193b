//go:build compat

package compat

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftbank/internal/storage/legacy"
	"raftbank/lab/suites/compat/breaks"
)

// TestScripts runs every release's scripts with this version, on the data that the release stored.
func TestScripts(t *testing.T) {
	for _, r := range testedReleases(t) {
		t.Run(string(r), func(t *testing.T) {
			t.Parallel()
			for _, name := range r.scripts(t) {
				t.Run(name, func(t *testing.T) { checkScript(t, r.file(name), current) })
			}
		})
	}
}

// TestSession runs the last release's session script with this version, with the release's client on
// new servers, and with the new client on its servers. The last two occur in a rolling upgrade.
func TestSession(t *testing.T) {
	old := lastRelease(t).build(t)
	session := ofLast("session")
	t.Run("old client", func(t *testing.T) { checkScript(t, session, programs{server: current.server, client: old.client}) })
	t.Run("old servers", func(t *testing.T) { checkScript(t, session, programs{server: old.server, client: current.client}) })
	if !testing.Short() {
		t.Run("current", func(t *testing.T) { checkScript(t, session, current) })
	}
}

// checkScript runs a script, in parallel with others, and reports every recorded fact that no longer
// holds. path has no extension.
func checkScript(t *testing.T, path string, p programs) {
	t.Parallel()
	b := newBank(t, p)
	writing, checked := readScript(t, path+".script").split()
	if len(writing) > 0 {
		b.unpack(path + ".tar.zst")
		b.migrateIfNeeded()
	}
	excepted := breaks.Read(t, "script")
	for _, step := range checked {
		got, answer := b.do(step.text)
		lost := slices.DeleteFunc(missing(step.facts, got), func(fact string) bool {
			return excepted.Cover(filepath.ToSlash(path) + ": " + step.text + " => " + fact)
		})
		if len(lost) > 0 {
			t.Errorf("%s.script:%d: %s\nno longer true:\n\t%s\nthe answer is now: %.1500s", path, step.line, step.text, strings.Join(lost, "\n\t"), answer)
		}
	}
}

var migrationCommand = regexp.MustCompile(`raftbank (restore (\S+) --to (\S+) --config \S+)`)

// migrateIfNeeded does what a user of raftbank 0.1 does: start a server, run the command that its
// error names, and move the result into place. The old directories must not change on the way.
func (b *bank) migrateIfNeeded() {
	t, old := b.t, filepath.Join(b.dir, b.data)
	if !legacy.Wrote(filepath.Join(old, "1")) {
		return
	}
	before := readTree(t, old)
	refusal := b.run("server", "1", "--data-dir", filepath.Join(b.data, "1"))
	advice := migrationCommand.FindStringSubmatch(refusal.Err)
	if refusal.Code != 2 || advice == nil || regexp.MustCompile(`damaged|empty`).MatchString(refusal.Err) {
		t.Fatalf("want exit 2 and a migration command, and no word of damage: %s", refusal)
	}
	if o := b.run(words(advice[1])...); o.Code != 0 {
		t.Fatal(o)
	}
	if !maps.EqualFunc(before, readTree(t, old), bytes.Equal) {
		t.Error("the old directories have changed")
	}
	must(t, os.Rename(old, old+"-0.1"))
	must(t, os.Rename(filepath.Join(b.dir, advice[3]), old))
}
