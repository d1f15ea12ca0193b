//go:build compat

package compat

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestCorpus checks that every ordinary file that a release paid is still paid in the same way, unless
// testdata/corpus/exceptions.txt says otherwise. After adding a file, run this for each release:
//
//	go test -tags compat ./lab/suites/compat -run TestRecord/corpus -record COMMIT
//
// The files in payments name their payers, and those in payees are paid with --from. The file
// accounts/NAME.csv opens NAME-1:eur and NAME-2:eur.
func TestCorpus(t *testing.T) {
	t.Parallel()
	now, exceptions := corpusBank(t, current).payCorpus(), corpusExceptions(t)
	differs := map[string]bool{}
	for _, r := range releases(t) {
		then := readScript(t, r.file("corpus.txt"))
		if !slices.EqualFunc(then, now, func(a, b step) bool { return a.text == b.text }) {
			t.Fatalf("%s lists other files than the corpus has: record it again", r.file("corpus.txt"))
		}
		for i, file := range then {
			if len(file.facts) == 0 || slices.Equal(file.facts, now[i].facts) {
				continue
			}
			differs[file.text] = true
			if want, ok := exceptions[file.text]; !ok || !slices.Equal(want, now[i].facts) {
				t.Errorf("%s: %s paid %q, but this version pays %q", file.text, r, file.facts, now[i].facts)
			}
		}
	}
	for name := range exceptions {
		if !differs[name] {
			t.Errorf("%s needs no exception", name)
		}
	}
}

// corpusExceptions returns what is paid now for the files that a release paid differently. It checks
// that the upgrade notes mention each.
func corpusExceptions(t *testing.T) map[string][]string {
	notes := readUpgradeNotes(t)
	all := map[string][]string{}
	for _, s := range readScript(t, "testdata/corpus/exceptions.txt") {
		if strings.HasPrefix(s.text, "#") {
			continue
		}
		name, phrase, _ := strings.Cut(s.text, ": ")
		if phrase == "" || !strings.Contains(notes, phrase) {
			t.Errorf("%s: the upgrade notes do not say %q", name, phrase)
		}
		all[name] = s.facts
	}
	return all
}

// corpusBank starts a bank with the accounts and the time zone of the corpus, as far as a release
// has those features.
func corpusBank(t *testing.T, p programs) *bank {
	b := newBank(t, p)
	must(t, os.CopyFS(b.dir, os.DirFS("testdata/corpus")))
	b.do("start")
	b.run("account", "import", "customers.csv")
	b.run("books", "zone", "Europe/Berlin")
	return b
}

// corpusFlags returns the flags with which a file of the corpus is paid and reversed.
func corpusFlags(name string) []string {
	flags := []string{"--batch", path.Base(name)}
	if path.Dir(name) == "payees" {
		flags = append(flags, "--from", "shop:eur")
	}
	return flags
}

// payCorpus runs every file, and returns what each has paid.
func (b *bank) payCorpus() (all script) {
	names, err := fs.Glob(os.DirFS("testdata/corpus"), "*/*")
	must(b.t, err)
	for _, name := range names {
		run := b.payFile
		if path.Dir(name) == "accounts" {
			run = b.importFile
		}
		all = append(all, step{text: name, facts: run(name)})
	}
	return all
}

func (b *bank) payFile(name string) (paid []string) {
	out := b.run(append([]string{"file-transfer", name, "-o", "jsonl"}, corpusFlags(name)...)...)
	for line := range strings.Lines(out.Out) {
		var p struct {
			Outcome, From, To, Amount, Currency string
			Day                                 string `json:"effective_date"`
		}
		must(b.t, json.Unmarshal([]byte(line), &p))
		if p.Outcome == "committed" {
			paid = append(paid, strings.TrimSpace(fmt.Sprintln(p.From, "->", p.To, p.Amount, p.Currency, p.Day)))
		}
	}
	slices.Sort(paid)
	return paid
}

func (b *bank) importFile(name string) (opened []string) {
	if b.run("account", "import", name).Code != 0 {
		return nil
	}
	for _, suffix := range []string{"-1:eur", "-2:eur"} {
		var a struct {
			Balance, State string
			CreditLine     string `json:"credit_line"`
		}
		account := strings.TrimSuffix(path.Base(name), ".csv") + suffix
		b.ask(&a, "balance", account)
		opened = append(opened, fmt.Sprintf("%s %+v", account, a))
	}
	return opened
}

// TestCorpusResumes has each release's client send the first line of a file, and this version the
// whole file. They then reverse it in the same order, if the release can.
func TestCorpusResumes(t *testing.T) {
	exceptions := corpusExceptions(t)
	for _, r := range testedReleases(t)[1:] { // migrate_test.go has the files of 0.1.0
		t.Run(string(r), func(t *testing.T) {
			old := r.build(t).client
			t.Parallel()
			b := corpusBank(t, current)
			for _, file := range readScript(t, r.file("corpus.txt")) {
				now, changed := exceptions[file.text]
				switch {
				case len(file.facts) == 0 || path.Ext(file.text) != ".csv":
				case path.Dir(file.text) == "accounts":
					if changed {
						file.facts = now
					}
					b.resumeImport(old, file)
				case changed || !testing.Short():
					sameMoney := len(now) > 0 && slices.Equal(strings.Fields(now[0])[:4], strings.Fields(file.facts[0])[:4])
					b.resumeFile(old, file, changed && !sameMoney)
				}
			}
		})
	}
}

// runStart has another program run a command whose last argument is the first two lines of a file.
func (b *bank) runStart(program, name string, args ...string) (ok bool) {
	text, err := os.ReadFile(filepath.Join(b.dir, name))
	must(b.t, err)
	lines := strings.SplitAfter(string(text), "\n")
	must(b.t, os.WriteFile(filepath.Join(b.dir, "start.csv"), []byte(lines[0]+lines[1]), 0o600))
	other := *b
	other.client = program
	return other.run(append(args, "start.csv")...).Code == 0
}

func (b *bank) resumeImport(old string, file step) {
	started := b.runStart(old, file.text, "account", "import")
	if got := b.importFile(file.text); !started || !slices.Equal(got, file.facts) {
		b.t.Errorf("%s: started: %t, imported %q, want %q", file.text, started, got, file.facts)
	}
}

func (b *bank) resumeFile(old string, file step, stops bool) {
	t, name, flags := b.t, file.text, corpusFlags(file.text)
	var before, after struct{ Balance string }
	b.ask(&before, "balance", "anna:eur")
	b.runStart(old, name, append([]string{"file-transfer"}, flags...)...)
	out := b.run(append([]string{"file-transfer", name, "-o", "json"}, flags...)...)
	var run struct {
		Committed int
		Already   int `json:"already_committed"`
	}
	must(t, json.Unmarshal([]byte(out.Out), &run))
	if stops {
		if out.Code != 2 || run.Committed > 0 {
			t.Errorf("want a refusal: %s", out)
		}
		return
	}
	if out.Code != 0 || run.Already == 0 || run.Already+run.Committed != len(file.facts) {
		t.Errorf("want only the remaining lines to be paid: %s", out)
	}
	reverse := slices.Concat([]string{"reverse"}, flags, []string{"--file"})
	b.runStart(old, name, reverse...)
	var undone struct {
		Reversed struct{ Lines int }
		Already  int `json:"already_reversed"`
	}
	b.ask(&undone, append(reverse, name)...)
	b.ask(&after, "balance", "anna:eur")
	if after != before || undone.Reversed.Lines+undone.Already != len(file.facts) {
		t.Errorf("%s: %+v, and anna:eur has %s instead of %s", name, undone, after.Balance, before.Balance)
	}
}
