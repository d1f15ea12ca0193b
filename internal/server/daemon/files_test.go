package daemon

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestClientLimitFitsTheOpenFileLimit(t *testing.T) {
	for _, c := range []struct {
		limit         uint64
		places        int
		warning, fail string
	}{
		{limit: 0, places: 1024}, // not known
		{limit: 1 << 20, places: 1024},
		{limit: 1536, places: 1024},
		{limit: 1024, places: 512, warning: "the open file limit is 1024, so only 512 clients can connect instead of 1024: raise the limit"},
		{limit: 544, places: 32, warning: "32 clients"},
		{limit: 256, fail: "the open file limit is 256, but a server needs at least 544: raise the limit, for example with ulimit -n 4096"},
	} {
		places, warning, err := clientLimit(c.limit)
		require.Equal(t, c.places, places, "limit %d", c.limit)
		if c.warning == "" {
			require.Empty(t, warning, "limit %d", c.limit)
		} else {
			require.Contains(t, warning, c.warning, "limit %d", c.limit)
		}
		if c.fail == "" {
			require.NoError(t, err, "limit %d", c.limit)
		} else {
			require.ErrorContains(t, err, c.fail, "limit %d", c.limit)
		}
	}
}
