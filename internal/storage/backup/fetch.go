package backup

import (
	"bytes"
	"context"
	"io"
	"iter"

	"golang.org/x/sync/errgroup"
)

// Requests is how many requests a task sends to a store at once. Frequent backups leave many small
// files, and each of them takes a round trip to a remote store.
const Requests = 32

const (
	// smallFileRows is the size up to which a file is fetched before its turn: 1 MiB of rows. A
	// larger one takes longer to process than to request.
	smallFileRows = 8 << 10
	// smallFileBytes allows for rows that do not compress. With Requests, it bounds the memory that
	// one reader uses for fetched files.
	smallFileBytes = smallFileRows*rowSize + 4<<10
)

// An opener returns the content of one file, with the errors of Store.Open.
type opener func() (io.ReadCloser, error)

// fetch yields files in order, and downloads the next small ones while the caller works. A failed
// download is reported only when its file is opened. No download outlasts the loop.
func fetch(ctx context.Context, store Store, files []File) iter.Seq2[File, opener] {
	return func(yield func(File, opener) bool) {
		ctx, cancel := context.WithCancel(ctx)
		var downloads errgroup.Group
		defer func() {
			cancel()
			_ = downloads.Wait() // the openers have the errors
		}()
		var ahead []chan opener // for files[i:]
		for i, f := range files {
			for _, next := range files[i+len(ahead) : min(i+Requests, len(files))] {
				fetched := make(chan opener, 1)
				ahead = append(ahead, fetched)
				downloads.Go(func() error {
					fetched <- next.download(ctx, store)
					return nil
				})
			}
			if !yield(f, <-ahead[0]) {
				return
			}
			ahead = ahead[1:]
		}
	}
}

// download reads the file into memory if it is small. Otherwise its opener streams it from the store.
func (f File) download(ctx context.Context, store Store) opener {
	stream := func() (io.ReadCloser, error) { return store.Open(ctx, f.Name) }
	if f.To-f.From > smallFileRows {
		return stream
	}
	content, err := stream()
	if err != nil {
		return func() (io.ReadCloser, error) { return nil, err }
	}
	defer func() { _ = content.Close() }() // it was only read
	data, err := io.ReadAll(io.LimitReader(content, smallFileBytes+1))
	if len(data) > smallFileBytes { // its name is wrong
		return stream
	}
	var fetched io.Reader = bytes.NewReader(data)
	if err != nil {
		fetched = io.MultiReader(fetched, failedRead{err})
	}
	return func() (io.ReadCloser, error) { return io.NopCloser(fetched), nil }
}

// failedRead repeats the error that has ended a download.
type failedRead struct{ err error }

func (r failedRead) Read([]byte) (int, error) { return 0, r.err }
