//go:build linux || darwin

package platform

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Without this clock, a server takes a wake from sleep for a wrong wall clock, and dates payments
// before the sleep.
func TestSinceBootIsKnown(t *testing.T) {
	ns, ok := SinceBoot()
	require.True(t, ok)
	require.Positive(t, ns)
}
