package tidy

import (
	"go/ast"
	"go/types"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// declaration is a named type of the product, with the file that gives meaning to the names in it.
type declaration struct {
	*ast.TypeSpec
	file *file
}

// declarations are the product's named types, by "directory.Name".
type declarations map[string]declaration

// copies reports each answer type that is declared a second time. An answer type is a struct with
// JSON tags. Two are identical if their fields have the same names, types and JSON tags, in any order.
func (t *tree) copies() {
	all, names := declarations{}, []string(nil)
	for _, f := range t.files {
		if f.test || isLab(f.dir) {
			continue
		}
		ast.Inspect(f.File, func(n ast.Node) bool {
			if s, ok := n.(*ast.TypeSpec); ok {
				all[f.dir+"."+s.Name.Name], names = declaration{s, f}, append(names, f.dir+"."+s.Name.Name)
			}
			return true
		})
	}
	first := map[string]string{}
	for _, name := range names {
		d := all[name]
		if !isAnswer(d.Type) {
			continue
		}
		shape := all.shape(d.file, d.Type, []string{name})
		if first[shape] == "" {
			first[shape] = name
		} else {
			t.reportf(d.Pos(), "copy", "%s is identical to %s; declare it once and use an alias", d.Name.Name, first[shape])
		}
	}
}

func isAnswer(e ast.Expr) bool {
	s, ok := e.(*ast.StructType)
	return ok && slices.ContainsFunc(s.Fields.List, func(f *ast.Field) bool { return jsonTag(f) != "" })
}

func jsonTag(f *ast.Field) string {
	if f.Tag == nil {
		return ""
	}
	tag, _ := strconv.Unquote(f.Tag.Value)
	return reflect.StructTag(tag).Get("json")
}

// shape spells out a type, so that identical types give the same text. It expands aliases and answer
// types, except those in outer, which are being expanded already.
func (all declarations) shape(f *file, e ast.Expr, outer []string) string {
	name := ""
	switch e := e.(type) {
	case *ast.StarExpr:
		return "*" + all.shape(f, e.X, outer)
	case *ast.ArrayType:
		return strings.TrimSuffix(types.ExprString(e), types.ExprString(e.Elt)) + all.shape(f, e.Elt, outer)
	case *ast.MapType:
		return "map[" + all.shape(f, e.Key, outer) + "]" + all.shape(f, e.Value, outer)
	case *ast.StructType:
		var fields []string
		for _, field := range e.Fields.List {
			rest := " " + all.shape(f, field.Type, outer) + " " + jsonTag(field)
			if field.Names == nil {
				fields = append(fields, rest)
			}
			for _, n := range field.Names {
				fields = append(fields, n.Name+rest)
			}
		}
		slices.Sort(fields)
		return "{" + strings.Join(fields, "; ") + "}"
	case *ast.Ident:
		name = f.dir + "." + e.Name
	case *ast.SelectorExpr:
		name = f.imported(types.ExprString(e.X)) + "." + e.Sel.Name
	}
	switch d, ours := all[name]; {
	case !ours:
		return types.ExprString(e)
	case slices.Contains(outer, name):
		return "outer" + strconv.Itoa(len(outer)-slices.Index(outer, name))
	case d.Assign.IsValid():
		return all.shape(d.file, d.Type, outer)
	case isAnswer(d.Type):
		return all.shape(d.file, d.Type, append(outer, name))
	}
	return name
}

// imported returns the directory of the package that a file imports under a name.
func (f *file) imported(name string) string {
	for _, spec := range f.Imports {
		p, _ := strconv.Unquote(spec.Path.Value)
		if spec.Name != nil && spec.Name.Name == name || spec.Name == nil && path.Base(p) == name {
			return strings.TrimPrefix(p, "raftbank/")
		}
	}
	return ""
}
