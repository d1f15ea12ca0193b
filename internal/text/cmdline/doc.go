// Package cmdline spells the commands that raftbank prints, so that a user can paste them.
//
// On Unix they are for sh. On Windows they are for both PowerShell and cmd.exe, because a program
// cannot tell reliably which of them has started it. The two share a spelling for almost every word.
// The others are spelled for PowerShell, and [System.Explain] adds their spelling for cmd.exe.
//
// A word that begins with @ is in double quotes on every system, because PowerShell reads @fees as
// a variable, and silently drops it.
//
// The system is a value, so every spelling can be tested on every system. Start with cmdline.go.
package cmdline
