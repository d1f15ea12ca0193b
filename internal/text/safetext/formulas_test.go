package safetext

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestApostrophesCanBeRemoved(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringMatching(`[a'=＝@;" (-]{0,8}`).Draw(t, "text")
		safe := addApostrophes(text)

		require.Equal(t, safe, CSVCell(safe), "a formula is left")
		require.Equal(t, text, RemoveApostrophes(safe))
	})
}

// addApostrophes protects a text as the rejected files of earlier releases did.
func addApostrophes(text string) string {
	return editPieces(text, func(piece string, first bool) string {
		if isFormula(strings.TrimLeft(piece, "'"), first) {
			return "'" + piece
		}
		return piece
	})
}
