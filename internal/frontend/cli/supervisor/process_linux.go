package supervisor

import "syscall"

// dieWithParent makes the kernel kill the child when the thread that created it ends. Unlike
// closing the pipe, this also ends a paused child.
func dieWithParent(a *syscall.SysProcAttr) { a.Pdeathsig = syscall.SIGKILL }
