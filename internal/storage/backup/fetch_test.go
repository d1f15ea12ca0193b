package backup

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

// hookedStore is a directory whose files are opened by a function.
type hookedStore struct {
	Dir
	open func(ctx context.Context, name string) (io.ReadCloser, error)
}

func (s hookedStore) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	return s.open(ctx, name)
}

// oneRowEach returns a directory with n files of one row.
func oneRowEach(t *testing.T, n uint64) Dir {
	dir := t.TempDir()
	for i := range n {
		write(t, dir, i, i+1)
	}
	return Dir(dir)
}

func nameOfRow(n uint64) string { return FileOf(Range{1, n, n + 1}).Name }

// readUpTo reads the rows before end.
func readUpTo(t *testing.T, s Store, end uint64, each func(raw []byte) error) error {
	rows, err := ListRows(t.Context(), s)
	require.NoError(t, err)
	return rows.Read(t.Context(), &Point{Bank: testBank, Shards: []Shard{{Shard: 1}}}, Range{1, 0, end}, each)
}

func TestAReaderStaysAFixedNumberOfFilesAhead(t *testing.T) {
	const files, wanted = Requests + 5, Requests + 3
	dir := oneRowEach(t, files)
	synctest.Test(t, func(t *testing.T) {
		var opened atomic.Int64
		store := hookedStore{dir, func(ctx context.Context, name string) (io.ReadCloser, error) {
			opened.Add(1)
			return dir.Open(ctx, name)
		}}
		var next int64
		err := readUpTo(t, store, wanted, func(raw []byte) error {
			synctest.Wait() // until no download can proceed
			require.Equal(t, min(next+Requests, wanted), opened.Load())
			require.Equal(t, row(uint64(next)), raw)
			next++
			return nil
		})
		require.NoError(t, err)
		require.EqualValues(t, wanted, next)
	})
}

func TestALargeFileIsNotOpenedBeforeItsTurn(t *testing.T) {
	dir := oneRowEach(t, 1)
	const end = smallFileRows + 2
	write(t, string(dir), 1, end)
	synctest.Test(t, func(t *testing.T) {
		var opened atomic.Int64
		store := hookedStore{dir, func(ctx context.Context, name string) (io.ReadCloser, error) {
			opened.Add(1)
			return dir.Open(ctx, name)
		}}
		stop := errors.New("enough")
		require.ErrorIs(t, readUpTo(t, store, end, func([]byte) error { return stop }), stop)
		require.EqualValues(t, 1, opened.Load())
	})
}

func TestAFileThatIsLargerThanItsNameSaysIsNotKeptInMemory(t *testing.T) {
	dir := oneRowEach(t, 1)
	const size = 4 * smallFileBytes
	first := bytes.NewReader(make([]byte, size))
	contents := []io.Reader{first, strings.NewReader("no rows")}
	store := hookedStore{dir, func(context.Context, string) (io.ReadCloser, error) {
		content := contents[0]
		contents = contents[1:]
		return io.NopCloser(content), nil
	}}
	require.ErrorContains(t, readUpTo(t, store, 1, nil), "is damaged")
	require.Equal(t, smallFileBytes+1, size-first.Len())
}

// An outage must not look like a truncated file, and must not hide the rows before it.
func TestAFailedDownloadIsReportedInItsTurnAndEndsTheOthers(t *testing.T) {
	dir := oneRowEach(t, 5)
	outage := &AccessError{Err: errors.New("outage"), Temporary: true}
	for name, fail := range map[string]func() (io.ReadCloser, error){
		"opening": func() (io.ReadCloser, error) { return nil, outage },
		"reading": func() (io.ReadCloser, error) { return io.NopCloser(iotest.ErrReader(outage)), nil },
	} {
		synctest.Test(t, func(t *testing.T) {
			var ended atomic.Int64
			store := hookedStore{dir, func(ctx context.Context, name string) (io.ReadCloser, error) {
				switch {
				case name < nameOfRow(2):
					return dir.Open(ctx, name)
				case name == nameOfRow(2):
					return fail()
				}
				<-ctx.Done()
				ended.Add(1)
				return nil, ctx.Err()
			}}
			rows := 0
			err := readUpTo(t, store, 5, func([]byte) error {
				rows++
				return nil
			})
			require.ErrorIs(t, err, outage, name)
			require.Equal(t, 2, rows, name)
			require.EqualValues(t, 2, ended.Load(), name)
		})
	}
}

func TestAReaderFollowsAMergeBeyondItsDownloads(t *testing.T) {
	const files = Requests + 3
	dir := oneRowEach(t, files)
	var got, want []byte
	for n := range uint64(files) {
		want = append(want, row(n)...)
	}
	err := readUpTo(t, dir, files, func(raw []byte) error {
		if got == nil {
			write(t, string(dir), 0, files)
			require.NoError(t, os.Remove(filepath.Join(string(dir), nameOfRow(files-2))))
		}
		got = append(got, raw...)
		return nil
	})
	require.NoError(t, err)
	require.Equal(t, want, got)
}
