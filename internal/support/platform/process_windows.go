package platform

import (
	"errors"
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

// Pause suspends a child that was started with Supervised.
func Pause(p *os.Process) error {
	// A paused child cannot notice that its parent has died, and would keep its port forever.
	if err := withHandle(p, endWithThisProcess); err != nil {
		return fmt.Errorf("add the process to a job: %w", err)
	}
	return callNtdll("NtSuspendProcess", p)
}

// Resume continues a paused child.
func Resume(p *os.Process) error { return callNtdll("NtResumeProcess", p) }

// KillSelf ends this process as kill -9 would: nothing is flushed, and no deferred call runs.
func KillSelf() {
	err := windows.TerminateProcess(windows.CurrentProcess(), killedCode)
	panic(fmt.Sprint("cannot kill this process: ", err))
}

// WasKilled reports whether a process ended through KillSelf, instead of exiting.
func WasKilled(s *os.ProcessState) bool { return s.ExitCode() == killedCode }

func withHandle(p *os.Process, call func(windows.Handle) error) error {
	var callErr error
	err := p.WithHandle(func(h uintptr) { callErr = call(windows.Handle(h)) })
	return errors.Join(err, callErr)
}

// callNtdll calls a function whose only argument is a process.
func callNtdll(function string, p *os.Process) error {
	return withHandle(p, func(h windows.Handle) error {
		status, _, _ := windows.NewLazySystemDLL("ntdll.dll").NewProc(function).Call(uintptr(h))
		if status != 0 {
			return windows.NTStatus(status)
		}
		return nil
	})
}

func endWithThisProcess(child windows.Handle) error {
	job, err := ownJob()
	if err != nil {
		return err
	}
	return windows.AssignProcessToJobObject(job, child)
}

// ownJob returns a job whose processes Windows ends when its handle is closed. Only the end of this
// process closes it.
var ownJob = sync.OnceValues(func() (windows.Handle, error) {
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return 0, err
	}
	var limits windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	limits.BasicLimitInformation.LimitFlags = windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE
	var pinner runtime.Pinner // the address is passed as a number
	pinner.Pin(&limits)
	defer pinner.Unpin()
	_, err = windows.SetInformationJobObject(job, windows.JobObjectExtendedLimitInformation, uintptr(unsafe.Pointer(&limits)), uint32(unsafe.Sizeof(limits)))
	return job, err
})
