package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/restore"
	"raftbank/internal/support/buildinfo"
)

// backUpSurvivors writes the data directories of stopped servers as a backup. Unlike a restore, it
// asks for no confirmation: the operator accepts the loss by restoring that backup.
func backUpSurvivors(ctx context.Context, a *app.App, store backup.Store, paths []string) error {
	dirs, without := dataDirs(paths)
	if without != "" {
		return exit.Usagef("--from-data: %s contains no server data that this user can read", without)
	}
	a.FindLocalBank(filepath.Dir(filepath.Clean(dirs[0])))
	if err := a.LoadConfig(); err != nil {
		return err
	}
	left, err := restore.OpenSurvivors(dirs, a.Topology)
	if err != nil {
		return exit.Usagef("%v", err).Hint("no backup was written")
	}
	defer func() { _ = left.Close() }() // they were only read
	printSurvivors(a, left)

	began := a.Now()
	s, err := left.Salvage(ctx, restore.SalvageOptions{To: store, Version: buildinfo.Version(), Progress: restoreProgress(a, "rebuilding")})
	a.Progress("")
	if err != nil {
		return salvageError(err, store, s.Bytes > 0)
	}
	p := &s.Point
	taken := opsapi.Backup{Dir: store.String(), Point: p.Name(), Time: p.Time, Bank: p.Bank, Cut: p.Cut, Rows: p.Rows(), New: p.Rows(), Bytes: s.Bytes}
	return printBackup(a, &report.Backup{Backup: taken, ElapsedMs: a.Now().Sub(began).Milliseconds()}, nil, "")
}

// salvageError returns the error for the user. partial says that the store may have received files.
func salvageError(err error, store backup.Store, partial bool) error {
	left := "no backup was written"
	if partial {
		left = fmt.Sprintf("the backup is incomplete: delete any files in %s before you run the command again", store)
	}
	if denied := accessError(err); denied != nil {
		return denied
	}
	switch {
	case errors.Is(err, context.Canceled):
		return exit.Errorf(exit.CodeInterrupted, "interrupted before the backup was complete").Hint("%s", left)
	case errors.As(err, &restore.InputError{}):
		return exit.Usagef("%v", err)
	}
	return exit.Errorf(client.CodeInternal, "%v", err).Hint("%s", left)
}
