package main

import (
	"encoding/json"
	"fmt"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// runOnFakeClock runs f in a synctest bubble, prints its result as JSON, and ends the process.
//
// The bubble's clock advances only while all of its goroutines wait for each other or for timers. So
// all background work of one tick ends before the next tick, however slow the machine is. A goroutine
// that waits for a socket, or for a channel that was made outside the bubble, stops the clock.
func runOnFakeClock(f func() (report, error)) {
	run := func(*testing.T) {
		time.Sleep(time.Until(time.Date(2030, time.January, 1, 12, 0, 0, 0, time.UTC)))
		r, err := f()
		if err == nil {
			err = json.NewEncoder(os.Stdout).Encode(r)
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, "speedgate:", err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	// Only a test can start a bubble.
	test := testing.InternalTest{Name: "speedgate", F: func(t *testing.T) { synctest.Test(t, run) }}
	matchAll := func(_, _ string) (bool, error) { return true, nil }
	testing.Main(matchAll, []testing.InternalTest{test}, nil, nil)
}

// passTime advances the bubble's clock, and returns when the work that became due has been done.
func passTime(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}
