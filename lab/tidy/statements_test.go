package tidy

import (
	"go/ast"
	"go/types"
	"slices"
)

// hiddenStatements reports each if statement whose first part sets nothing that the condition
// reads. Such a statement runs unconditionally, but a reader takes it for part of the test.
func (t *tree) hiddenStatements(f *file) {
	ast.Inspect(f.File, func(n ast.Node) bool {
		s, ok := n.(*ast.IfStmt)
		if ok && s.Init != nil && !readsAny(s.Cond, targets(s.Init)) {
			t.reportf(s.Pos(), "statement", "the condition reads nothing that the statement before it sets; give that statement its own line")
		}
		return true
	})
}

// targets returns the source text of the expressions that a statement sets.
func targets(s ast.Stmt) []string {
	var set []string
	switch s := s.(type) {
	case *ast.AssignStmt:
		for _, e := range s.Lhs {
			set = append(set, types.ExprString(e))
		}
	case *ast.IncDecStmt:
		set = append(set, types.ExprString(s.X))
	}
	return set
}

// readsAny reports whether condition contains one of the expressions.
func readsAny(condition ast.Expr, expressions []string) bool {
	for n := range ast.Preorder(condition) {
		if e, ok := n.(ast.Expr); ok && slices.Contains(expressions, types.ExprString(e)) {
			return true
		}
	}
	return false
}
