package tidy

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"strings"
	"testing"
)

var (
	// searches matches the functions of package strings that look for words in their first argument.
	searches = regexp.MustCompile(`^(Contains|HasPrefix|HasSuffix|Cut(Prefix|Suffix)?|Trim(Prefix|Suffix)|(Last)?Index|Replace(All)?|Split(N|Seq)?|EqualFold)$`)
	// forPeople matches the names of fields, methods and variables that hold a message.
	forPeople = regexp.MustCompile(`^(Error|Text|[mM]essage|[dD]etail|[hH]int|[nN]ote)$`)
)

// readsText lists the files that may look into a message, and why.
var readsText = map[string]string{
	"api/error.go":                            "Naming replaces the account number that the client wrote",
	"internal/serverapi/opsapi/health.go":     "does not repeat a server's name that its note begins with",
	"internal/frontend/cli/app/errors.go":     "adapts the commands in a hint to the shell and the demo",
	"internal/frontend/cli/paycmd/payment.go": "replaces the id in a hint with the text that the user typed",
	"internal/config/config.go":               "the TOML library has no error codes",
	"internal/network/protocol2/replies.go":   "0.11.0 identifies refusals only by their words",
	"internal/frontend/httpapi/problem.go":    "the HTTP library has no codes for its validation errors",
	"internal/storage/store/pebblefailure.go": "puts an error of Pebble on one line",
}

// isMessage reports whether an expression is, or is made of, a message for people.
func isMessage(e ast.Expr) bool {
	switch x := e.(type) {
	case *ast.Ident:
		return forPeople.MatchString(x.Name)
	case *ast.SelectorExpr:
		return forPeople.MatchString(x.Sel.Name)
	case *ast.CallExpr:
		return isMessage(x.Fun) || len(x.Args) == 1 && isMessage(x.Args[0])
	}
	return false
}

func isWords(e ast.Expr) bool {
	literal, ok := e.(*ast.BasicLit)
	return ok && literal.Kind == token.STRING && len(literal.Value) > len(`""`)
}

// textMatches returns the places where a file searches a message, or compares it with words.
func textMatches(f *ast.File) (places []token.Pos) {
	ast.Inspect(f, func(n ast.Node) bool {
		found := false
		switch x := n.(type) {
		case *ast.CallExpr:
			call, ok := x.Fun.(*ast.SelectorExpr)
			found = ok && typeText(call.X) == "strings" && searches.MatchString(call.Sel.Name) && isMessage(x.Args[0])
		case *ast.BinaryExpr:
			found = (x.Op == token.EQL || x.Op == token.NEQ) && isMessage(x.X) && isWords(x.Y)
		case *ast.SwitchStmt:
			found = isMessage(x.Tag)
		}
		if found {
			places = append(places, n.Pos())
		}
		return true
	})
	return places
}

// TestNoMatchOnErrorText: the product identifies errors and states by code, so that rewording a
// message changes nothing else. The check goes by names, so it finds the usual forms, not all.
func TestNoMatchOnErrorText(t *testing.T) {
	all := load(t, "../..", func(string, string) {})
	for _, f := range all.files {
		if f.test || isLab(f.dir) || readsText[f.path] != "" {
			continue
		}
		for _, pos := range textMatches(f.File) {
			t.Errorf("%s:%d matches on the text of a message; use a code or a sentinel error: %s", f.path, all.line(pos), strings.TrimSpace(f.lines[all.line(pos)-1]))
		}
	}
}

func TestTextMatchesAreFound(t *testing.T) {
	for code, want := range map[string]int{
		`strings.HasPrefix(m.Text, "lost data: ")`:              1,
		`strings.Contains(strings.ToLower(err.Error()), "eof")`: 1,
		`if e.Message == "refused" {}`:                          1,
		`switch message { case "stopping": }`:                   1,
		`if s.Note == "" || strings.HasPrefix(name, "@") {}`:    0,
	} {
		f, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() { "+code+" }", 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(textMatches(f)); got != want {
			t.Errorf("%s: %d matches found, want %d", code, got, want)
		}
	}
}
