package api

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAmountSub(t *testing.T) {
	difference, ok := Units(5).Sub(Units(3))
	require.True(t, ok)
	require.Equal(t, Units(2), difference)

	// An amount cannot be negative.
	_, ok = Units(3).Sub(Units(5))
	require.False(t, ok)
}
