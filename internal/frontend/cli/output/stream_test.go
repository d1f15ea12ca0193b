package output

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStreamRepeatsItsHeaderOnlyForANewLayout(t *testing.T) {
	var out strings.Builder
	stream := Style{Format: Table, Width: DefaultWidth}.NewStream(&out, "name #amount", "")
	require.NoError(t, stream.Print(nil))
	for _, row := range [][]string{{"ana", "1"}, {"bob", "20"}, {"carmen", "3"}, {"di", "4"}} {
		require.NoError(t, stream.Print([][]string{row}))
	}
	require.Equal(t, `  name  amount
  ana        1
  bob       20
  name    amount
  carmen       3
  di           4
`, out.String())
}
