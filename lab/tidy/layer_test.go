package tidy

import (
	"fmt"
	"go/types"
	"maps"
	"slices"
	"strings"
	"testing"
)

const frontends = "internal/frontend/"

// allowance lets frontends make some calls without package bank.
type allowance struct {
	why   string
	where string // prefix of the files' paths below internal/frontend; "": all
	calls string // separated by spaces, each as Type.Method or package.Function
}

// layer reports each use of the client by a frontend that is not allowed, and each allowed call
// that no frontend makes.
func (t *tree) layer(tt *testing.T, allowed []allowance) {
	tt.Helper()
	typed := t.typeCheck(tt, func(dir string) bool { return strings.HasPrefix(dir, frontends) })
	client, err := typed.importer.Import("raftbank/client")
	if err != nil {
		tt.Fatal(err)
	}
	tools, err := typed.importer.Import("raftbank/internal/opsclient")
	if err != nil {
		tt.Fatal(err)
	}
	guarded := guardedMethods(client)
	maps.Copy(guarded, guardedMethods(tools))
	used := make([][]string, len(allowed))
	for name, object := range typed.info.Uses {
		call := clientCall(object, guarded)
		if call == "" {
			continue
		}
		file := t.fset.Position(name.Pos()).Filename
		i := slices.IndexFunc(allowed, func(a allowance) bool {
			return strings.HasPrefix(file, frontends+a.where) && slices.Contains(strings.Fields(a.calls), call)
		})
		if i < 0 {
			t.reportf(name.Pos(), "layer", "a frontend must not use %s; call internal/bank, or give a reason in lab/tidy/allowed_test.go", call)
			continue
		}
		used[i] = append(used[i], call)
	}
	for i, a := range allowed {
		for call := range strings.FieldsSeq(a.calls) {
			if !slices.Contains(used[i], call) {
				t.problems = append(t.problems, fmt.Sprintf("%s: layer: is no longer used for %q; remove it from lab/tidy/allowed_test.go", call, a.why))
			}
		}
	}
}

// guardedMethods names the methods that can reach the bank: all those of Client, and those of the
// package's other exported types that take a context.
func guardedMethods(client *types.Package) map[*types.Func]string {
	guarded := map[*types.Func]string{}
	for _, name := range client.Scope().Names() {
		typeName, ok := client.Scope().Lookup(name).(*types.TypeName)
		if !ok || !typeName.Exported() {
			continue
		}
		for selection := range types.NewMethodSet(types.NewPointer(typeName.Type())).Methods() {
			m := selection.Obj().(*types.Func)
			if name == "Client" || guarded[m] == "" && takesContext(m.Signature()) {
				guarded[m] = name + "." + m.Name()
			}
		}
	}
	return guarded
}

// clientCall returns the name under which the use of an object must be allowed, or "" if its use is
// unrestricted.
func clientCall(object types.Object, guarded map[*types.Func]string) string {
	signature, callable := object.Type().Underlying().(*types.Signature)
	pkg := object.Pkg()
	if !callable || pkg == nil {
		return ""
	}
	method, _ := object.(*types.Func)
	if name := guarded[method]; name != "" {
		return name
	}
	if method != nil && signature.Recv() != nil && types.IsInterface(signature.Recv().Type()) {
		for m, name := range guarded {
			if m.Name() == method.Name() && fits(m.Signature().Params(), signature.Params()) && fits(m.Signature().Results(), signature.Results()) {
				return name
			}
		}
		return ""
	}
	if strings.HasPrefix(pkg.Path(), "raftbank/internal/client/") || pkg.Path() == "raftbank/client" && takesContext(signature) {
		return pkg.Name() + "." + object.Name()
	}
	return ""
}

// fits reports whether a method's parameters or results are those that an interface wants. A type
// parameter stands for any type.
func fits(have, want *types.Tuple) bool {
	if have.Len() != want.Len() {
		return false
	}
	for i := range want.Len() {
		_, generic := want.At(i).Type().(*types.TypeParam)
		if !generic && !types.Identical(have.At(i).Type(), want.At(i).Type()) {
			return false
		}
	}
	return true
}

func takesContext(s *types.Signature) bool {
	return s.Params().Len() > 0 && s.Params().At(0).Type().String() == "context.Context"
}
