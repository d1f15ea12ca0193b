package tidy

import (
	"go/ast"
	"go/types"
	"strings"
	"testing"
)

// orderMark exempts an iteration over a map. It must be in a comment on the same line or directly
// above, together with the reason.
const orderMark = "order does not matter"

// mapOrder checks that Pure and Ordered packages do not depend on the iteration order of maps. It
// reports each range over a map, and each iterator of package maps that is not sorted at once,
// unless it has orderMark.
func (t *tree) mapOrder(tt *testing.T) {
	tt.Helper()
	typed := t.typeCheck(tt, isOrdered)
	for _, f := range typed.files {
		t.checkMapIterations(f, typed.info)
	}
}

// checkMapIterations applies the rule of mapOrder to one file.
func (t *tree) checkMapIterations(f *ast.File, info *types.Info) {
	marks := map[int]bool{} // the lines that orderMark exempts
	for _, g := range f.Comments {
		if strings.Contains(strings.ReplaceAll(g.Text(), "\n", " "), orderMark) {
			marks[t.line(g.Pos())], marks[t.line(g.End())+1] = true, true
		}
	}
	say := func(n ast.Node, what string) {
		if !marks[t.line(n.Pos())] {
			t.reportf(n.Pos(), "map-order", "%s: sort the keys, or say why in a comment: // %s: ...", what, orderMark)
		}
	}
	sorted := map[ast.Node]bool{}
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.RangeStmt:
			if isMap(info.Types[n.X].Type) {
				say(n, "a range over a map")
			}
		case *ast.CallExpr:
			switch name := called(info, n); name {
			case "slices.Sorted", "slices.SortedFunc", "slices.SortedStableFunc":
				sorted[ast.Unparen(n.Args[0])] = true
			case "maps.Keys", "maps.Values", "maps.All", "maps.DeleteFunc":
				if !sorted[n] {
					say(n, name+" goes in map order")
				}
			}
		}
		return true
	})
}

// isMap reports whether ranging over a type goes in map order. A type parameter is a map if its constraint is, as in ~map[K]V.
func isMap(t types.Type) bool {
	if t == nil {
		return false
	}
	switch u := t.Underlying().(type) {
	case *types.Map:
		return true
	case *types.Interface:
		for e := range u.EmbeddedTypes() {
			e := e
			if union, ok := e.(*types.Union); ok {
				e = union.Term(0).Type() // a union that can be ranged over has one underlying type
			}
			if e != t && isMap(e) {
				return true
			}
		}
	}
	return false
}

// called returns "package.Func" of a call to another package's function.
func called(info *types.Info, call *ast.CallExpr) string {
	fun := ast.Unparen(call.Fun)
	if x, ok := fun.(*ast.IndexExpr); ok {
		fun = x.X
	}
	if sel, ok := fun.(*ast.SelectorExpr); ok {
		if f, ok := info.Uses[sel.Sel].(*types.Func); ok && f.Pkg() != nil {
			return f.Pkg().Path() + "." + f.Name()
		}
	}
	return ""
}
