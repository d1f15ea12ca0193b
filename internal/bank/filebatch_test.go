package bank

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A batch that is resumed under other ids pays its lines again, so these must never change.
func TestIDsOfFilesAreFixed(t *testing.T) {
	may := NewFileBatch("may")
	require.Equal(t, "79CZFKG0T5WBZV8B98ENE01WGR", SeenMarker("103").String())
	require.Equal(t, "0CEYX3JSX56VGZJ419NGR01C0F", FileID("2026-05-ben").String())
	require.Equal(t, "2EE3N66H24X8F56QZ7J3KH8EVZ", may.marker(FileIDs).String())
	require.Equal(t, "4XJGZPBX6BJPHYA0K47P6HW7QW", may.lengthMarker(11).String())
	require.Equal(t, "6E278XR5DXTD6GS8TC5EYCHZD4", undoneMarker(may.ID(1)).String())
}

func TestBatchIDs(t *testing.T) {
	// Ids depend on the name and the line, and on nothing else.
	named := NewFileBatch("payday")
	require.Equal(t, named.ID(7), NewFileBatch("payday").ID(7))
	require.NotEqual(t, named.ID(7), named.ID(8))
	require.NotEqual(t, named.ID(7), NewFileBatch("payday-2").ID(7))

	// If the name is a ULID, the ids begin with its time.
	drawn := NewFileBatch("01j9zq6x3k4m8n2p5r7t9v1w3y")
	require.Equal(t, "01J9ZQ6X3K4M8N2P5R7T9V1W3Y", drawn.Name)
	require.Equal(t, "01J9ZQ6X3", drawn.ID(1).String()[:9])
	require.NotEqual(t, drawn.ID(1), drawn.ID(2))
}
