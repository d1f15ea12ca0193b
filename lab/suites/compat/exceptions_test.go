//go:build compat

package compat

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftbank/lab/suites/compat/breaks"
)

const (
	exceptionsFile = "testdata/answers/exceptions.txt"
	upgradePage    = "../../../docs/releases/README.md"

	answered   = "answered "
	replayPays = "a replay pays"
)

// exception is an answer that has changed on purpose.
type exception struct {
	title       string
	upTo        string // the last version with the earlier answer
	differences []string
}

func readExceptions(t *testing.T) (all []exception) {
	for _, step := range readScript(t, exceptionsFile) {
		if step.text == "" || step.text[0] == '#' {
			continue
		}
		title, upTo, ok := strings.Cut(step.text, " | ")
		if !ok || len(step.facts) == 0 {
			t.Fatalf("%s:%d: want TITLE | VERSION, with the differences below it", exceptionsFile, step.line)
		}
		all = append(all, exception{title, upTo, step.facts})
	}
	return all
}

// exceptedDifferences returns the differences that the release must show for the requests that it was
// sent. An exception's own version must show all of them, so that none can be unused. First answers
// are compared only with the last release.
func (r release) exceptedDifferences(t *testing.T, sent []sentRequest) (all []string) {
	for _, x := range readExceptions(t) {
		upTo := releaseOf(t, x.upTo)
		for _, d := range x.differences {
			d, since, limited := strings.Cut(d, " # since ")
			if limited && r.before(t, releaseOf(t, since)) || r != lastRelease(t) && strings.Contains(d, " => "+answered) {
				continue
			}
			isSent := slices.ContainsFunc(sent, func(s sentRequest) bool { return strings.HasPrefix(d, nameOf(s.Request)+" => ") })
			if r == upTo || isSent && r.before(t, upTo) {
				all = append(all, d)
			}
		}
	}
	return all
}

// readUpgradeNotes returns the page on upgrading and the changelog.
func readUpgradeNotes(t *testing.T) (notes string) {
	for _, page := range []string{upgradePage, breaks.Changelog} {
		text, err := os.ReadFile(page)
		must(t, err)
		notes += string(text)
	}
	return notes
}

// releaseOf looks up a version in the table of releases.
func releaseOf(t *testing.T, version string) release {
	r := release(commitOf(t, version))
	if !slices.Contains(releases(t), r) {
		t.Fatalf("%s has no recorded release %q", upgradePage, version)
	}
	return r
}

// commitOf returns the commit that the table of releases has for a version, or "".
func commitOf(t *testing.T, version string) string {
	row := regexp.MustCompile(`(?m)^\| ` + regexp.QuoteMeta(version) + ` \| ([0-9a-f]{7})`)
	return firstMatch(row, readUpgradeNotes(t))
}

// TestAnswersOnTheUpgradePage checks that the upgrade notes list the exceptions, and warn of each one
// whose replay pays.
func TestAnswersOnTheUpgradePage(t *testing.T) {
	const format = "%s | %s | a replay pays: %t\n"
	var got, want []string
	for _, x := range readExceptions(t) {
		pays := slices.ContainsFunc(x.differences, func(d string) bool { return strings.HasSuffix(d, replayPays) })
		want = append(want, fmt.Sprintf(format, x.title, x.upTo, pays))
	}
	sections := strings.Split(readUpgradeNotes(t), "\n### Answers that have changed\n")
	for _, section := range sections[1:] {
		_, table, _ := strings.Cut(section, "---|\n")
		table, _, _ = strings.Cut(table, "\n\n")
		for row := range strings.Lines(table) {
			cells := strings.Split(strings.TrimPrefix(row, "| "), " | ")
			got = append(got, fmt.Sprintf(format, cells[0], cells[1], strings.Contains(row, "**A replay pays.**")))
		}
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("the upgrade notes list:\n%s\n%s lists:\n%s", got, exceptionsFile, want)
	}
}
