//go:build compat

package compat

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var record = flag.String("record", "", "record what the release at this `COMMIT` does")

// recordings is how often a script runs while recording. Only facts that hold every time are kept.
const recordings = 3

// TestRecord is not a check: with -record it writes a release's directory in testdata.
func TestRecord(t *testing.T) {
	if *record == "" {
		t.Skip("run it with: make compat-record COMMIT=...")
	}
	commit := strings.TrimSpace(tool(t, ".", "git", "rev-parse", "--verify", *record+"^{commit}"))
	r, known := release(commit[:7]), releases(t)
	p := r.build(t)
	if !slices.Contains(known, r) {
		must(t, os.CopyFS(r.file(""), os.DirFS(known[len(known)-1].file(""))))
		must(t, os.RemoveAll(r.file("superseded.txt")))
		append(readScript(t, "testdata/releases.txt"), step{text: commit}).write(t, "testdata/releases.txt")
	}
	t.Run("commands", func(t *testing.T) { newBank(t, p).commands(nil).write(t, r.file("commands.txt")) })
	t.Run("corpus", func(t *testing.T) { corpusBank(t, p).payCorpus().write(t, r.file("corpus.txt")) })
	for _, name := range r.scripts(t) {
		t.Run(name, func(t *testing.T) { r.record(t, name, p) })
	}
	if r == first {
		return
	}
	t.Run("client", func(t *testing.T) {
		for _, pkg := range publicPackages {
			if exists(filepath.Join(r.source(t), pkg)) {
				apidiff(t, r.source(t), pkg, "-w", r.apiFile(t, pkg))
			}
		}
		must(t, os.WriteFile(r.file("program/declarations.go"), r.declare(t), 0o644))
		must(t, os.WriteFile(r.file("program/output.txt"), []byte(runProgram(t, buildProgram(t, r.file("program"), r.source(t)), p)), 0o644))
	})
}

// record writes a script's archive and facts.
func (r release) record(t *testing.T, name string, p programs) {
	s, archive := readScript(t, r.file(name+".script")), r.file(name+".tar.zst")
	writing, checked := s.split()
	if len(writing) > 0 {
		b := newBank(t, p)
		for i := range writing {
			writing[i].facts, _ = b.do(writing[i].text)
			writing[i].facts = writing[i].facts[:min(1, len(writing[i].facts))] // the exit code, for the reader
		}
		b.pack(archive)
	}
	for round := range recordings {
		t.Run("run", func(t *testing.T) {
			b := newBank(t, p)
			if len(writing) > 0 {
				b.unpack(archive)
			}
			for i := range checked {
				step := &checked[i]
				got, _ := b.do(step.text)
				if round == 0 {
					step.facts = got
				} else if varying := missing(step.facts, got); len(varying) > 0 {
					t.Logf("%s: not recorded, since it varies: %q", step.text, varying)
					step.facts = missing(step.facts, varying)
				}
			}
		})
	}
	s.write(t, r.file(name+".script"))
}
