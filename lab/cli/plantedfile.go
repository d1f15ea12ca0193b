package cli

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strconv"
	"strings"

	"raftbank/lab/planted"
	"raftbank/lab/sim"
)

// profilesHeader heads the file of profiles.
const profilesHeader = `# Each line has a planted bug, its budget of seeds, and the flags of raftlab sim under which one of
# those seeds must catch it. Seeds count from 1; only a rare bug names a --seed to start from.
# Written by raftlab planted --record. See "Planted bugs" in docs/internals/testing.md.
`

// profile says how the simulator searches for a planted bug.
type profile struct {
	bug     string
	budget  int // seeds to try at most
	options sim.Options
}

func (p profile) firstSeed() uint64 { return cmp.Or(p.options.Seed, 1) }

// line returns the profile as the file has it.
func (p profile) line() string {
	flags := p.options.Flags()
	if p.firstSeed() > 1 {
		flags = fmt.Sprintf(" --seed %d%s", p.firstSeed(), flags)
	}
	return fmt.Sprintf("%-26s %4d%s\n", p.bug, p.budget, flags)
}

// parseProfile reads a line of the file.
func parseProfile(line string) (profile, error) {
	fields := strings.Fields(line)
	if len(fields) < 2 {
		return profile{}, errors.New("expected a bug, a budget of seeds, and flags")
	}
	budget, err := strconv.Atoi(fields[1])
	if err != nil || budget < 1 {
		return profile{}, fmt.Errorf("invalid budget %q: must be a number of seeds", fields[1])
	}
	p := profile{bug: fields[0], budget: budget, options: sim.Options{DurationMs: sim.DefaultMs}}
	flags := flag.NewFlagSet(p.bug, flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	simFlags(flags, &p.options, "")
	if err := flags.Parse(fields[2:]); err != nil {
		return profile{}, err
	}
	if flags.NArg() > 0 {
		return profile{}, fmt.Errorf("%q is not a flag", flags.Arg(0))
	}
	return p, p.options.Validate()
}

// readProfiles reads the file, by the names of the bugs.
func readProfiles(name string) (map[string]profile, error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	known := map[string]profile{}
	for i, line := range strings.Split(string(text), "\n") {
		line = currentProfileLine(strings.TrimSpace(line))
		if line == "" || line[0] == '#' {
			continue
		}
		p, err := parseProfile(line)
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", name, i+1, err)
		}
		known[p.bug] = p
	}
	return known, nil
}

// recordProfiles writes the file. Bugs that were not planted this time, or not caught, keep their lines.
func recordProfiles(name string, found []catch) error {
	known, err := readProfiles(name)
	if errors.Is(err, fs.ErrNotExist) {
		known = map[string]profile{}
	} else if err != nil {
		return err
	}
	for _, c := range found {
		if c.report != nil {
			known[c.bug] = c.profile
		}
	}
	text := profilesHeader
	for _, b := range planted.All() {
		if p, ok := known[b.Name]; ok {
			text += p.line()
		}
	}
	return os.WriteFile(name, []byte(text), 0o644)
}
