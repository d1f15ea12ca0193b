package runcmd_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
)

func TestStartFoundsNoBankIfThatIsForbidden(t *testing.T) {
	var out strings.Builder
	a := app.New(strings.NewReader(""), &out, &out)
	a.Getenv = func(name string) string { return map[string]string{"RAFTBANK_ALLOW_FOUNDING": "false"}[name] }
	dir := filepath.Join(t.TempDir(), "data")
	code := cli.Run(t.Context(), a, []string{"start", "--data-dir", dir})
	require.Equal(t, exit.Usage, code, out.String())
	require.Contains(t, out.String(), "forbids a new bank")
	require.False(t, deploy.Exists(dir))
}
