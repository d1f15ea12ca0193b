package loadtest

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// sleep uses nanosleep, because Go's timers fire up to a millisecond late in an idle process.
func sleep(d time.Duration) {
	left := syscall.NsecToTimespec(d.Nanoseconds())
	for errors.Is(syscall.Nanosleep(&left, &left), syscall.EINTR) {
	}
}

// ownUsage returns the CPU time and resident memory of this process.
func ownUsage() map[string]uint64 {
	m := map[string]uint64{}
	var u syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &u) == nil {
		m[UsageCPU] = uint64(u.Utime.Nano()+u.Stime.Nano()) / 1000
	}
	if pages, ok := residentPages("self"); ok {
		m[UsageRSS] = pages * uint64(os.Getpagesize())
	}
	return m
}

func residentPages(pid string) (uint64, bool) {
	b, err := os.ReadFile(filepath.Join("/proc", pid, "statm"))
	if err != nil {
		return 0, false
	}
	f := bytes.Fields(b)
	if len(f) < 2 {
		return 0, false
	}
	n, err := strconv.ParseUint(string(f[1]), 10, 64)
	return n, err == nil
}

// clockTicks is the unit of times in /proc/PID/stat, in ticks per second; it has this value on every
// Linux that Go runs on.
const clockTicks = 100

// process is a line of /proc/PID/stat.
type process struct {
	parent   int
	ownUs    uint64 // CPU time
	reapedUs uint64 // that of the children that have exited and been waited for
}

func parseStat(text string) (process, error) {
	// Skip the command name, which is in parentheses and may contain any character.
	_, rest, ok := strings.Cut(text[strings.LastIndexByte(text, ')')+1:], " ")
	f := strings.Fields(rest)
	if !ok || len(f) < 15 {
		return process{}, fmt.Errorf("cannot parse /proc/PID/stat: %q", text)
	}
	var p process
	parent, err := strconv.Atoi(f[1])
	if err != nil {
		return process{}, err
	}
	p.parent = parent
	var us [4]uint64 // utime, stime, cutime, cstime
	for i, field := range f[11:15] {
		n, err := strconv.ParseUint(field, 10, 64)
		if err != nil {
			return process{}, err
		}
		us[i] = n * (1e6 / clockTicks)
	}
	p.ownUs = us[0] + us[1]
	p.reapedUs = us[2] + us[3]
	return p, nil
}

// ProcessUsage returns the total CPU time, resident memory and disk writes of some processes and
// all their descendants.
// Errors: a process does not exist, or /proc cannot be read.
func ProcessUsage(pids ...int) (map[string]uint64, error) {
	tree, err := processTree(os.DirFS("/proc"), pids)
	if err != nil {
		return nil, err
	}
	m := map[string]uint64{UsageCPU: 0, UsageRSS: 0, UsageDisk: 0}
	for pid, p := range tree {
		m[UsageCPU] += p.ownUs + p.reapedUs
		addMemoryAndDisk(m, strconv.Itoa(pid))
	}
	return m, nil
}

// ProcessTree returns the ids of processes and of all their descendants.
// Errors: those of ProcessUsage.
func ProcessTree(pids ...int) ([]int, error) {
	tree, err := processTree(os.DirFS("/proc"), pids)
	return slices.Sorted(maps.Keys(tree)), err
}

// maxScans bounds the attempts of processTree, for a server whose children end all the time.
const maxScans = 100

// processTree reads processes and their descendants. If one of pids reaps a child during a scan, that
// child's CPU time can count twice or not at all, so the scan is repeated.
func processTree(proc fs.FS, pids []int) (map[int]process, error) {
	for scans := 1; ; scans++ {
		before := reapedUs(proc, pids)
		tree, err := scanTree(proc, pids)
		if err != nil || reapedUs(proc, pids) == before || scans == maxScans {
			return tree, err
		}
	}
}

// reapedUs ignores a process that it cannot read, which scanTree reports.
func reapedUs(proc fs.FS, pids []int) (us uint64) {
	for _, pid := range pids {
		stat, _ := fs.ReadFile(proc, strconv.Itoa(pid)+"/stat")
		p, _ := parseStat(string(stat))
		us += p.reapedUs
	}
	return us
}

func scanTree(proc fs.FS, pids []int) (map[int]process, error) {
	entries, err := fs.ReadDir(proc, ".")
	if err != nil {
		return nil, err
	}
	all := map[int]process{}
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		b, err := fs.ReadFile(proc, e.Name()+"/stat")
		if err != nil {
			continue // it has ended meanwhile
		}
		if all[pid], err = parseStat(string(b)); err != nil {
			return nil, err
		}
	}
	wanted := map[int]bool{}
	for _, pid := range pids {
		if _, ok := all[pid]; !ok {
			return nil, fmt.Errorf("no process %d", pid)
		}
		wanted[pid] = true
	}
	tree := map[int]process{}
	for pid, p := range all {
		for at, depth := pid, 0; at > 1 && depth < 64; at, depth = all[at].parent, depth+1 {
			if wanted[at] {
				tree[pid] = p
				break
			}
		}
	}
	return tree, nil
}

func addMemoryAndDisk(m map[string]uint64, pid string) {
	if pages, ok := residentPages(pid); ok {
		m[UsageRSS] += pages * uint64(os.Getpagesize())
	}
	status, _ := os.ReadFile(filepath.Join("/proc", pid, "status")) // empty if the process has ended
	for line := range bytes.Lines(status) {
		var kiB uint64
		if _, err := fmt.Sscanf(string(line), "VmHWM: %d kB", &kiB); err == nil {
			m[UsagePeak] = max(m[UsagePeak], kiB<<10)
		}
	}
	b, err := os.ReadFile(filepath.Join("/proc", pid, "io"))
	if err != nil {
		return // the process has exited or is another user's, so the total is a lower bound
	}
	for line := range bytes.Lines(b) {
		var n uint64
		if _, err := fmt.Sscanf(string(line), "write_bytes: %d", &n); err == nil {
			m[UsageDisk] += n
		}
	}
}
