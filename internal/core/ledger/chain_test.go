package ledger

import (
	"crypto/sha256"
	"encoding/binary"
	"testing"

	"github.com/cespare/xxhash/v2"
	"github.com/stretchr/testify/require"
)

func chainAfter(level uint32, data string, state TransferState) chain {
	var c chain
	c.extend(EntryID{Index: 7, Term: 2}, []byte(data), []Result{{State: state}}, level)
	return c
}

func TestChainSeesBytesAndResults(t *testing.T) {
	for _, level := range []uint32{LevelControls, LevelSafeguards} {
		first := chainAfter(level, "entry", Committed)
		for what, other := range map[string]chain{"bytes": chainAfter(level, "entrz", Committed), "results": chainAfter(level, "entry", Aborted)} {
			require.NotEqual(t, first.sum, other.sum, "level %d, other %s", level, what)
			require.NotEqual(t, first.crc, other.crc, "level %d, other %s", level, what)
		}
	}
}

// During a rolling upgrade, the chain is compared with that of servers that hash all bytes.
func TestChainChangesOnlyAfterTheUpgrade(t *testing.T) {
	le := binary.LittleEndian
	for level, covered := range map[uint32][]byte{
		LevelControls:   []byte("entry"),
		LevelSafeguards: le.AppendUint64(nil, xxhash.Sum64String("entry")),
	} {
		link := make([]byte, sha256.Size)
		link = le.AppendUint64(link, 7)
		link = le.AppendUint64(link, 2)
		link = append(link, covered...)
		link = append(link, 0, byte(Committed), 0)
		require.Equal(t, sha256.Sum256(link), chainAfter(level, "entry", Committed).sum, "level %d", level)
	}
}
