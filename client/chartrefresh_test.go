package client

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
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
		synctest.Wait()
		early := returned.Load()
		close(answer)
		synctest.Wait()
		if early != 0 || reads.Load() != 1 || returned.Load() != 10 {
			t.Errorf("%d reads; %d callers returned before the answer, and %d after it", reads.Load(), early, returned.Load())
		}
		if !cache.shareRefresh(t.Context(), func() {}) {
			t.Error("a later caller did not refresh")
		}
	})
}
