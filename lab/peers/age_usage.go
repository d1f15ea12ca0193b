package main

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"raftbank/internal/frontend/loadtest"
	"raftbank/lab/fixtures/process"
)

// The functions in this file measure the time, memory and disk space of commands and servers.

const (
	mib          = 1 << 20
	peakInterval = 200 * time.Millisecond
)

// timeCommand runs a command, and returns its output, time, CPU time and peak memory.
func timeCommand(ctx context.Context, program string, args ...string) (string, metrics, error) {
	var stdout, stderr strings.Builder
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = process.CleanEnviron()
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	began := time.Now()
	if err := cmd.Start(); err != nil {
		return "", nil, err
	}
	// The peak in the exit status would include the memory that this process had at the fork.
	stop := watchPeak(func() float64 {
		usage, _ := loadtest.ProcessUsage(cmd.Process.Pid) // empty once it has exited
		return float64(usage[loadtest.UsagePeak]) / mib
	})
	err := cmd.Wait()
	took := time.Since(began)
	peak := stop()
	if err != nil {
		return "", nil, fmt.Errorf("raftbank %s: %w: %s%.2000s", strings.Join(args, " "), cmp.Or(ctx.Err(), err), &stderr, &stdout)
	}
	cpu := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	return stdout.String(), metrics{wallSeconds: took.Seconds(), ownSeconds: cpu.Seconds(), peakMemoryMiB: peak}, nil
}

// timeCommand runs a command on an open bank, and returns its output and the figures of timeTask.
func (b *bank) timeCommand(ctx context.Context, args ...string) (out string, figures metrics, err error) {
	var own metrics
	figures, err = b.timeTask(func() (err error) {
		out, own, err = timeCommand(ctx, b.servers.Program, append(args, "--config", b.servers.Config)...)
		return err
	})
	if err != nil {
		return "", nil, err
	}
	figures[wallSeconds] = own[wallSeconds] // without the time for the last sample
	figures[ownSeconds] = own[ownSeconds]
	return out, figures, nil
}

// timeTask returns a task's time, and the servers' CPU time and reads meanwhile. The task may start
// the servers, but must not stop any.
func (s *system) timeTask(task func() error) (metrics, error) {
	before, err := s.usage()
	if err != nil {
		return nil, err
	}
	began := time.Now()
	if err := task(); err != nil {
		return nil, err
	}
	figures := metrics{wallSeconds: time.Since(began).Seconds()}
	after, err := s.usage()
	for m := range after {
		figures[m] = after[m] - before[m]
	}
	return figures, err
}

// usage returns the servers' CPU time and reads so far. Reads from the page cache count too.
func (s *system) usage() (metrics, error) {
	usage, err := loadtest.ProcessUsage(s.pids...)
	if err != nil {
		return nil, err
	}
	figures := metrics{serverSeconds: float64(usage[loadtest.UsageCPU]) / 1e6}
	for _, pid := range s.pids {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
		if err != nil {
			return nil, err
		}
		var bytes uint64
		if _, err := fmt.Sscanf(string(text), "rchar: %d", &bytes); err != nil {
			return nil, fmt.Errorf("parse the reads of process %d: %w", pid, err)
		}
		figures[readMiB] += float64(bytes) / mib
	}
	return figures, nil
}

// watchPeak takes samples until stop is called, which takes a last one and returns the highest.
func watchPeak(sample func() float64) (stop func() float64) {
	ctx, cancel := context.WithCancel(context.Background())
	highest := make(chan float64)
	go func() {
		peak := sample()
		for wait(ctx, peakInterval) {
			peak = max(peak, sample())
		}
		highest <- max(peak, sample())
	}()
	return func() float64 {
		cancel()
		return <-highest
	}
}

// directoryMiB returns the size of all files below a directory.
func directoryMiB(dir string) (size float64) {
	// Files are deleted and renamed at any time, so errors are skipped.
	_ = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return nil
		}
		if info, err := e.Info(); err == nil {
			size += float64(info.Size()) / mib
		}
		return nil
	})
	return size
}
