//go:build compat

package compat

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// services are the commands that keep running. After a rollback, a new flag keeps them from starting.
var services = []string{"backup", "client", "server", "start", "webhook"}

// TestNewFlagsAreListed compares the section "New flags of services" of each release's page with the
// recorded flags. The newest page is compared with this version until its release is recorded.
func TestNewFlagsAreListed(t *testing.T) {
	t.Parallel()
	pages, err := filepath.Glob(filepath.Join(filepath.Dir(releasePages), "*.*.0.md"))
	must(t, err)
	before := recordedFlags(t, releaseOf(t, "0.2.1-dev"))
	for _, version := range versionsSince("0.3.0", pages) {
		page := filepath.Join(filepath.Dir(releasePages), version+".md")
		text, err := os.ReadFile(page)
		must(t, err)
		var flags []string
		if commitOf(t, version) == "" {
			flags = currentFlags(newBank(t, current))
		} else {
			flags = recordedFlags(t, releaseOf(t, version))
		}
		want := slices.DeleteFunc(slices.Clone(flags), func(flag string) bool { return slices.Contains(before, flag) })
		slices.Sort(want)
		_, section, found := strings.Cut(string(text), "## New flags of services\n")
		if got := listedFlags(section); !found || !slices.Equal(got, want) {
			t.Errorf("%s lists the new flags of services as %q, want %q", page, got, want)
		}
		before = flags
	}
}

var longFlag = regexp.MustCompile(`--[a-z0-9-]+`)

// flagsIn returns "SERVICE --FLAG" for each flag in a text.
func flagsIn(service, text string) (flags []string) {
	for _, flag := range longFlag.FindAllString(text, -1) {
		if flag != "--help" {
			flags = append(flags, service+" "+flag)
		}
	}
	return flags
}

func recordedFlags(t *testing.T, r release) (flags []string) {
	for _, line := range readScript(t, r.file("commands.txt")) {
		if words := strings.Fields(line.text); len(words) > 2 && slices.Contains(services, words[1]) && words[2][0] == '-' {
			flags = append(flags, flagsIn(words[1], line.text)...)
		}
	}
	return flags
}

func currentFlags(b *bank) (flags []string) {
	for _, service := range services {
		flags = append(flags, flagsIn(service, strings.Join(b.completions([]string{service}, "-"), " "))...)
	}
	return flags
}

// listedFlags reads a list whose items are a service, a colon and its flags.
func listedFlags(section string) (flags []string) {
	section, _, _ = strings.Cut(section, "\n#")
	for _, item := range strings.Split(section, "\n- ")[1:] {
		service, text, _ := strings.Cut(item, ":")
		flags = append(flags, flagsIn(strings.Trim(service, "`"), text)...)
	}
	slices.Sort(flags)
	return flags
}
