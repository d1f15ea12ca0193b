package buildinfo

import (
	"regexp"
	"runtime/debug"
	"strconv"
	"strings"
	"time"
)

// linked is set by the linker to the output of packaging/commit.sh: "HASH SECONDS", with the commit
// time in Unix seconds. If the tree has uncommitted changes, the time of the build follows.
var linked string

// timeLayout is how a time appears in a version, and in a pseudo-version of a Go module.
const timeLayout = "20060102150405"

// source identifies the code that a program was built from. The zero value is an unknown commit.
type source struct {
	hash      string
	committed time.Time
	dirty     bool      // the tree had uncommitted changes
	built     time.Time // of a dirty tree, if known
}

// findSource returns the first of these that names a commit: the linker's stamp, the go command's
// stamp, the module's version, the archive's stamp. info may be nil.
func findSource(linked, archived string, info *debug.BuildInfo) source {
	if info == nil {
		info = &debug.BuildInfo{}
	}
	for _, s := range []source{fromStamp(linked), fromVCS(info), fromModule(info), fromStamp(archived)} {
		if s.hash != "" {
			return s
		}
	}
	return source{}
}

func fromStamp(stamp string) source {
	m := regexp.MustCompile(`^([0-9a-f]{7,}) (\d{1,11})(?: (\d{1,11}))?$`).FindStringSubmatch(stamp)
	if m == nil {
		return source{}
	}
	unix := func(digits string) time.Time {
		seconds, _ := strconv.ParseInt(digits, 10, 64) // the pattern admits only valid numbers
		return time.Unix(seconds, 0)
	}
	s := source{hash: m[1], committed: unix(m[2])}
	if m[3] != "" {
		s.dirty, s.built = true, unix(m[3])
	}
	return s
}

func fromVCS(info *debug.BuildInfo) source {
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	committed, err := time.Parse(time.RFC3339, settings["vcs.time"])
	if err != nil {
		return source{}
	}
	return source{hash: settings["vcs.revision"], committed: committed, dirty: settings["vcs.modified"] == "true"}
}

// fromModule reads a pseudo-version such as v0.0.0-20270104093000-1a2b3c4d5e6f. The module is
// fetched through a replace directive, so the replacement's version is the one that was built.
func fromModule(info *debug.BuildInfo) source {
	module := &info.Main
	if module.Replace != nil {
		module = module.Replace
	}
	m := regexp.MustCompile(`[-.](\d{14})-([0-9a-f]{12})$`).FindStringSubmatch(module.Version)
	// A replacement by a directory has a placeholder whose hash is all zeros.
	if m == nil || strings.Trim(m[2], "0") == "" {
		return source{}
	}
	committed, err := time.Parse(timeLayout, m[1])
	if err != nil {
		return source{}
	}
	return source{hash: m[2], committed: committed}
}
