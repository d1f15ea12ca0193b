package service

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/pprof"
)

// StartProfile profiles this process into a file until the function that it returns is called.
func StartProfile(name string) (stop func(), err error) {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return nil, usageErrorf("cannot create the profile directory: %v", err)
	}
	f, err := os.Create(name)
	if err != nil {
		return nil, usageErrorf("cannot create the profile: %v", err)
	}
	if err := pprof.StartCPUProfile(f); err != nil {
		return nil, errors.Join(fmt.Errorf("cannot start the CPU profile: %w", err), f.Close())
	}
	return func() {
		pprof.StopCPUProfile()
		_ = f.Close() // a failure loses only part of the profile
	}, nil
}
