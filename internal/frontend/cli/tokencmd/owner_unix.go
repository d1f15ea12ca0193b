//go:build unix

package tokencmd

import (
	"io/fs"
	"os"
	"syscall"
)

// copyOwner gives f the owner and the group of another file.
func copyOwner(f *os.File, from fs.FileInfo) error {
	st := from.Sys().(*syscall.Stat_t)
	return f.Chown(int(st.Uid), int(st.Gid))
}
