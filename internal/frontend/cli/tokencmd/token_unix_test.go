//go:build unix

package tokencmd_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// createInto runs token create with a file as its standard output. It returns the file's mode
// afterwards, and the standard error.
func createInto(t *testing.T, out *os.File, flags ...string) (fs.FileMode, string) {
	var errs bytes.Buffer
	a := app.New(strings.NewReader(""), out, &errs)
	a.Getenv = func(string) string { return "" }
	args := append([]string{"token", "create", "shop", "-q", "--rights=read", "--key-file", clitest.NewTestKey(t)}, flags...)
	require.Equal(t, exit.OK, cli.Run(t.Context(), a, args), &errs)
	info, err := out.Stat()
	require.NoError(t, err)
	return info.Mode().Perm(), errs.String()
}

// openWithMode opens a file, which it creates if necessary, and sets its mode.
func openWithMode(t *testing.T, name string, mode fs.FileMode) *os.File {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, mode)
	require.NoError(t, err)
	t.Cleanup(func() { _ = f.Close() })
	require.NoError(t, f.Chmod(mode))
	return f
}

func TestARedirectedTokenIsPrivate(t *testing.T) {
	for name, x := range map[string]struct {
		mode   fs.FileMode
		format string
	}{
		"umask 022": {0o644, "plain"},
		"umask 027": {0o640, "plain"},
		"JSON":      {0o664, "json"},
	} {
		t.Run(name, func(t *testing.T) {
			out := openWithMode(t, filepath.Join(t.TempDir(), "shop.token"), x.mode)
			require.NoError(t, out.Chown(-1, os.Getegid())) // BSD takes the directory's group
			mode, errs := createInto(t, out, "-o", x.format)
			require.Equal(t, fs.FileMode(0o600), mode)
			require.Empty(t, errs)
		})
	}
}

// A service that reads its token through its group must still be able to after a renewal by hand.
func TestATokenFileStaysSharedWithAChosenGroup(t *testing.T) {
	out := openWithMode(t, filepath.Join(t.TempDir(), "shop.token"), 0o640)
	if err := out.Chown(-1, os.Getegid()+1); err != nil {
		t.Skip(err)
	}
	mode, _ := createInto(t, out)
	require.Equal(t, fs.FileMode(0o640), mode)
}

func TestAPipeKeepsItsMode(t *testing.T) {
	name := filepath.Join(t.TempDir(), "pipe")
	require.NoError(t, syscall.Mkfifo(name, 0o600))
	mode, errs := createInto(t, openWithMode(t, name, 0o666))
	require.Equal(t, fs.FileMode(0o666), mode)
	require.Empty(t, errs)
}

func TestATokenIsPrintedEvenIfItsFileCannotBeMadePrivate(t *testing.T) {
	// Permissions would not stop root, but a closed file fails for every user.
	closed := openWithMode(t, filepath.Join(t.TempDir(), "shop.token"), 0o644)
	require.NoError(t, closed.Close())
	var out, errs bytes.Buffer
	a := app.New(strings.NewReader(""), &out, &errs)
	a.Getenv = func(string) string { return "" }
	a.Screen = closed

	code := cli.Run(t.Context(), a, []string{"token", "create", "shop", "-q", "--rights=read", "--key-file", clitest.NewTestKey(t)})
	require.Equal(t, exit.OK, code)
	require.Contains(t, out.String(), "eyJ")
	require.Contains(t, errs.String(), "chmod 600")
}
