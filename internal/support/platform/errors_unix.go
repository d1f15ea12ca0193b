//go:build unix

package platform

import "syscall"

func equivalents(syscall.Errno) []syscall.Errno { return nil }
