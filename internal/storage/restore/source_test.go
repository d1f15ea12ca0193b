package restore

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReadAheadKeepsOrderAndErrors(t *testing.T) {
	// The source has more batches than are read ahead. It reuses its buffer, and fails at its end.
	const text = "abcdefghijklmnopqrstuvwxyz"
	errSource, errCallback := errors.New("source"), errors.New("callback")
	read := 0
	rows := readAhead(func(_ int, _, _ uint64, each func([]byte) error) error {
		buffer := make([]byte, 1)
		for read = range len(text) {
			buffer[0] = text[read]
			if err := each(buffer); err != nil {
				return err
			}
		}
		return errSource
	})

	// All batches arrive before the source's error.
	var got []byte
	err := rows(1, 0, 0, func(raw []byte) error {
		got = append(got, raw...)
		return nil
	})
	require.Equal(t, errSource, err)
	require.Equal(t, text, string(got))

	// An error of the callback stops the reading.
	err = rows(1, 0, 0, func([]byte) error { return errCallback })
	require.Equal(t, errCallback, err)
	require.LessOrEqual(t, read, aheadBatches)
}
