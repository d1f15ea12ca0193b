//go:build compat

package compat

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"raftbank/internal/storage/legacy"
)

// TestScripts runs every release's scripts with this version, on the data that the release stored.
func TestScripts(t *testing.T) {
	for _, r := range testedReleases(t) {
		t.Run(string(r), func(t *testing.T) {
			t.Parallel()
			for _, name := range r.scripts(t) {
				t.Run(name, func(t *testing.T) {
					if name == "session" && testing.Short() {
						t.Skip("it has no stored data, and TestMixedVersions runs the newest one")
					}
					r.check(t, name, current)
				})
			}
		})
	}
}

// TestMixedVersions runs the session script of each release that can talk to this version twice: with
// its client on new servers, and with the new client on its servers. Both occur in a rolling upgrade.
func TestMixedVersions(t *testing.T) {
	for _, r := range testedReleases(t) {
		if r == first {
			continue // its bank is migrated while it is stopped
		}
		t.Run(string(r)+"/old client", func(t *testing.T) { r.check(t, "session", programs{server: current.server, client: r.build(t).client}) })
		t.Run(string(r)+"/old servers", func(t *testing.T) { r.check(t, "session", programs{server: r.build(t).server, client: current.client}) })
	}
}

// first is raftbank 0.1.
const first release = "2b3a65b"

// check runs a script, in parallel with others, and reports every recorded fact that no longer holds.
func (r release) check(t *testing.T, name string, p programs) {
	t.Parallel()
	b := newBank(t, p)
	writing, checked := readScript(t, r.file(name+".script")).split()
	if len(writing) > 0 {
		b.unpack(r.file(name + ".tar.zst"))
		b.migrateIfNeeded()
	}
	superseded := r.superseded(t)
	for _, step := range checked {
		got, answer := b.do(step.text)
		var lost []string
		for _, fact := range missing(step.facts, got) {
			if superseded == nil || !superseded.MatchString(name+": "+step.text+" => "+fact) {
				lost = append(lost, fact)
			}
		}
		if len(lost) > 0 {
			t.Errorf("%s:%d: %s\nno longer true:\n\t%s\nthe answer is now: %.1500s", r.file(name+".script"), step.line, step.text, strings.Join(lost, "\n\t"), answer)
		}
	}
}

// superseded returns a pattern for "SCRIPT: STEP => FACT" that matches the facts which a later release
// contradicts, or nil if there are none.
func (r release) superseded(t *testing.T) *regexp.Regexp {
	if !r.has("superseded.txt") {
		return nil
	}
	var patterns []string
	for _, line := range readScript(t, r.file("superseded.txt")) {
		if line.text != "" && line.text[0] != '#' {
			patterns = append(patterns, line.text)
		}
	}
	return regexp.MustCompile(strings.Join(patterns, "|"))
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
