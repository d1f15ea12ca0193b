package buildinfo

import (
	"runtime/debug"
	"strings"
)

// base is the version without the commit. The commit of a release sets a plain number such as
// "0.3.0". The maintainer's next commit raises the last number and appends "-dev": "0.3.1-dev".
const base = "0.11.1-dev"

// hashDigits is how much of the commit's hash a version contains.
const hashDigits = 7

// Version returns the version of this program.
func Version() string { return format(base, current()) }

// Revision returns the hash of the commit that this program was built from, or "" if it is unknown.
// A build from a Go module knows only the first 12 digits.
func Revision() string { return current().hash }

// Modified reports whether this program was built from a tree with uncommitted changes.
func Modified() bool { return current().dirty }

func current() source {
	info, _ := debug.ReadBuildInfo() // nil if there is none
	return findSource(linked, archived, info)
}

func format(base string, s source) string {
	version, dirty := base, "+dirty"
	if strings.HasSuffix(base, "-dev") && s.hash != "" {
		// The "g" keeps a hash such as 0123456 from being a number with a leading zero, which
		// semantic versioning forbids.
		version += "." + s.committed.UTC().Format(timeLayout) + ".g" + s.hash[:min(hashDigits, len(s.hash))]
		dirty = ".dirty"
	}
	if s.dirty {
		version += dirty
	}
	if !s.built.IsZero() {
		version += "." + s.built.UTC().Format(timeLayout)
	}
	return version
}
