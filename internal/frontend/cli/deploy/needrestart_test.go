package deploy

import (
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestNeedrestartSkipsEveryUnit: installing the package must not restart any of its services.
func TestNeedrestartSkipsEveryUnit(t *testing.T) {
	conf, err := os.ReadFile("../../../../packaging/deb/needrestart.conf")
	require.NoError(t, err)
	rule := regexp.MustCompile(`\{qr\((.*)\)\} = 0;`).FindSubmatch(conf)
	units, err := os.ReadDir("systemd")
	require.NoError(t, err)
	require.NotNil(t, rule)
	require.NotEmpty(t, units)
	for _, unit := range units {
		require.Regexp(t, string(rule[1]), unit.Name(), "needrestart would restart this unit")
	}
}
