package planted

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Catalog is the content of a directory of mutation files.
type Catalog struct {
	Bugs      []Info // in the order of their numbers
	Mutations []Mutation
	// Added has the text of each file that "@ new" adds, by its path.
	Added map[string]string
	// Constants has the identifiers by which the mutations refer to bugs.
	Constants map[string]Bug
}

// Mutation is one change to one source file.
type Mutation struct {
	Origin Origin   // its "@" line
	Path   string   // relative to the root of the repository
	Lines  []string // each starts with ' ', '-' or '+'
}

// Origin is a line of a mutation file.
type Origin struct {
	File string // without its directory
	Line int    // counts from 1
}

// String returns FILE:LINE.
func (o Origin) String() string { return fmt.Sprintf("%s:%d", o.File, o.Line) }

// reference is a call of On in a mutation file.
type reference struct {
	origin   Origin
	constant string
}

var (
	bugLine   = regexp.MustCompile(`^bug (\d+) ([a-z][a-z0-9-]*)\s*$`)
	fieldLine = regexp.MustCompile(`^([a-z]+):(.*)$`)
	callOfOn  = regexp.MustCompile(`planted\.On\(planted\.(\w+)\)`)
)

// Read parses the mutation files in dir. It fails unless every bug is declared once, in a file
// that refers to it. It does not check that the mutations apply.
func Read(dir fs.FS) (*Catalog, error) {
	entries, err := fs.ReadDir(dir, ".")
	if err != nil {
		return nil, err
	}
	c := &Catalog{Added: map[string]string{}, Constants: map[string]Bug{}}
	var references []reference
	for _, entry := range entries {
		text, err := fs.ReadFile(dir, entry.Name())
		if err != nil {
			return nil, err
		}
		lines := strings.Split(string(text), "\n")
		if err := c.parse(entry.Name(), lines); err != nil {
			return nil, err
		}
		references = append(references, findReferences(entry.Name(), lines)...)
	}
	slices.SortStableFunc(c.Bugs, func(a, b Info) int { return cmp.Compare(a.Bug, b.Bug) })
	if err := c.checkBugs(); err != nil {
		return nil, err
	}
	if err := c.resolve(references); err != nil {
		return nil, err
	}
	return c, nil
}

// parse adds the declarations and mutations of one file.
func (c *Catalog) parse(file string, lines []string) error {
	var mutation *Mutation // the mutation that the next line may continue
	for i := 0; i < len(lines); i++ {
		line := lines[i]
		origin := Origin{file, i + 1}
		switch {
		case strings.TrimSpace(line) == "" || line[0] == '#':
		case strings.HasPrefix(line, "bug "):
			fields := leadingFields(lines[i+1:])
			b, err := parseBug(line, fields)
			if err != nil {
				return fmt.Errorf("%s: %w", origin, err)
			}
			b.Origin = origin
			c.Bugs = append(c.Bugs, b)
			mutation = nil
			i += len(fields)
		case strings.HasPrefix(line, "@ new "):
			path := strings.TrimSpace(line[len("@ new "):])
			if _, twice := c.Added[path]; twice {
				return fmt.Errorf("%s: %s is added twice", origin, path)
			}
			c.Added[path] = strings.Join(lines[i+1:], "\n")
			return nil
		case line[0] == '@':
			c.Mutations = append(c.Mutations, Mutation{Origin: origin, Path: strings.TrimSpace(line[1:])})
			mutation = &c.Mutations[len(c.Mutations)-1]
		case mutation != nil && strings.Contains(" -+", line[:1]):
			mutation.Lines = append(mutation.Lines, line)
		default:
			return fmt.Errorf(`%s: expected "bug NUMBER NAME" and its fields, or "@ FILE" and lines that start with " ", "-" or "+"`, origin)
		}
	}
	return nil
}

// leadingFields returns the lines up to the first that is not a field of a declaration.
func leadingFields(lines []string) []string {
	n := 0
	for n < len(lines) && fieldLine.MatchString(lines[n]) {
		n++
	}
	return lines[:n]
}

// parseBug parses a declaration.
func parseBug(first string, fields []string) (Info, error) {
	m := bugLine.FindStringSubmatch(first)
	if m == nil {
		return Info{}, errors.New(`expected "bug NUMBER NAME", such as "bug 28 early-ack"`)
	}
	number, err := strconv.ParseUint(m[1], 10, 16)
	if err != nil || Bug(number) == None {
		return Info{}, fmt.Errorf("invalid number %s: must be from 1 to 65535", m[1])
	}
	b := Info{Bug: Bug(number), Name: m[2]}
	var test string
	values := map[string]*string{"what": &b.What, "model": &b.Model, "profile": &b.Profile, "test": &test}
	for _, field := range fields {
		key, value, _ := strings.Cut(field, ":")
		if values[key] == nil {
			return Info{}, fmt.Errorf("%s has the unknown field %q: use what, model, profile or test", b.Name, key)
		}
		if *values[key] != "" {
			return Info{}, fmt.Errorf("%s has the field %q twice", b.Name, key)
		}
		*values[key] = strings.TrimSpace(value)
	}
	if b.What == "" {
		return Info{}, fmt.Errorf(`%s needs the field "what"`, b.Name)
	}
	switch words := strings.Fields(test); len(words) {
	case 0:
	case 2:
		b.Test = Test{Package: words[0], Run: words[1]}
	default:
		return Info{}, fmt.Errorf(`%s has an invalid test: expected "test: DIRECTORY PATTERN"`, b.Name)
	}
	return b, nil
}

// findReferences returns the calls of On in a file.
func findReferences(file string, lines []string) []reference {
	var references []reference
	for i, line := range lines {
		if strings.HasPrefix(line, "#") {
			continue
		}
		for _, m := range callOfOn.FindAllStringSubmatch(line, -1) {
			references = append(references, reference{Origin{file, i + 1}, m[1]})
		}
	}
	return references
}

// fold returns the same string for the name of a bug and for its constant.
func fold(name string) string { return strings.ToLower(strings.ReplaceAll(name, "-", "")) }

// checkBugs checks that numbers and names are unique. The bugs must be sorted.
func (c *Catalog) checkBugs() error {
	named := map[string]Info{}
	for i, b := range c.Bugs {
		if other, taken := named[fold(b.Name)]; taken {
			return fmt.Errorf("%s: the name %s is also used at %s", b.Origin, b.Name, other.Origin)
		}
		named[fold(b.Name)] = b
		if i > 0 && c.Bugs[i-1].Bug == b.Bug {
			next := c.Bugs[len(c.Bugs)-1].Bug + 1
			return fmt.Errorf("%s: the number %d is also used at %s: give the new bug the number %d",
				b.Origin, b.Bug, c.Bugs[i-1].Origin, next)
		}
	}
	return nil
}

// resolve fills in Constants, and checks that no bug is unknown or unused.
func (c *Catalog) resolve(references []reference) error {
	named := map[string]Info{}
	for _, b := range c.Bugs {
		named[fold(b.Name)] = b
	}
	used := map[Bug]bool{} // bugs used by the file that declares the bug
	for _, r := range references {
		b, ok := named[fold(r.constant)]
		if !ok {
			return fmt.Errorf("%s: the bug planted.%s is not declared", r.origin, r.constant)
		}
		c.Constants[r.constant] = b.Bug
		if r.origin.File == b.Origin.File {
			used[b.Bug] = true
		}
	}
	for _, b := range c.Bugs {
		if !used[b.Bug] {
			return fmt.Errorf("%s: %s has no mutation in this file", b.Origin, b.Name)
		}
	}
	return nil
}

// WithProfile returns the text of a mutation file in which the named bug has a new profile. If the
// file does not declare that bug, the text is unchanged.
func WithProfile(text, name, profile string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		m := bugLine.FindStringSubmatch(line)
		if m == nil || m[2] != name {
			continue
		}
		fields := leadingFields(lines[i+1:])
		old := slices.IndexFunc(fields, func(field string) bool { return strings.HasPrefix(field, "profile:") })
		if old >= 0 {
			lines[i+1+old] = "profile: " + profile
		} else {
			lines = slices.Insert(lines, i+1+len(fields), "profile: "+profile)
		}
		break
	}
	return strings.Join(lines, "\n")
}
