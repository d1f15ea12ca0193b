package backup

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
)

// oneFile is a store in which every name has the same content. It keeps the fuzzer off the disk.
type oneFile struct {
	Dir
	content []byte
}

func (s oneFile) Open(context.Context, string) (io.ReadCloser, error) {
	return io.NopCloser(bytes.NewReader(s.content)), nil
}

// FuzzReadPoint checks that the inherited rows of an accepted point can be traced to older clusters.
// Otherwise Rows.Read would panic, or recurse without end.
func FuzzReadPoint(f *testing.F) {
	const split = `{"format":2,"bank":"b","cut":1,"shards":[{"shard":1,"rows":9,"totals":[{}]},` +
		`{"shard":2,"rows":7,"totals":[{}],"split_from":%d,"inherited_rows":%d}]}`
	f.Add(fmt.Appendf(nil, split, 1, 5))
	f.Add(fmt.Appendf(nil, split, 1, 8)) // more rows than it has
	f.Add(fmt.Appendf(nil, split, 2, 5)) // from itself
	f.Add(fmt.Appendf(nil, split, 0, 5)) // from no cluster
	f.Add([]byte(`{"format":3}`))
	f.Fuzz(func(t *testing.T, content []byte) {
		const name = "2026-12-24T18-00-00.000Z.json"
		p, err := readPoint(t.Context(), oneFile{content: content}, name)
		if err != nil {
			require.ErrorContains(t, err, name)
			return
		}
		require.NotEmpty(t, p.Shards)
		for _, s := range p.Shards {
			if s.Inherited == 0 {
				continue
			}
			parent := p.Shard(s.Parent)
			require.NotNil(t, parent)
			require.Less(t, parent.Shard, s.Shard)
			require.LessOrEqual(t, s.Inherited, parent.Rows)
			require.LessOrEqual(t, s.Inherited, s.Rows)
		}
	})
}

// FuzzReadRows checks that a file of rows is accepted exactly if it decompresses to the right header
// and the number of rows in its name, and that the reader then returns those rows.
func FuzzReadRows(f *testing.F) {
	file := span{name: "C1.rows", first: 5, end: 7}
	head, err := header(testBank, 1, file.first)
	require.NoError(f, err)
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1))
	require.NoError(f, err)
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
	require.NoError(f, err)
	defer decoder.Close()

	valid := slices.Concat(head, row(5), row(6))
	f.Add(valid, true)
	f.Add(valid[:len(valid)-1], true)
	f.Add(slices.Concat(valid, row(7)), true)
	f.Add(encoder.EncodeAll(valid, nil), false)
	f.Fuzz(func(t *testing.T, content []byte, compress bool) {
		// Compressing the input gets it past zstd's checksum.
		if compress {
			content = encoder.EncodeAll(content, nil)
		}
		var got []byte
		readErr := file.read(bytes.NewReader(content), testBank, Range{Shard: 1, From: file.first, To: file.end}, func(raw []byte) error {
			got = append(got, raw...)
			return nil
		})

		// Decompress the file independently, up to the first byte too many.
		require.NoError(t, decoder.Reset(bytes.NewReader(content)))
		plain, err := io.ReadAll(io.LimitReader(decoder, int64(len(valid)+1)))
		intact := err == nil && len(plain) == len(valid) && bytes.HasPrefix(plain, head)
		if !intact {
			require.ErrorContains(t, readErr, file.name)
			return
		}
		require.NoError(t, readErr)
		require.Equal(t, plain[len(head):], got)
	})
}

// FuzzNamesOfRowFiles checks that a listing finds a row exactly if the name of some file covers it.
func FuzzNamesOfRowFiles(f *testing.F) {
	f.Add("C1-000000000000-000000000009.rows C1-000000000002-000000000004.rows HEAD", uint64(5))
	f.Add("C1-0-3.rows C2-3-9.rows C1-9-3.rows C1-3-9.rows.tmp", uint64(3))
	f.Fuzz(func(t *testing.T, names string, row uint64) {
		rows := newRows(Dir(""), strings.Fields(names))
		var covering []string
		for _, file := range rows.files {
			if file.Shard == 1 && file.From <= row && row < file.To {
				covering = append(covering, file.Name)
			}
		}
		if found, ok := rows.at(1, row); ok {
			require.Contains(t, covering, found.name)
		} else {
			require.Empty(t, covering)
		}
	})
}
