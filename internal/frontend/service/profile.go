package service

import (
	"errors"
	"os"
	"path/filepath"
	"runtime/pprof"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
)

// StartProfile profiles this process into a file until the function that it returns is called.
func StartProfile(name string) (stop func(), err error) {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return nil, exit.Usagef("cannot create the profile directory: %v", err)
	}
	f, err := os.Create(name)
	if err != nil {
		return nil, exit.Usagef("cannot create the profile: %v", err)
	}
	if err := pprof.StartCPUProfile(f); err != nil {
		return nil, errors.Join(exit.Errorf(client.CodeInternal, "cannot start the CPU profile: %v", err), f.Close())
	}
	return func() {
		pprof.StopCPUProfile()
		_ = f.Close() // a failure loses only part of the profile
	}, nil
}
