package client

import (
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

func TestCallersShareARefreshOfTheChart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var cache chartCache
		var reads, returned atomic.Int32
		answer := make(chan struct{})
		for range 10 {
			go func() {
				cache.shareRefresh(t.Context(), func() {
					reads.Add(1)
					<-answer
				})
				returned.Add(1)
			}()
		}

		// All ten callers wait for the answer.
		synctest.Wait()
		require.Zero(t, returned.Load())

		// One read serves them all.
		close(answer)
		synctest.Wait()
		require.Equal(t, int32(1), reads.Load())
		require.Equal(t, int32(10), returned.Load())
		require.True(t, cache.shareRefresh(t.Context(), func() {}), "a later caller did not refresh")
	})
}
