package safetext

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestApostrophesCanBeRemoved(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringMatching(`[a'=＝@;" (-]{0,8}`).Draw(t, "text")
		safe := AddApostrophes(text)

		require.Equal(t, safe, CSVCell(safe), "a formula is left")
		require.Equal(t, text, RemoveApostrophes(safe))
	})
}
