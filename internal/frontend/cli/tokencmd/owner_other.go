//go:build !unix

package tokencmd

import (
	"io/fs"
	"os"
)

// copyOwner does nothing on systems without Unix permissions.
func copyOwner(*os.File, fs.FileInfo) error { return nil }
