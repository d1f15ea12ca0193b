package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// quotaPeriodUs is one tick of a server, so that a throttled server misses no heartbeat.
const quotaPeriodUs = 50_000

// cgroupLayout describes the CPU controller of one version of cgroups.
type cgroupLayout struct {
	root      string
	limitFile string
	unlimited string
	// periodFile gets periodFormat with the period.
	periodFile, periodFormat string
}

var cgroupLayouts = []cgroupLayout{
	{root: "/sys/fs/cgroup", limitFile: "cpu.max", unlimited: "max", periodFile: "cpu.max", periodFormat: "max %d"},
	{root: "/sys/fs/cgroup/cpu", limitFile: "cpu.cfs_quota_us", unlimited: "-1", periodFile: "cpu.cfs_period_us", periodFormat: "%d"},
}

// cgroup is a control group that this program has made.
type cgroup struct{ dir string }

func (g cgroup) write(file, value string) error {
	return os.WriteFile(filepath.Join(g.dir, file), []byte(value), 0o644)
}

func (g cgroup) add(pid int) error { return g.write("cgroup.procs", strconv.Itoa(pid)) }

func (g cgroup) remove() error { return os.Remove(g.dir) }

// cpuGroup is a cgroup that limits the CPU time of one server.
type cpuGroup struct {
	cgroupLayout
	cgroup
}

// newCPUGroup makes an empty group without a limit. Remove it after its process has exited.
func newCPUGroup() (*cpuGroup, error) {
	for _, layout := range cgroupLayouts {
		if _, err := os.Stat(filepath.Join(layout.root, "cgroup.procs")); err != nil {
			continue
		}
		dir, err := os.MkdirTemp(layout.root, "raftbank-")
		if err != nil {
			return nil, err
		}
		g := &cpuGroup{layout, cgroup{dir}}
		if err := g.write(g.periodFile, fmt.Sprintf(g.periodFormat, quotaPeriodUs)); err != nil {
			return nil, errors.Join(err, g.remove())
		}
		return g, nil
	}
	return nil, errors.New("no cgroup file system is mounted")
}

// limit allows a percentage of one core; 0 removes the limit.
func (g *cpuGroup) limit(percent int) error {
	if percent == 0 {
		return g.write(g.limitFile, g.unlimited)
	}
	return g.write(g.limitFile, strconv.Itoa(quotaPeriodUs*percent/100))
}

// throttling counts a group's periods under a limit, and those in which it has reached the limit.
type throttling struct{ periods, throttled float64 }

func (g *cpuGroup) throttling() (throttling, error) {
	text, err := os.ReadFile(filepath.Join(g.dir, "cpu.stat"))
	if err != nil {
		return throttling{}, err
	}
	var t throttling
	_, counts, _ := strings.Cut(string(text), "nr_periods ")
	if _, err := fmt.Sscanf(counts, "%g\nnr_throttled %g", &t.periods, &t.throttled); err != nil {
		return t, fmt.Errorf("read cpu.stat of %s: %w", g.dir, err)
	}
	return t, nil
}

// cpuGroups has a group for each server of a bank.
type cpuGroups []*cpuGroup

// limited runs a task while each server has the same quota. It returns the share of the periods in
// which the busiest server was throttled.
func (gs cpuGroups) limited(percent int, task func() error) (share float64, err error) {
	defer func() {
		for _, g := range gs {
			err = errors.Join(err, g.limit(0))
		}
	}()
	before := make([]throttling, len(gs))
	for i, g := range gs {
		before[i], err = g.throttling()
		if err := errors.Join(err, g.limit(percent)); err != nil {
			return 0, err
		}
	}
	if err := task(); err != nil {
		return 0, err
	}
	for i, g := range gs {
		after, err := g.throttling()
		if err != nil {
			return 0, err
		}
		periods := max(after.periods-before[i].periods, 1)
		share = max(share, (after.throttled-before[i].throttled)/periods)
	}
	return share, nil
}
