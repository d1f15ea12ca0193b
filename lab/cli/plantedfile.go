package cli

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"raftbank/lab/planted"
	"raftbank/lab/sim"
)

// profilesHeader heads a file of profiles.
const profilesHeader = `# Each line has a planted bug, its budget of seeds, and the flags of raftlab sim under which one of
# those seeds must catch it. Seeds count from 1; only a rare bug names a --seed to start from.
# Written by raftlab planted --record. See docs/internals/simulation.md.
`

// profile says how the simulator searches for a planted bug.
type profile struct {
	bug     string
	budget  int // seeds to try at most
	options sim.Options
}

func (p profile) firstSeed() uint64 { return cmp.Or(p.options.Seed, 1) }

// spec returns the budget and the flags.
func (p profile) spec() string {
	flags := p.options.Flags()
	if p.firstSeed() > 1 {
		flags = fmt.Sprintf(" --seed %d%s", p.firstSeed(), flags)
	}
	return strconv.Itoa(p.budget) + flags
}

// parseProfile parses the name of a bug, followed by its budget and flags.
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

func isDirectory(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.IsDir()
}

// readProfiles reads a file of profiles or a directory of mutation files. It returns the profiles
// by the names of their bugs.
func readProfiles(name string) (map[string]profile, error) {
	if isDirectory(name) {
		return readDeclaredProfiles(name)
	}
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	known := map[string]profile{}
	for i, line := range strings.Split(string(text), "\n") {
		line = strings.TrimSpace(line)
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

// recordProfiles writes to a file of profiles or a directory of mutation files. Bugs that were not
// planted this time, or not caught, keep their profiles.
func recordProfiles(name string, found []catch) error {
	if isDirectory(name) {
		return recordDeclaredProfiles(name, found)
	}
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
			text += fmt.Sprintf("%-26s %s\n", p.bug, p.spec())
		}
	}
	return os.WriteFile(name, []byte(text), 0o644)
}

// readDeclarations returns the bugs that the mutation files in dir declare, by their names.
func readDeclarations(dir string) (map[string]planted.Info, error) {
	catalog, err := planted.Read(os.DirFS(dir))
	if err != nil {
		return nil, fmt.Errorf("read the mutation files in %s: %w", dir, err)
	}
	declared := map[string]planted.Info{}
	for _, b := range catalog.Bugs {
		declared[b.Name] = b
	}
	return declared, nil
}

// readDeclaredProfiles reads the profiles in a directory of mutation files.
func readDeclaredProfiles(dir string) (map[string]profile, error) {
	declared, err := readDeclarations(dir)
	if err != nil {
		return nil, err
	}
	known := map[string]profile{}
	for _, b := range declared {
		if b.Profile == "" {
			continue
		}
		known[b.Name], err = parseProfile(b.Name + " " + b.Profile)
		if err != nil {
			return nil, fmt.Errorf("%s: profile of %s: %w", filepath.Join(dir, b.Origin.String()), b.Name, err)
		}
	}
	return known, nil
}

// recordDeclaredProfiles writes the profile of each caught bug into its declaration in dir.
func recordDeclaredProfiles(dir string, found []catch) error {
	declared, err := readDeclarations(dir)
	if err != nil {
		return err
	}
	for _, c := range found {
		if c.report == nil {
			continue
		}
		b, ok := declared[c.bug]
		if !ok {
			return fmt.Errorf("cannot record the profile of %s: no file in %s declares it", c.bug, dir)
		}
		name := filepath.Join(dir, b.Origin.File)
		text, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		changed := planted.WithProfile(string(text), c.bug, c.spec())
		if err := os.WriteFile(name, []byte(changed), 0o644); err != nil {
			return err
		}
	}
	return nil
}
