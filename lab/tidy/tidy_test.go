package tidy

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"
)

// file is one parsed source file.
type file struct {
	*ast.File
	path, dir string // relative to the root, with slashes
	test      bool
	lines     []string
}

// tree is a module's source and the problems found in it, each as "file:line: rule: message".
type tree struct {
	root     string
	fset     *token.FileSet
	files    []*file
	others   map[string]string // the text of files with citingExtensions, by path
	dirs     []string          // the directories with Go files
	problems []string
}

// load parses every Go file of the module at root, and calls document for every Markdown file. It
// skips testdata, node_modules, other modules, and hidden directories other than .ci.
func load(t *testing.T, root string, document func(name, text string)) *tree {
	t.Helper()
	all := &tree{root: root, fset: token.NewFileSet(), others: map[string]string{}}
	err := filepath.WalkDir(root, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			_, notModule := os.Stat(filepath.Join(name, "go.mod"))
			hidden := strings.HasPrefix(d.Name(), ".") && d.Name() != ".ci"
			if name != root && (d.Name() == "testdata" || d.Name() == "node_modules" || hidden || notModule == nil) {
				return filepath.SkipDir
			}
			return nil
		}
		rel, err := filepath.Rel(root, name)
		isOther := d.Type().IsRegular() && slices.Contains(citingExtensions, path.Ext(name))
		if err != nil || path.Ext(name) != ".go" && path.Ext(name) != ".md" && !isOther {
			return err
		}
		text, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		rel = filepath.ToSlash(rel)
		if path.Ext(name) == ".md" {
			document(rel, string(text))
			return nil
		}
		if isOther {
			if utf8.Valid(text) { // skip compiled programs
				all.others[rel] = string(text)
			}
			return nil
		}
		f, err := parser.ParseFile(all.fset, rel, text, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		all.files = append(all.files, &file{f, rel, path.Dir(rel), strings.HasSuffix(rel, "_test.go"), strings.Split(string(text), "\n")})
		if dir := path.Dir(rel); !slices.Contains(all.dirs, dir) {
			all.dirs = append(all.dirs, dir)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func (t *tree) line(pos token.Pos) int { return t.fset.Position(pos).Line }

// reportf records a violation of a rule at a position.
func (t *tree) reportf(pos token.Pos, rule, format string, args ...any) {
	p := t.fset.Position(pos)
	t.problems = append(t.problems, fmt.Sprintf("%s:%d: %s: %s", p.Filename, p.Line, rule, fmt.Sprintf(format, args...)))
}

// check loads the module at root and applies every rule to it.
func check(t *testing.T, root, commandLine string, allowed []allowance) *tree {
	t.Helper()
	documents := map[string]string{}
	all := load(t, root, func(name, text string) { documents[name] = text })
	for _, dir := range all.dirs {
		if height(dir) < 0 {
			all.problems = append(all.problems, dir+": table: is in none of the folders of lab/tidy/rules_test.go")
		}
		documented := false
		for _, f := range all.files {
			if f.dir == dir && !f.test {
				documented = documented || f.Doc != nil && (path.Base(f.path) == "doc.go" || f.Name.Name == "main")
				all.imports(f)
				all.docstrings(f)
			}
		}
		if !documented && slices.ContainsFunc(all.files, func(f *file) bool { return f.dir == dir && !f.test }) {
			all.problems = append(all.problems, dir+": doc: has no doc.go with a package comment")
		}
	}
	for _, f := range all.files {
		all.words(f)
		all.hiddenStatements(f)
		all.citations(f.path, strings.Join(f.lines, "\n"), documents)
		all.index(f)
	}
	for name, text := range all.others {
		all.citations(name, text, documents)
	}
	all.mapOrder(t)
	all.layer(t, allowed)
	all.copies()
	for name := range documents {
		all.links(name, documents)
	}
	if commandLine == "" {
		commandLine = documents["docs/reference/commands.md"] + documents["docs/reference/shell.md"] + documents["lab/README.md"]
	}
	all.commands(commandLine)
	slices.Sort(all.problems)
	return all
}

// clock matches what a pure package must not use even if it may import package time for its types.
var clock = regexp.MustCompile(`^time\.(Now|Since|Until|After|AfterFunc|Sleep|Tick|NewTicker|NewTimer)$`)

// imports checks a file's imports against the order of folders, and the rules of purity.
func (t *tree) imports(f *file) {
	for _, spec := range f.Imports {
		name, _ := strconv.Unquote(spec.Path.Value)
		dir, inside := strings.CutPrefix(name, "raftbank/")
		first, _, _ := strings.Cut(name, "/")
		under := func(s string) bool { return name == s || strings.HasPrefix(name, s+"/") }
		excepted := slices.ContainsFunc(pure[f.dir], func(s string) bool { return strings.HasPrefix(name, s) })
		switch {
		case inside && height(dir) > height(f.dir):
			t.reportf(spec.Pos(), "dependency", "%s must not import %s, which is in a higher folder", f.dir, dir)
		case !isPure(f.dir) || excepted:
		case inside && !isPure(dir), strings.Contains(first, "."):
			t.reportf(spec.Pos(), "dependency", "%s is pure and must not import %s", f.dir, name)
		case slices.ContainsFunc(impure, under):
			t.reportf(spec.Pos(), "purity", "%s is pure and must not import %s", f.dir, name)
		}
	}
	ast.Inspect(f.File, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.SelectorExpr:
			if isPure(f.dir) && clock.MatchString(types.ExprString(n)) {
				t.reportf(n.Pos(), "purity", "%s is pure and must not read the clock", f.dir)
			}
		case *ast.GoStmt, *ast.SelectStmt:
			if isPure(f.dir) {
				t.reportf(n.Pos(), "purity", "%s is pure and must neither start a goroutine nor select", f.dir)
			}
		}
		return true
	})
}

// docstrings checks that every exported name has a doc comment. A comment on a group documents its
// members.
func (t *tree) docstrings(f *file) {
	want := func(name *ast.Ident, docs ...*ast.CommentGroup) {
		if name.IsExported() && f.Name.Name != "main" && !slices.ContainsFunc(docs, func(d *ast.CommentGroup) bool { return d != nil }) {
			t.reportf(name.Pos(), "doc", "exported %s has no docstring", name.Name)
		}
	}
	for _, d := range f.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			if d.Recv == nil || regexp.MustCompile(`^\*?[A-Z]`).MatchString(typeText(d.Recv.List[0].Type)) {
				want(d.Name, d.Doc)
			}
		case *ast.GenDecl:
			for _, s := range d.Specs {
				switch s := s.(type) {
				case *ast.TypeSpec:
					want(s.Name, d.Doc, s.Doc, s.Comment)
				case *ast.ValueSpec:
					for _, n := range s.Names {
						want(n, d.Doc, s.Doc, s.Comment)
					}
				}
			}
		}
	}
}

// typeText returns the name of a receiver's type: "T" for *T or T[K].
func typeText(e ast.Expr) string {
	switch x := e.(type) {
	case *ast.StarExpr:
		return typeText(x.X)
	case *ast.IndexExpr:
		return typeText(x.X)
	case *ast.Ident:
		return x.Name
	}
	return ""
}

// unfinished matches markers of unfinished work, and emptyName matches meaningless package names.
var (
	unfinished = regexp.MustCompile(`\b(TO` + `DO|FIX` + `ME|XXX|HACK)\b`)
	emptyName  = regexp.MustCompile(`^(utils?|common|manager|helpers?|misc|base)(_test)?$`)
)

// maxFileLines keeps each file short enough to read in one sitting.
const maxFileLines = 800

// words checks a file's package name and length, that no comment marks unfinished work, and that
// tests do not call Sleep.
func (t *tree) words(f *file) {
	if emptyName.MatchString(f.Name.Name) {
		t.reportf(f.Name.Pos(), "name", "package %s does not say what is inside", f.Name.Name)
	}
	if len(f.lines) > maxFileLines {
		t.reportf(f.Name.Pos(), "size", "has %d lines; split it", len(f.lines))
	}
	for _, g := range f.Comments {
		for _, c := range g.List {
			if m := unfinished.FindString(c.Text); m != "" {
				t.reportf(c.Pos(), "unfinished", "%s: do it, or say in the documents what is missing", m)
			}
		}
	}
	ast.Inspect(f.File, func(n ast.Node) bool {
		if s, ok := n.(*ast.SelectorExpr); ok && f.test && s.Sel.Name == "Sleep" {
			t.reportf(s.Pos(), "sleep", "wait for the condition, or use ticks or testing/synctest")
		}
		return true
	})
}

// commands checks that a document names, in backquotes, every command and flag of the command line,
// including hidden ones.
func (t *tree) commands(document string) {
	named := map[string]bool{}
	for _, span := range regexp.MustCompile("`[^`\n]+`").FindAllString(document, -1) {
		for _, word := range regexp.MustCompile(`[A-Za-z0-9_-]+`).FindAllString(span, -1) {
			named[strings.TrimLeft(word, "-")] = true
		}
	}
	want := func(pos token.Pos, e ast.Expr) {
		if l, ok := e.(*ast.BasicLit); ok && l.Kind == token.STRING {
			s, _ := strconv.Unquote(l.Value)
			if words := strings.Fields(s); len(words) > 0 && !named[words[0]] {
				t.reportf(pos, "command", "%s is in neither docs/reference/commands.md nor lab/README.md", words[0])
			}
		}
	}
	flag := regexp.MustCompile(`^(String|Bool|Int|Uint|Float|Duration)[A-Za-z0-9]*(Var)?P?$`)
	for _, f := range t.files {
		if f.test || !strings.HasPrefix(f.dir+"/", cliDir+"/") {
			continue
		}
		ast.Inspect(f.File, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.KeyValueExpr:
				if key, ok := n.Key.(*ast.Ident); ok && key.Name == "Use" {
					want(n.Pos(), n.Value)
				}
			case *ast.CallExpr: // fs.StringVar(&x, "name", ...) defines a flag
				sel, ok := n.Fun.(*ast.SelectorExpr)
				at := 0
				if ok && strings.Contains(sel.Sel.Name, "Var") {
					at = 1
				}
				if ok && flag.MatchString(sel.Sel.Name) && len(n.Args) >= at+3 {
					want(n.Pos(), n.Args[at])
				}
			}
			return true
		})
	}
}

// TestRepository applies every rule to this repository.
func TestRepository(t *testing.T) {
	for _, p := range check(t, "../..", "", allowedCalls).problems {
		t.Error(p)
	}
}

// TestRulesFire checks that the rules report exactly the violations in testdata/planted. Most are
// marked there by a comment with "want" and the rule's name.
func TestRulesFire(t *testing.T) {
	all := check(t, "testdata/planted", "`raftbank known --known-flag`; secret", []allowance{
		{why: "used", calls: "Client.Status"},
		{why: "for another frontend, and stale", where: "loadtest/", calls: "Client.Transfer"},
	})
	want := []string{
		"internal/core/shard: doc", "internal/stray: doc", "internal/util: doc", "internal/stray: table", "internal/util: table",
		"internal/util/util.go:1: name", "guide.md:2: link", "guide.md:3: link", "guide.md:3: link", "guide.md:4: link",
		"guide.md:5: link", "guide.md:5: link", "guide.md:6: link", "guide.md:6: link",
		"alerts.yml:4: link", "alerts.yml:5: link", "alerts.yml:6: link", "alerts.yml:8: link",
		"Client.Transfer: layer",
		// These lines cannot have a "want" comment, which would count as their doc comment.
		"internal/core/shard/bad.go:24: doc", "internal/core/shard/bad.go:33: doc",
	}
	for _, f := range all.files {
		for i, line := range f.lines {
			_, rules, _ := strings.Cut(line, "// want ")
			for rule := range strings.FieldsSeq(rules) {
				want = append(want, fmt.Sprintf("%s:%d: %s", f.path, i+1, rule))
			}
		}
	}
	var got []string
	for _, p := range all.problems {
		parts := strings.SplitN(p, ": ", 3)
		got = append(got, parts[0]+": "+parts[1])
	}
	slices.Sort(want)
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
