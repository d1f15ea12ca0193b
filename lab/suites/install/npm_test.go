//go:build install

package install

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestReleaseOfTheNpmPackageHasNoInstallScript packs the package in a clone, as its README and
// packaging/release.sh do. The clone itself needs its script "prepare", or else npm would install
// it from git without building it.
func TestReleaseOfTheNpmPackageHasNoInstallScript(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles the package several times")
	}
	t.Parallel()
	u := newOrigin(t).with("npm_config_audit=false", "npm_config_update_notifier=false", "npm_config_prefer_offline=true")
	const load = `node -p "typeof require('raftbank').Bank"`

	// Not every npm can install a subdirectory, so the package gets a repository of its own.
	clone := t.TempDir()
	u = u.with("CLONE=" + clone)
	u.run(clone, `cp -R "$HOST/raftbank.git/sdk/typescript/." .; git init -q; git add -A; git commit -q -m sdk`)

	u.parallel("from a file", func(u user) {
		// npm passes its flags on to the npm commands in the package's scripts.
		require.Contains(u.t, u.run(clone, "npm pack --dry-run --json 2>/dev/null"), "dist/index.js")
		packed := u.run(clone, "npm pack --json 2>/dev/null")
		require.True(u.t, json.Valid([]byte(packed)), packed)
		require.Empty(u.t, u.run(clone, "git diff"), "packing must leave the clone as it was")

		app := u.t.TempDir()
		printed := u.run(app, `npm init --yes >/dev/null; npm install "$CLONE"/raftbank-*.tgz 2>&1`)
		require.NotContains(u.t, printed, "script")
		scripts := u.run(app, `node -p "Object.keys(require('raftbank/package.json').scripts).join(' ')"`)
		require.NotRegexp(u.t, `prepare|install`, scripts)
		require.Equal(u.t, "function", u.run(app, load))
	})
	u.parallel("from git", func(u user) {
		app := u.t.TempDir()
		u.run(app, `npm init --yes; npm install "git+file://$CLONE"`)
		require.Equal(u.t, "function", u.run(app, load))
	})
}
