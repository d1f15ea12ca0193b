package tidy

import (
	"go/ast"
	"go/build"
	"go/importer"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// typedFiles are the files of some packages, with their types.
type typedFiles struct {
	files    []*ast.File
	info     *types.Info
	importer types.Importer // provides the packages that the files import
}

// typeCheck type-checks the wanted packages as they are built on this platform, without their tests.
func (t *tree) typeCheck(tt *testing.T, wanted func(dir string) bool) typedFiles {
	tt.Helper()
	files, paths := map[string][]*ast.File{}, []string{}
	for _, f := range t.files {
		if f.test || !wanted(f.dir) {
			continue
		}
		built, err := build.Default.MatchFile(filepath.Join(t.root, f.dir), path.Base(f.path))
		if built && err == nil {
			files[f.dir] = append(files[f.dir], f.File)
			for _, spec := range f.Imports {
				paths = append(paths, strings.Trim(spec.Path.Value, `"`))
			}
		}
	}
	slices.Sort(paths)
	paths = slices.Compact(paths) // Windows limits the length of a command line
	// Load the imports' export data from the build cache, which is quick after a build.
	out, err := exec.Command("go", append([]string{"list", "-e", "-export", "-deps", "-f", "{{.ImportPath}}={{.Export}}", "--"}, paths...)...).Output()
	if err != nil {
		tt.Fatal(err)
	}
	exports := map[string]string{}
	for line := range strings.Lines(string(out)) {
		name, file, _ := strings.Cut(strings.TrimSpace(line), "=")
		exports[name] = file
	}
	imp := importer.ForCompiler(t.fset, "gc", func(name string) (io.ReadCloser, error) { return os.Open(exports[name]) })
	typed := typedFiles{importer: imp, info: &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Uses: map[*ast.Ident]types.Object{}}}
	for dir, list := range files {
		conf := types.Config{Importer: imp, Error: func(err error) { tt.Errorf("type-check %s: %v", dir, err) }}
		_, _ = conf.Check("raftbank/"+dir, t.fset, list, typed.info) // conf.Error receives the errors
		typed.files = append(typed.files, list...)
	}
	return typed
}
