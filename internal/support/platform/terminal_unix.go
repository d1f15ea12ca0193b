//go:build unix

package platform

import "os"

// EnableEscapes reports whether a terminal interprets escape sequences, which all do on this system.
func EnableEscapes(*os.File) bool { return true }
