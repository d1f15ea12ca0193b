package overlay

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"raftbank/lab/planted"
)

// Mutations is the directory of the mutation files, relative to the root of the repository.
const Mutations = "lab/planted/mutations"

// constantsFile is the file with the bugs' constants. It exists only in the overlay.
const constantsFile = "lab/planted/constants.go"

// Write applies the mutations to the repository at root and writes the changed files to dir. It
// returns the path to pass to go build -overlay. The repository is not modified.
func Write(root, dir string) (string, error) {
	files, err := Apply(root)
	if err != nil {
		return "", err
	}
	if root, err = filepath.Abs(root); err != nil {
		return "", err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return "", err
	}
	replace := map[string]string{}
	for path, text := range files {
		mutated := filepath.Join(dir, strings.ReplaceAll(path, "/", "-"))
		if err := os.WriteFile(mutated, []byte(text), 0o600); err != nil {
			return "", err
		}
		replace[filepath.Join(root, path)] = mutated
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	name := filepath.Join(dir, "overlay.json")
	return name, os.WriteFile(name, text, 0o600)
}

// Apply returns the text of every file that the mutations change or add, by its path relative to
// root. The error lists every mutation that does not apply.
func Apply(root string) (map[string]string, error) {
	dir := filepath.Join(root, Mutations)
	catalog, err := planted.Read(os.DirFS(dir))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", dir, err)
	}
	files := catalog.Added
	files[constantsFile] = declareConstants(catalog.Constants)
	byPath := map[string][]planted.Mutation{}
	for _, m := range catalog.Mutations {
		byPath[m.Path] = append(byPath[m.Path], m)
	}
	var errs []error
	for _, path := range slices.Sorted(maps.Keys(byPath)) {
		source, err := os.ReadFile(filepath.Join(root, path))
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", byPath[path][0].Origin, err))
			continue
		}
		files[path], err = mutate(string(source), byPath[path])
		errs = append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return nil, fmt.Errorf("%w\nupdate each mutation in %s so that it plants the same bug in the current code", err, Mutations)
	}
	return files, nil
}

// declareConstants returns the text of constantsFile.
func declareConstants(constants map[string]planted.Bug) string {
	var text strings.Builder
	text.WriteString("package planted\n\n")
	for _, name := range slices.Sorted(maps.Keys(constants)) {
		fmt.Fprintf(&text, "const %s Bug = %d\n", name, constants[name])
	}
	return text.String()
}

var packageClause = regexp.MustCompile(`(?m)^package \w+`)

// mutate applies mutations to the text of one file.
func mutate(source string, mutations []planted.Mutation) (string, error) {
	lines := strings.Split(source, "\n")
	before, after := make([]string, len(lines)), make([]string, len(lines))
	removed := make([]bool, len(lines))
	var errs []error
	for _, m := range mutations {
		matched, err := find(m, lines)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		next := 0 // index in matched
		for _, line := range m.Lines {
			switch {
			case code(line[1:]) == "":
			case line[0] == '+' && next == 0:
				before[matched[0]] += line[1:] + "\n"
			case line[0] == '+':
				after[matched[next-1]] += line[1:] + "\n"
			case line[0] == '-' && removed[matched[next]]:
				errs = append(errs, fmt.Errorf("%s: another mutation replaces the same line of %s", m.Origin, m.Path))
				next++
			default:
				removed[matched[next]] = removed[matched[next]] || line[0] == '-'
				next++
			}
		}
	}
	var out strings.Builder
	for i, line := range lines {
		out.WriteString(before[i])
		if !removed[i] {
			out.WriteString(line + "\n")
		}
		out.WriteString(after[i])
	}
	text := out.String()
	if strings.Contains(text, "planted.On(") {
		text = packageClause.ReplaceAllString(text, `$0; import "raftbank/lab/planted"`)
	}
	return text, errors.Join(errs...)
}

// find returns the indexes in lines of the mutation's context and removed lines.
func find(m planted.Mutation, lines []string) ([]int, error) {
	var want, have []string
	var indexes []int
	for _, line := range m.Lines {
		if c := code(line[1:]); line[0] != '+' && c != "" {
			want = append(want, c)
		}
	}
	if len(want) == 0 {
		return nil, fmt.Errorf("%s: the mutation needs a context line or a removed line", m.Origin)
	}
	for i, line := range lines {
		if c := code(line); c != "" {
			have, indexes = append(have, c), append(indexes, i)
		}
	}
	var found []int
	count := 0
	for i := 0; i+len(want) <= len(have); i++ {
		if slices.Equal(have[i:i+len(want)], want) {
			found = indexes[i : i+len(want)]
			count++
		}
	}
	if count != 1 {
		return nil, fmt.Errorf("%s: these lines must occur once in %s, but occur %d times:\n\t%s",
			m.Origin, m.Path, count, strings.Join(want, "\n\t"))
	}
	return found, nil
}

// code returns a line without its comment and with normalized spaces.
func code(line string) string {
	line, _, _ = strings.Cut(line, "//")
	return strings.Join(strings.Fields(line), " ")
}
