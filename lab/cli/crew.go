package cli

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"raftbank/lab/sim"
)

// workerCommand makes this program a worker: one job per line on its input, one report per line on
// its output.
const workerCommand = "worker"

// workerGCPercent makes workers collect garbage less often. A simulated bank has a small live heap
// but allocates heavily.
const workerGCPercent = 800

// worker is a child process that runs simulations one at a time. Simulations cannot run
// concurrently in one process, because each replaces global state.
type worker struct {
	cmd *exec.Cmd
	in  io.WriteCloser
	out *json.Decoder
}

// job is one simulation for a worker.
type job struct {
	sim.Options
	Traced bool // as with --trace, but the text is discarded
}

func (a *App) startWorker(ctx context.Context) (*worker, error) {
	exe, err := os.Executable()
	if err != nil {
		return nil, err
	}
	w := &worker{cmd: exec.CommandContext(ctx, exe, workerCommand)}
	w.cmd.Stderr = a.Err
	in, inErr := w.cmd.StdinPipe()
	out, outErr := w.cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr); err != nil {
		return nil, err
	}
	w.in, w.out = in, json.NewDecoder(out)
	return w, w.cmd.Start()
}

// run lets the worker run one simulation.
func (w *worker) run(j job) (*sim.Report, error) {
	err := json.NewEncoder(w.in).Encode(j)
	r := &sim.Report{}
	if err == nil {
		err = w.out.Decode(r)
	}
	if err != nil {
		return nil, fmt.Errorf("a worker process failed while running %s: %w", j.Line(), err)
	}
	return r, nil
}

// end stops the worker. It ignores the exit status, because run has already reported any failed
// job.
func (w *worker) end() {
	_ = w.in.Close()
	_ = w.cmd.Wait()
}

// inParallel calls do for every i in [0, n), with up to one worker per core. It stops at the first
// error or when ctx is cancelled, and returns the cause.
func (a *App) inParallel(ctx context.Context, n int, do func(w *worker, i int) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var next atomic.Int64
	var running sync.WaitGroup
	for range min(runtime.NumCPU(), n) {
		running.Go(func() {
			w, err := a.startWorker(ctx)
			if err != nil {
				cancel(err)
				return
			}
			defer w.end()
			for i := int(next.Add(1)) - 1; i < n && ctx.Err() == nil; i = int(next.Add(1)) - 1 {
				if err := do(w, i); err != nil {
					cancel(err)
				}
			}
		})
	}
	running.Wait()
	return context.Cause(ctx)
}

// work is a worker's main loop. It reads one JSON job per line from In, and writes each report to
// Out.
func (a *App) work(ctx context.Context) error {
	debug.SetGCPercent(workerGCPercent)
	lines := bufio.NewScanner(a.In)
	out := json.NewEncoder(a.Out)
	for lines.Scan() && ctx.Err() == nil {
		var j job
		if err := json.Unmarshal(lines.Bytes(), &j); err != nil {
			return usageError("invalid job: %v", err)
		}
		var story io.Writer
		if j.Traced {
			story = io.Discard
		}
		if err := out.Encode(sim.Run(j.Options, story)); err != nil {
			return err
		}
	}
	return nil // the parent process reports an interruption
}
