package main

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"raftbank/internal/config"
	"raftbank/internal/serverapi/opsapi"
)

// The steps in this file back up an aged bank, and recover it.

const restoredServers = 3

var (
	errNoBackup    = errors.New("there is no backup")
	errNotRestored = errors.New("there is no restored bank")
)

func (a *agedBank) backupDir() string { return filepath.Join(a.scratch, backupFolder) }

func (a *agedBank) backUp(ctx context.Context) (metrics, error) {
	out, figures, err := a.original.timeCommand(ctx, "backup", a.backupDir(), "-o", "json")
	if err != nil {
		return nil, err
	}
	var backup opsapi.Backup
	if err := json.Unmarshal([]byte(out), &backup); err != nil {
		return nil, err
	}
	a.point = backup.Point
	figures[sizeMiB] = directoryMiB(a.backupDir())
	return figures, nil
}

func (a *agedBank) verify(ctx context.Context) (metrics, error) {
	_, figures, err := timeCommand(ctx, a.s.o.raftbank, "backup", "verify", a.backupDir())
	return figures, err
}

// restoreOne restores one of three servers, and deletes it.
func (a *agedBank) restoreOne(ctx context.Context) (metrics, error) {
	key := filepath.Join(a.scratch, "new.key")
	if _, _, err := timeCommand(ctx, a.s.o.raftbank, "init", "--key-file", key); err != nil {
		return nil, err
	}
	dir := filepath.Join(a.scratch, "one")
	defer os.RemoveAll(dir)
	now := time.Now().UTC().Format(time.RFC3339)
	return a.restore(ctx, dir, 1, "--only-server", "1", "--new-key-file", key, "--restore-time", now)
}

// restoreThree is the last step that needs the backup, and deletes it.
func (a *agedBank) restoreThree(ctx context.Context) (metrics, error) {
	defer os.RemoveAll(a.backupDir())
	dir := filepath.Join(a.scratch, "three")
	figures, err := a.restore(ctx, dir, restoredServers)
	if err != nil {
		return nil, err
	}
	a.restored, err = a.s.agedBankIn(dir, restoredServers)
	return figures, err
}

// restore times a restore whose flags make it write that number of servers.
func (a *agedBank) restore(ctx context.Context, dir string, servers int, flags ...string) (metrics, error) {
	if a.point == "" {
		return nil, errNoBackup
	}
	t, err := agedTopology(restoredServers)
	if err != nil {
		return nil, err
	}
	file := filepath.Join(a.scratch, "restored.toml")
	if err := os.WriteFile(file, []byte(config.Format(t)), 0o600); err != nil {
		return nil, err
	}
	args := append([]string{"restore", a.backupDir(), "--point", a.point, "--config", file, "--to", dir}, flags...)
	return a.withPeakDisk(dir, servers, func() (metrics, error) {
		_, figures, err := timeCommand(ctx, a.s.o.raftbank, args...)
		return figures, err
	})
}

// withPeakDisk adds to a task's figures the peak size of a directory that has some servers.
func (a *agedBank) withPeakDisk(dir string, servers int, task func() (metrics, error)) (metrics, error) {
	stop := watchPeak(func() float64 { return directoryMiB(dir) })
	figures, err := task()
	peak := stop()
	if err != nil {
		return nil, err
	}
	figures[peakDiskMiB] = peak / float64(servers)
	figures[peakDiskRatio] = figures[peakDiskMiB] / a.diskMiB
	return figures, nil
}

// startRestored lets the restored servers build what a backup lacks, such as the search index.
func (a *agedBank) startRestored(ctx context.Context) (metrics, error) {
	b := a.restored
	if b == nil {
		return nil, errNotRestored
	}
	return a.withPeakDisk(b.servers.Dir, restoredServers, func() (metrics, error) {
		return b.timeTask(func() error {
			if err := b.serve(ctx); err != nil {
				return err
			}
			return b.awaitIdle(ctx)
		})
	})
}

func (a *agedBank) checkRestored(ctx context.Context) (metrics, error) {
	if a.restored == nil {
		return nil, errNotRestored
	}
	if a.report == "" {
		return nil, errors.New("there is no trial balance of the original to compare with")
	}
	return a.trialBalanceOf(ctx, a.restored)
}

// replace deletes the data of a follower, and times its replacement until it votes.
func (a *agedBank) replace(ctx context.Context) (metrics, error) {
	if a.restored == nil {
		return nil, errNotRestored
	}
	servers := a.restored.servers
	leader, err := servers.Leader(1, 0)
	if err != nil {
		return nil, err
	}
	follower := leader%restoredServers + 1
	if err := servers.Kill(follower); err != nil {
		return nil, err
	}
	if err := os.RemoveAll(servers.DataDir(follower)); err != nil {
		return nil, err
	}
	if err := servers.Start(follower); err != nil {
		return nil, err
	}
	a.restored.pids[follower-1] = servers.Server(follower).Pid()
	_, figures, err := a.restored.timeCommand(ctx, "replace", strconv.Itoa(follower), "--timeout", ageStepBound.String())
	return figures, err
}
