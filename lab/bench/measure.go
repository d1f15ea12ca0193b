package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"time"

	"raftbank/internal/frontend/report"
	"raftbank/lab/fixtures/process"
)

// Measure runs the raftbank binary with args, which must be a bench command, and returns its
// report.
func Measure(ctx context.Context, raftbank string, args []string) (*report.Bench, error) {
	cmd := exec.CommandContext(ctx, raftbank, append(args, "--quiet", "--output", "json")...)
	cmd.Env, cmd.Stderr = process.CleanEnviron(), os.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 10 * time.Second
	text, ended := cmd.Output()
	r := &report.Bench{}
	switch err := json.Unmarshal(text, r); {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case r.Error != nil:
		return nil, r.Error
	case ended != nil:
		return nil, fmt.Errorf("%s: %w", cmd, ended)
	case err != nil:
		return nil, fmt.Errorf("parse the output of %s: %w", cmd, err)
	}
	return r, nil
}
