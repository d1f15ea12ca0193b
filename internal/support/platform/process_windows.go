package platform

import (
	"fmt"
	"os"
	"runtime"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// killedCode is the exit code of KillSelf. Unix shells report the same for SIGKILL.
const killedCode = 137

// OwnGroup returns the attributes that give a child its own process group, so that Ctrl-C on the
// console reaches only this process.
func OwnGroup() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP}
}

// Supervised is like OwnGroup, and also makes Windows end all later children when this process ends.
// Unlike a closed pipe, that ends a paused child too.
func Supervised() *syscall.SysProcAttr {
	_ = joinOwnJob() // without it, a child still ends when its pipe closes
	return OwnGroup()
}

// Pause suspends a child that was started with Supervised.
func Pause(p *os.Process) error { return callNtdll("NtSuspendProcess", p) }

// Resume continues a paused child.
func Resume(p *os.Process) error { return callNtdll("NtResumeProcess", p) }

// KillSelf ends this process as kill -9 would: nothing is flushed, and no deferred call runs.
func KillSelf() {
	err := windows.TerminateProcess(windows.CurrentProcess(), killedCode)
	panic(fmt.Sprint("cannot kill this process: ", err))
}

// WasKilled reports whether a process ended through KillSelf, instead of exiting.
func WasKilled(s *os.ProcessState) bool { return s.ExitCode() == killedCode }

// callNtdll calls a function whose only argument is a process.
func callNtdll(function string, p *os.Process) error {
	var status uintptr
	err := p.WithHandle(func(handle uintptr) {
		status, _, _ = windows.NewLazySystemDLL("ntdll.dll").NewProc(function).Call(handle)
	})
	if err == nil && status != 0 {
		return windows.NTStatus(status)
	}
	return err
}

// joinOwnJob puts this process into a job, which its children inherit. Windows ends the job's
// processes when its handle is closed, and only the end of this process closes it.
var joinOwnJob = sync.OnceValue(func() error {
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return err
	}
	var limits windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	limits.BasicLimitInformation.LimitFlags = windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE
	var pinner runtime.Pinner // the address is passed as a number
	pinner.Pin(&limits)
	defer pinner.Unpin()
	_, err = windows.SetInformationJobObject(job, windows.JobObjectExtendedLimitInformation, uintptr(unsafe.Pointer(&limits)), uint32(unsafe.Sizeof(limits)))
	if err != nil {
		return err
	}
	return windows.AssignProcessToJobObject(job, windows.CurrentProcess())
})
