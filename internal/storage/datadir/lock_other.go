//go:build !unix

package datadir

import "os"

// lockShared has nothing to do on Windows: a server opens the file exclusively, so having it open is
// the lock.
func lockShared(*os.File) error { return nil }
