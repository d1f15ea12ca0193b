package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
)

const sourceDir = "./lab/speedgate"

const (
	howToAccept = `If the change is worth its cost, commit it. Then, in a second commit, set "commit" in ` + baselineFile + `
to the first one's id, and say in "reason" what the cost is and why it is accepted.`
	howToChangeWorkload = `Change the workload in a commit of its own, whose parent passes this check. Then, in a second commit,
set "commit" in ` + baselineFile + ` to the first one's id, and say in "reason" why the workload has changed.`
	howToKeepGain = `A cost has fallen. Move the baseline in ` + baselineFile + `, so that later changes cannot spend the gain.`
)

// check measures the costs of the current code and of the baseline commit, and compares them.
func check(ctx context.Context, out io.Writer) error {
	text, err := os.ReadFile(baselineFile)
	if err != nil {
		return fmt.Errorf("%w; run this command in the repository's root", err)
	}
	b, err := parseBaseline(string(text))
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "baseline %.8s: %s\n", b.commit, b.reason)

	var baseline []cost
	var baselineErr error
	var counting sync.WaitGroup
	counting.Go(func() { baseline, baselineErr = countBaseline(ctx, b) })
	current, err := countAll(ctx, workloads)
	counting.Wait()
	if err := errors.Join(baselineErr, err); err != nil {
		return err
	}

	gained, err := compare(out, baseline, current)
	switch {
	case errors.Is(err, errCostsMore):
		return fmt.Errorf("%w.\n%s", err, howToAccept)
	case errors.Is(err, errOtherWorkload):
		return fmt.Errorf("%w.\n%s", err, howToChangeWorkload)
	case gained:
		fmt.Fprintln(out, howToKeepGain)
	}
	return err
}

// countBaseline builds the baseline's version of this program, and runs it to measure the
// baseline's costs.
func countBaseline(ctx context.Context, b baseline) ([]cost, error) {
	dir, err := os.MkdirTemp("", "speedgate-baseline-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if err := b.unpack(ctx, ".", dir); err != nil {
		return nil, err
	}
	costs, err := buildAndCount(ctx, dir)
	if err != nil {
		return nil, err
	}
	return countNewWorkloads(ctx, dir, costs)
}

// countNewWorkloads appends the costs of the workloads that the baseline in dir lacks. It counts
// them with the current source of this program, built against the baseline's server and client.
func countNewWorkloads(ctx context.Context, dir string, costs []cost) ([]cost, error) {
	source := filepath.Join(dir, sourceDir)
	if err := os.RemoveAll(source); err != nil {
		return nil, err
	}
	if err := os.CopyFS(source, os.DirFS(sourceDir)); err != nil {
		return nil, err
	}
	for _, w := range workloads {
		if slices.ContainsFunc(costs, func(c cost) bool { return c.Workload == w.name }) {
			continue
		}
		more, err := buildAndCount(ctx, dir, "--workload", w.name)
		if err != nil {
			return nil, fmt.Errorf("add the workload %s to the baseline: %w\n%s", w.name, err, howToChangeWorkload)
		}
		costs = append(costs, more...)
	}
	return costs, nil
}

// buildAndCount builds this program from the source in dir, and runs its command count.
func buildAndCount(ctx context.Context, dir string, flags ...string) ([]cost, error) {
	program, counts := filepath.Join(dir, "speedgate"), filepath.Join(dir, "counts.json")
	if _, err := runIn(ctx, dir, "go", "build", "-buildvcs=false", "-ldflags=-w", "-o", program, sourceDir); err != nil {
		return nil, fmt.Errorf("build the baseline, which must contain lab/speedgate: %w", err)
	}
	if _, err := runIn(ctx, dir, program, append([]string{"count", "--json", counts}, flags...)...); err != nil {
		return nil, fmt.Errorf("count the baseline: %w", err)
	}
	return readCosts(counts)
}
