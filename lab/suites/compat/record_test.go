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

// TestRecord is not a check: with -record it writes a release's directory in testdata. For the newest
// release, it also replaces testdata/last.
func TestRecord(t *testing.T) {
	if *record == "" {
		t.Skip("run it with: make compat-record COMMIT=...")
	}
	commit := strings.TrimSpace(tool(t, ".", "git", "rev-parse", "--verify", *record+"^{commit}"))
	r := release(commit[:7])
	p := r.build(t)
	if !slices.Contains(releases(t), r) {
		must(t, os.CopyFS(r.file(""), os.DirFS(lastRelease(t).file(""))))
		append(readScript(t, "testdata/releases.txt"), step{text: commit}).write(t, "testdata/releases.txt")
	}
	t.Run("corpus", func(t *testing.T) { corpusBank(t, p).payCorpus().write(t, r.file("corpus.txt")) })
	t.Run("files", func(t *testing.T) { r.recordFiles(t, p) })
	t.Run("batches", func(t *testing.T) { r.recordBatches(t, p) })
	t.Run("answers", func(t *testing.T) { r.recordAnswers(t, p) })
	t.Run("webhook", func(t *testing.T) { r.recordWebhook(t, p) })
	t.Run("setup", func(t *testing.T) { r.recordSetup(t, p) })
	for _, name := range r.scripts(t) {
		t.Run(name, func(t *testing.T) { recordScript(t, r.file(name), p) })
	}
	if r == lastRelease(t) {
		t.Run("last", func(t *testing.T) { r.recordPrograms(t, p) })
	}
}

// recordPrograms writes testdata/last.
func (r release) recordPrograms(t *testing.T, p programs) {
	t.Run("commands", func(t *testing.T) { newBank(t, p).commands(nil).write(t, ofLast("commands.txt")) })
	t.Run("session", func(t *testing.T) { recordScript(t, ofLast("session"), p) })
	t.Run("client", func(t *testing.T) {
		for _, pkg := range publicPackages {
			apidiff(t, r.source(t), pkg, "-w", apiFile(t, pkg))
		}
		for _, dir := range goPrograms(t) {
			output := runProgram(t, buildProgram(t, dir, r.source(t)), p)
			must(t, os.WriteFile(filepath.Join(dir, "output.txt"), []byte(output), 0o644))
		}
	})
}

// recordScript writes a script's archive and facts. path has no extension.
func recordScript(t *testing.T, path string, p programs) {
	s := readScript(t, path+".script")
	archive := path + ".tar.zst"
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
	s.write(t, path+".script")
}
