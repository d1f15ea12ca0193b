package ledger

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestUnknownFormats checks that data from another version is reported as such, and never as invalid.
func TestUnknownFormats(t *testing.T) {
	entryWith := func(c Command, offset int, value byte) error {
		data := EncodeEntry(&Entry{Commands: []Command{c}})
		data[offset] = value
		_, err := DecodeEntry(data)
		return err
	}
	checkpointOf := func(version byte) error {
		_, err := Restore(1, &memoryHistory{}, nil, Saved{Head: append([]byte(checkpointMagic), version)})
		return err
	}
	rowWith := func(offset int, value byte) error {
		var b [RowSize]byte
		b[96] = byte(RowGenesis)
		b[offset] = value
		return new(Row).Decode(b[:])
	}
	transfer := Command{Kind: CmdTransfer, Records: []Record{Transfer{ID: testID(1), Debit: 1, Credit: 2, Amount: Units(1)}.Record()}}
	change := Command{Kind: CmdChange, Changes: []Change{RaiseLevel(Level)}}
	const (
		item    = entryHeaderSize + commandHeaderSize
		migrate = ": it was written by raftbank 0.1. Keep the data as it is, and migrate it with raftbank restore OLD --to NEW (see docs/releases/migrate-from-0.1.0.md)"
		older   = ": it was written by an older version of raftbank. Keep the data as it is: that version can still read it"
		newer   = ": it was written by a newer version. Keep the data as it is, and start the newer raftbank"
	)
	for _, c := range []struct {
		err  error
		want string
	}{
		{entryWith(transfer, 0, 1), "the log entry has format version 1, but this program reads only version 3" + migrate},
		{entryWith(transfer, 0, 2), "the log entry has format version 2, but this program reads only version 3" + older},
		{entryWith(transfer, 0, 4), "the log entry has format version 4, but this program reads only version 3" + newer},
		{entryWith(transfer, entryHeaderSize, 250), "unknown command kind 250" + newer},
		{entryWith(transfer, item+RecordSize-1, 200), "unknown record kind 200" + newer},
		{entryWith(change, item+4, 200), "unknown change kind 200" + newer},
		{entryWith(change, item+5, 200), "requires format level 200, but this program supports only up to level 8" + newer},
		{checkpointOf(2), "the ledger checkpoint has format version 2, but this program reads only versions 4 to 12" + migrate},
		{checkpointOf(3), "the ledger checkpoint has format version 3, but this program reads only versions 4 to 12" + older},
		{checkpointOf(13), "the ledger checkpoint has format version 13, but this program reads only versions 4 to 12" + newer},
		{rowWith(96, 200), "unknown row kind 200" + newer},
		{rowWith(99, 128), "unknown row flags 128" + newer},
		{rowWith(RecordSize-1, 200), "unknown record kind 200" + newer},
	} {
		require.ErrorIs(t, c.err, ErrFormat, c.want)
		require.NotErrorIs(t, c.err, ErrBadEntry)
		require.NotErrorIs(t, c.err, ErrBadState)
		require.NotErrorIs(t, c.err, errRow)
		require.True(t, strings.HasSuffix(c.err.Error(), c.want), "%q must end with %q", c.err, c.want)
	}

	// No version writes a kind of zero.
	for _, err := range []error{entryWith(transfer, entryHeaderSize, 0), entryWith(change, item+4, 0), rowWith(96, 0)} {
		require.Error(t, err)
		require.NotErrorIs(t, err, ErrFormat)
	}
}
