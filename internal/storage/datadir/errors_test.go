package datadir

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDamageAdvice(t *testing.T) {
	err := fmt.Errorf("open: %w", Damaged("/data/2/MEMBERS", "has %d bytes", 3))
	const what = "/data/2/MEMBERS is damaged: it has 3 bytes"
	require.ErrorIs(t, err, ErrDamaged)
	require.ErrorContains(t, err, what+": keep the directory")
	require.Equal(t, what, DamageText(err))

	// Any other error keeps its text.
	require.Equal(t, ErrLocked.Error(), DamageText(ErrLocked))
}
