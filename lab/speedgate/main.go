package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
)

const usage = `usage:
  speedgate count [--workload NAME] [--functions N] [--json FILE]
        count what a payment or a read costs in this program
  speedgate compare OLD.json NEW.json
        compare two counts, and fail if the second is above a limit
  speedgate check
        compare this program with the commit in .ci/baseline; run it in the repository's root`

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "speedgate:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	is := func(command string, operands int) bool { return len(args) == 1+operands && args[0] == command }
	switch {
	case is("replica", 2): // count starts this command and the next
		w, err := workloadNamed(args[1])
		if err != nil {
			return err
		}
		return runReplica(w, args[2])
	case is("client", 3):
		w, err := workloadNamed(args[1])
		if err == nil {
			runOnFakeClock(func() (report, error) { return runClient(w, strings.Split(args[2], ","), args[3]) })
		}
		return err
	case is("compare", 2):
		return compareFiles(args[1], args[2])
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	switch {
	case len(args) > 0 && args[0] == "count":
		return countCommand(ctx, args[1:])
	case is("check", 0):
		return check(ctx, os.Stdout)
	}
	return errors.New(usage)
}

func countCommand(ctx context.Context, args []string) error {
	flags := flag.NewFlagSet("count", flag.ExitOnError)
	only := flags.String("workload", "", "count only this workload: "+workloadNames)
	functions := flags.Int("functions", 0, "print this many of the functions with the most instructions")
	file := flags.String("json", "", "write the counts to this file, for compare")
	_ = flags.Parse(args) // it exits on an error
	if flags.NArg() > 0 || *functions < 0 {
		return errors.New(usage)
	}
	chosen := workloads
	if *only != "" {
		w, err := workloadNamed(*only)
		if err != nil {
			return err
		}
		chosen = []workload{*w}
	}
	costs, err := countAll(ctx, chosen)
	if err != nil {
		return err
	}
	printCosts(os.Stdout, costs, *functions)
	if *file == "" {
		return nil
	}
	data, err := json.Marshal(costs)
	if err != nil {
		return err
	}
	return os.WriteFile(*file, data, 0o644)
}

func countAll(ctx context.Context, chosen []workload) ([]cost, error) {
	var all []cost
	for i := range chosen {
		costs, err := count(ctx, &chosen[i])
		if err != nil {
			return nil, fmt.Errorf("count the workload %s: %w", chosen[i].name, err)
		}
		all = append(all, costs...)
	}
	return all, nil
}

func compareFiles(oldFile, newFile string) error {
	baseline, err := readCosts(oldFile)
	if err != nil {
		return err
	}
	current, err := readCosts(newFile)
	if err != nil {
		return err
	}
	_, err = compare(os.Stdout, baseline, current)
	return err
}

func readCosts(file string) ([]cost, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var costs []cost
	if err := json.Unmarshal(data, &costs); err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	return costs, nil
}
