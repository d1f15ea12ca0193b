package platform

import "syscall"

// Supervised is like OwnGroup, and also makes the kernel kill the child when the thread that
// created it ends. Unlike a closed pipe, that ends a paused child too.
func Supervised() *syscall.SysProcAttr {
	attributes := OwnGroup()
	attributes.Pdeathsig = syscall.SIGKILL
	return attributes
}
