package invariant

import (
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
)

// Check panics with msg, formatted with args, unless cond holds. The args are evaluated and boxed
// even if cond holds, so hot paths should pass none, or use an if statement and Fail.
func Check(cond bool, msg string, args ...any) {
	if !cond {
		Fail(msg, args...)
	}
}

// Fail panics to report a violated invariant.
func Fail(msg string, args ...any) {
	panic("invariant violated: " + fmt.Sprintf(msg, args...))
}

// reached is copy-on-write, so that readers need no lock.
var reached atomic.Pointer[map[string]struct{}]

// Sometimes records that a rare code path was reached. name describes the event, and must be unique
// in the program. Sometimes is safe for concurrent use.
func Sometimes(name string) {
	for {
		old := reached.Load()
		if old != nil {
			if _, ok := (*old)[name]; ok {
				return
			}
		}
		next := map[string]struct{}{name: {}}
		if old != nil {
			maps.Copy(next, *old)
		}
		if reached.CompareAndSwap(old, &next) {
			return
		}
	}
}

// Reached returns the sorted names that Sometimes has recorded since the process started, or since
// the last call of Forget.
func Reached() []string {
	old := reached.Load()
	if old == nil {
		return nil
	}
	return slices.Sorted(maps.Keys(*old))
}

// Forget clears the recorded names, so that a test can see what its own run reaches.
func Forget() { reached.Store(nil) }
