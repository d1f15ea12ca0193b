package tidy

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

var (
	// unportable matches the names that compile on Windows, but do not work there as on Unix.
	unportable = regexp.MustCompile(`^((syscall|unix)\.E[A-Z0-9]+|vfs\.Default|os\.Rename)$`)
	// mayBeUnportable matches the files that handle the difference, or are not built for Windows.
	// raftlog only compares a file system with vfs.Default.
	mayBeUnportable = regexp.MustCompile(`^internal/support/platform/|_(linux|unix)\.go$|/datadir/disk\.go$|/raftlog/segment\.go$`)
)

func unportableNames(f *ast.File) (names []*ast.SelectorExpr) {
	ast.Inspect(f, func(n ast.Node) bool {
		if name, ok := n.(*ast.SelectorExpr); ok && unportable.MatchString(types.ExprString(name)) {
			names = append(names, name)
		}
		return true
	})
	return names
}

// Windows never returns a Unix error number, and refuses to rename a file that is open.
func TestProductUsesPackagePlatform(t *testing.T) {
	all := load(t, "../..", func(string, string) {})
	for _, f := range all.files {
		if f.test || isLab(f.dir) || mayBeUnportable.MatchString(f.path) {
			continue
		}
		for _, name := range unportableNames(f.File) {
			t.Errorf("%s:%d: %s does not work on Windows; use package platform, or datadir.Disk", f.path, all.line(name.Pos()), types.ExprString(name))
		}
	}
}

func TestUnportableNamesAreFound(t *testing.T) {
	for code, want := range map[string]int{
		`errors.Is(err, syscall.EADDRINUSE)`:           1,
		`_ = err == unix.ENOSPC || err == syscall.EIO`: 2,
		`datadir.Open(vfs.Default, path, id)`:          1,
		`errors.As(err, new(syscall.Errno))`:           0,
	} {
		f, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() { "+code+" }", 0)
		require.NoError(t, err)
		require.Len(t, unportableNames(f), want, code)
	}
}
