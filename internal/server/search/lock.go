package search

// lock is a mutex that may be held during a read of the disk. A sync.Mutex would stop the clock of
// testing/synctest while a goroutine waits for it, so a test with a slow disk could never end.
type lock chan struct{}

func newLock() lock { return make(lock, 1) }

// Lock waits until the lock is free, and takes it.
func (l lock) Lock() { l <- struct{}{} }

// Unlock frees the lock.
func (l lock) Unlock() { <-l }
