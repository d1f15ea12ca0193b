package main

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"syscall"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/frontend/report"
)

// system is a set of server processes that lasts for several runs. It is suspended between them, so
// it takes no CPU time from another system, and work that it has put off waits for its next run.
type system struct {
	pids []int
	// caughtUp waits until the system serves and its replicas have applied everything.
	caughtUp func(context.Context) error
}

// signal sends a signal to the servers, and then to their descendants.
func (s *system) signal(sig syscall.Signal) error {
	for _, pid := range s.pids { // first, so that suspended servers start no more children
		_ = syscall.Kill(pid, sig) // ProcessTree reports a server that has exited
	}
	tree, err := loadtest.ProcessTree(s.pids...)
	for _, pid := range tree {
		_ = syscall.Kill(pid, sig) // a child may have exited meanwhile
	}
	return err
}

// resume lets the system run, and waits until it serves.
func (s *system) resume(ctx context.Context) error {
	if err := s.signal(syscall.SIGCONT); err != nil {
		return err
	}
	return s.caughtUp(ctx)
}

// suspend lets the system finish its background work and then stops it. It returns the CPU time of
// that work, and the peak memory of the largest server so far.
func (s *system) suspend(ctx context.Context) (cpu time.Duration, peakBytes uint64, err error) {
	before, errBefore := loadtest.ProcessUsage(s.pids...)
	errCatchUp := s.caughtUp(ctx)
	after, errAfter := loadtest.ProcessUsage(s.pids...)
	cpu, errQuiet := loadtest.AwaitQuiet(ctx, s.pids...)
	if from, to := before[loadtest.UsageCPU], after[loadtest.UsageCPU]; to > from {
		cpu += time.Duration(to-from) * time.Microsecond
	}
	last, errLast := loadtest.ProcessUsage(s.pids...)
	errStop := s.signal(syscall.SIGSTOP)
	syscall.Sync() // or the kernel would write its pages during the next system's run
	return cpu, last[loadtest.UsagePeak], errors.Join(errBefore, errCatchUp, errAfter, errQuiet, errLast, errStop)
}

// cpuTimes has the CPU time of each server so far, in microseconds.
type cpuTimes []float64

func (s *system) cpuTimes() (times cpuTimes) {
	for _, pid := range s.pids {
		usage, _ := loadtest.ProcessUsage(pid) // suspend reports a server that has exited
		times = append(times, float64(usage[loadtest.UsageCPU]))
	}
	return times
}

// busiestSince returns the most that one server has used since an earlier reading.
func (t cpuTimes) busiestSince(earlier cpuTimes) (us float64) {
	for i := range earlier {
		us = max(us, t[i]-earlier[i])
	}
	return us
}

// during resumes the system for a task that is not measured.
func (s *system) during(ctx context.Context, task func() error) error {
	err := s.resume(ctx)
	if err == nil {
		err = task()
	}
	_, _, errSuspend := s.suspend(ctx)
	return errors.Join(err, errSuspend)
}

// result is one run.
type result struct {
	Bench *report.Bench `json:"bench"`
	// DeferredUs is the CPU time that the servers needed after the load, until they were quiet.
	DeferredUs float64 `json:"deferred_us"`
	PeakBytes  uint64  `json:"peak_bytes"`
	// BusiestUs is the most CPU time that one server needed for the run and its deferred work, and
	// BusiestDeferredUs the most for the deferred work alone.
	BusiestUs         float64 `json:"busiest_us"`
	BusiestDeferredUs float64 `json:"busiest_deferred_us"`
	// Throttled is the share of the periods in which the busiest server has used up its CPU quota.
	Throttled float64 `json:"throttled,omitempty"`
	// Stored is set by the section on disk space.
	Stored *stored `json:"stored,omitempty"`
	// FailoverMs is set by the section on failover.
	FailoverMs float64 `json:"failover_ms,omitempty"`
	// Busy is set by the sections on a large bank.
	Busy *busyRun `json:"busy,omitempty"`
}

// loadSeconds is the length of the load, whose warm-up has deferred work too.
func (r *result) loadSeconds() float64 {
	return r.Bench.Seconds + float64(r.Bench.Config.WarmupMs)/1000
}

func (r *result) payments() float64 { return r.Bench.TPS * r.loadSeconds() }

// seconds is the time that the load would have taken if all cores had also done its deferred work.
func (r *result) seconds() float64 {
	return r.loadSeconds() + r.DeferredUs/1e6/float64(runtime.NumCPU())
}

// rate is the number of payments per second that the system could sustain.
func (r *result) rate() float64 { return r.payments() / r.seconds() }

// serverUs is the servers' CPU time per payment, including deferred work.
func (r *result) serverUs() float64 {
	return measured(r.Bench.CPUUsPerTransfer.Servers) + r.DeferredUs/r.payments()
}

// totalUs is the CPU time per payment of the servers and the client.
func (r *result) totalUs() float64 { return r.serverUs() + measured(r.Bench.CPUUsPerTransfer.Client) }

// estimatedRate is the number of payments per second if the busiest server had a core of its own.
func (r *result) estimatedRate() float64 { return r.payments() / (r.BusiestUs / 1e6) }

// failed is the number of payments that did not commit.
func (r *result) failed() int {
	failed := r.Bench.Unavailable + r.Bench.Unknown
	for _, n := range r.Bench.Aborted {
		failed += n
	}
	return failed
}

func (r *result) p50Us() float64 { return float64(r.Bench.LatencyUs.P50) }
func (r *result) p99Us() float64 { return float64(r.Bench.LatencyUs.P99) }

// contender is a load on a system, and the results of its runs.
type contender struct {
	Name string    `json:"name"`
	Runs []*result `json:"runs"`

	system *system // nil if run starts and stops its own servers
	run    func(ctx context.Context, seed uint64) (*result, error)
}

// turn makes one run.
func (c *contender) turn(ctx context.Context, seed uint64) (r *result, err error) {
	if c.system == nil {
		return c.run(ctx, seed)
	}
	err = c.system.resume(ctx)
	beforeLoad := c.system.cpuTimes()
	if err == nil {
		r, err = c.run(ctx, seed)
	}
	afterLoad := c.system.cpuTimes()
	deferred, peak, errSuspend := c.system.suspend(ctx)
	if err := errors.Join(err, errSuspend); err != nil {
		return nil, err
	}
	r.DeferredUs, r.PeakBytes = float64(deferred.Microseconds()), peak
	quiet := c.system.cpuTimes()
	r.BusiestUs, r.BusiestDeferredUs = quiet.busiestSince(beforeLoad), quiet.busiestSince(afterLoad)
	return r, nil
}

// alternate gives each contender one run per round, with the same seed. A contender whose run fails
// drops out, so that the others' results are not lost.
func (s *sitting) alternate(ctx context.Context, rounds int, contenders ...*contender) {
	s.Contenders = append(s.Contenders, contenders...)
	for round := range rounds {
		for _, c := range contenders {
			if len(c.Runs) < round || ctx.Err() != nil {
				continue
			}
			r, err := c.turn(ctx, s.o.seed+uint64(round))
			for try := 1; try < quotaTries && errors.Is(err, errNotThrottled); try++ {
				s.logf("%s: repeating run %d: %v", c.Name, round+1, err)
				r, err = c.turn(ctx, s.o.seed+uint64(round))
			}
			if err != nil {
				s.fail(fmt.Errorf("%s, run %d: %w", c.Name, round+1, err))
				continue
			}
			c.Runs = append(c.Runs, r)
			if r.Bench != nil {
				s.logf("%s, run %d: %.0f/s, %.2f s of deferred work", c.Name, round+1, r.rate(), r.DeferredUs/1e6)
			}
		}
	}
}

// runOn puts a load on a target. A run without a committed payment is an error.
func runOn(ctx context.Context, target loadtest.Target, t *shard.Topology, load loadtest.Options) (*result, error) {
	m, err := loadtest.Run(ctx, target, t, load, nil)
	if err != nil {
		return nil, err
	}
	if m.Interrupted {
		return nil, ctx.Err()
	}
	r := m.Result()
	r.Config = loadtest.ConfigOf(t, load, 0)
	if r.Committed == 0 {
		return nil, fmt.Errorf("no payment committed: refused %v, failed %v %s", r.Aborted, r.Causes, r.FirstFailure)
	}
	return &result{Bench: &r}, nil
}
