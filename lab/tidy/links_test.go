package tidy

import (
	"fmt"
	"go/ast"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	link     = regexp.MustCompile(`(?:\]\(|\bsrc(?:set)?=")([^)"\s]+)[)"]`)
	testName = regexp.MustCompile(`\b((?:Test|Fuzz|Example)[A-Z][A-Za-z0-9]+)(\.\.\.)?`)
	place    = regexp.MustCompile("`([a-z/]+\\.go)`: `(\\w+)`")

	// indexPlace matches "NAME in FILE" in a package comment.
	indexPlace = regexp.MustCompile(`(\w+)\s+in\s+([\w/]+\.go)`)

	heading   = regexp.MustCompile(`^#{1,6} +(.*)`)
	notInSlug = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
)

// slug returns the anchor that GitHub gives a heading.
func slug(title string) string {
	return strings.ReplaceAll(notInSlug.ReplaceAllString(strings.ToLower(title), ""), " ", "-")
}

// anchors returns the anchors of a document's headings. A repeated heading gets a number.
func anchors(text string) []string {
	var found []string
	seen, inCode := map[string]int{}, false
	for line := range strings.Lines(text) {
		if strings.HasPrefix(strings.TrimSpace(line), "```") {
			inCode = !inCode
		}
		m := heading.FindStringSubmatch(line)
		if m == nil || inCode {
			continue
		}
		name := slug(m[1])
		if seen[name]++; seen[name] > 1 {
			name = fmt.Sprintf("%s-%d", name, seen[name]-1)
		}
		found = append(found, name)
	}
	return found
}

// links checks that what a document points to exists: files, headings, tests by name (dots stand for
// the rest of a name), and functions that are named after their file.
func (t *tree) links(name string, documents map[string]string) {
	say := func(i int, what string) {
		t.problems = append(t.problems, fmt.Sprintf("%s:%d: link: nothing is at %s", name, i+1, what))
	}
	for i, line := range strings.Split(documents[name], "\n") {
		for _, m := range link.FindAllStringSubmatch(line, -1) {
			if !t.resolves(name, m[1], documents) {
				say(i, m[1])
			}
		}
		for _, m := range testName.FindAllStringSubmatch(line, -1) {
			ownExample := strings.Contains(documents[name], "func "+m[1]+"(")
			if !ownExample && !slices.ContainsFunc(t.files, func(f *file) bool {
				return f.test && slices.ContainsFunc(f.lines, func(l string) bool {
					return strings.HasPrefix(l, "func "+m[1]) && (m[2] != "" || strings.HasPrefix(l, "func "+m[1]+"("))
				})
			}) {
				say(i, m[0])
			}
		}
		for _, m := range place.FindAllStringSubmatch(line, -1) {
			if !slices.ContainsFunc(t.files, func(f *file) bool { return f.path == m[1] && f.declares(m[2]) }) {
				say(i, m[0])
			}
		}
	}
}

// resolves reports whether the target of a link in a document exists. Other sites are not contacted.
func (t *tree) resolves(from, target string, documents map[string]string) bool {
	if strings.Contains(target, "://") {
		return true
	}
	name, anchor, hasAnchor := strings.Cut(target, "#")
	if name == "" {
		name = path.Base(from)
	}
	name = path.Join(path.Dir(from), name)
	if text, isDocument := documents[name]; isDocument && hasAnchor {
		return slices.Contains(anchors(text), anchor)
	}
	_, err := os.Stat(filepath.Join(t.root, name))
	return err == nil
}

// index checks the list under "Where to find things" in a package comment. Each item must have
// the form "Topic: NAME in FILE", and each such file must declare the name.
func (t *tree) index(f *file) {
	_, section, found := strings.Cut(f.Doc.Text(), "# Where to find things")
	if !found {
		return
	}
	for _, item := range strings.Split(section, "\n  - ")[1:] {
		item, _, _ = strings.Cut(item, "\n\n")
		places := indexPlace.FindAllStringSubmatch(item, -1)
		if len(places) == 0 {
			t.reportf(f.Name.Pos(), "link", "the item %q names no place", item)
		}
		for _, m := range places {
			name, target := m[1], m[2]
			if !slices.ContainsFunc(t.files, func(g *file) bool {
				return (g.path == target || g.path == path.Join(f.dir, target)) && g.declares(name)
			}) {
				t.reportf(f.Name.Pos(), "link", "%s does not declare %s", target, name)
			}
		}
	}
}

// declares reports whether a file has a function, method or type with the given name.
func (f *file) declares(name string) bool {
	for n := range ast.Preorder(f.File) {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if n.Name.Name == name {
				return true
			}
		case *ast.TypeSpec:
			if n.Name.Name == name {
				return true
			}
		}
	}
	return false
}
