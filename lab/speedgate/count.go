package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// countTimeout ends a count that hangs. It is far more than an overloaded machine needs.
const countTimeout = 20 * time.Minute

// A cost is what one process uses for one operation of a workload. The baseline's program prints
// its costs as JSON, so renaming a field requires a new baseline.
type cost struct {
	Workload string `json:"workload"`
	Process  string `json:"process"`
	Digest   string `json:"digest"` // identifies the workload
	Reads    bool   `json:"reads"`  // the operations are reads

	Instructions   float64 `json:"instructions"`
	Allocations    float64 `json:"allocations"`
	AllocatedBytes float64 `json:"allocated_bytes"`
	// WrittenBytes go to the replica's disk, or to the client's socket.
	WrittenBytes float64 `json:"written_bytes"`
	// Calls are those of a read's system calls that do not depend on timing: the replica's reads of
	// files, or the client's requests. They are not counted for payments.
	Calls float64 `json:"calls"`
	// Functions has the instructions of each function, without those of its callees.
	Functions map[string]float64 `json:"functions"`
}

func (c *cost) name() string { return c.Workload + " " + c.Process }

// count runs a workload under cachegrind, and returns the costs of the replica and of the client.
func count(ctx context.Context, w *workload) ([]cost, error) {
	dir, err := os.MkdirTemp("", "speedgate-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	ofReplica, ofClient, err := runPair(ctx, w, dir)
	if err != nil {
		return nil, fmt.Errorf("%w\n%s", err, valgrindLogs(dir))
	}
	replica, err := costOf(w, dir, ofReplica)
	if err != nil {
		return nil, err
	}
	client, err := costOf(w, dir, ofClient)
	if err != nil {
		return nil, err
	}
	replica.Process, client.Process = "replica", "client"
	replica.Digest = client.Digest
	client.WrittenBytes = w.perOperation(ofReplica.Begin.ReceivedBytes, ofReplica.End.ReceivedBytes)
	if w.reads { // their requests are short and are sent one at a time, so each arrives in one piece
		client.Calls = w.perOperation(ofReplica.Begin.Deliveries, ofReplica.End.Deliveries)
		replica.Calls = w.perOperation(ofReplica.Begin.FileReads, ofReplica.End.FileReads)
	}
	return []cost{replica, client}, checkSums(w, &replica)
}

// checkSums fails if the replica should have updated its cached sums during the count, but did not.
// No status counter shows that work, so it looks at the instructions spent in package view.
func checkSums(w *workload, replica *cost) error {
	var instructions float64
	for function, n := range replica.Functions {
		if strings.HasPrefix(function, "raftbank/internal/server/view.") {
			instructions += n
		}
	}
	if w.summed && instructions < 50 { // an idle server's ticks take about one instruction per payment
		return errors.New("the count lacks the sums of package view: adjust smallStorage, or build with go build if the program has no symbols")
	}
	return nil
}

// valgrindLogs returns what valgrind has logged, which explains its own failures.
func valgrindLogs(dir string) string {
	var all []byte
	files, _ := filepath.Glob(filepath.Join(dir, "valgrind.*")) // the pattern is valid
	for _, file := range files {
		text, _ := os.ReadFile(file) // the caller has an error to report already
		all = append(all, text...)
	}
	return string(all)
}

// runPair runs the replica's process and the client's, and returns their reports.
func runPair(ctx context.Context, w *workload, dir string) (ofReplica, ofClient report, err error) {
	program, err := os.Executable()
	if err != nil {
		return ofReplica, ofClient, err
	}
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	replica := underCachegrind(ctx, dir, program, "replica", w.name, dir)
	pipe, err := replica.StdoutPipe()
	if err != nil {
		return ofReplica, ofClient, err
	}
	if err := replica.Start(); err != nil {
		return ofReplica, ofClient, fmt.Errorf("%w; .ci/run tools installs valgrind", err)
	}
	defer func() {
		cancel()
		_ = replica.Wait() // its report is complete or missing by now
	}()
	output := bufio.NewReader(pipe)
	var addrs, commandAddr string
	if _, err := fmt.Fscanln(output, &addrs, &commandAddr); err != nil {
		return ofReplica, ofClient, fmt.Errorf("the replica did not start: %w", err)
	}
	printed, err := underCachegrind(ctx, dir, program, "client", w.name, addrs, commandAddr).Output()
	if err != nil {
		return ofReplica, ofClient, fmt.Errorf("run the client: %w", errors.Join(err, ctx.Err()))
	}
	if err := errors.Join(json.Unmarshal(printed, &ofClient), json.NewDecoder(output).Decode(&ofReplica)); err != nil {
		return ofReplica, ofClient, fmt.Errorf("read the reports: %w", err)
	}
	return ofReplica, ofClient, nil
}

// underCachegrind returns a command whose instructions are counted into files in dir.
func underCachegrind(ctx context.Context, dir string, args ...string) *exec.Cmd {
	options := []string{
		"--tool=cachegrind", "--cache-sim=no", "--vgdb=no", "--quiet",
		"--log-file=" + filepath.Join(dir, "valgrind.%p"), "--cachegrind-out-file=" + filepath.Join(dir, "counts.%p"),
	}
	cmd := exec.CommandContext(ctx, "valgrind", append(options, args...)...)
	// The work of the garbage collector, of idle processors and of preemption depends on timing.
	cmd.Env = append(os.Environ(), "GOGC=off", "GOMEMLIMIT=off", "GOMAXPROCS=1", "GODEBUG=asyncpreemptoff=1")
	cmd.Stderr = os.Stderr
	return cmd
}

func (w *workload) perOperation(begin, end uint64) float64 {
	return float64(end-begin) / float64(w.operations())
}

// costOf returns the difference between the two readings of a report.
func costOf(w *workload, dir string, r report) (cost, error) {
	c := cost{
		Workload: w.name, Digest: r.Digest, Reads: w.reads, Functions: map[string]float64{},
		Allocations:    w.perOperation(r.Begin.Allocations, r.End.Allocations),
		AllocatedBytes: w.perOperation(r.Begin.AllocatedBytes, r.End.AllocatedBytes),
		WrittenBytes:   w.perOperation(r.Begin.WrittenBytes, r.End.WrittenBytes),
	}
	begin, err := readInstructions(dir, r.Begin)
	if err != nil {
		return cost{}, err
	}
	end, err := readInstructions(dir, r.End)
	if err != nil {
		return cost{}, err
	}
	for function, n := range end {
		if n > begin[function] {
			c.Functions[function] = w.perOperation(begin[function], n)
			c.Instructions += c.Functions[function]
		}
	}
	return c, nil
}

func readInstructions(dir string, m reading) (map[string]uint64, error) {
	data, err := os.ReadFile(filepath.Join(dir, "counts."+strconv.Itoa(m.Fork)))
	if err != nil {
		return nil, err
	}
	return parseInstructions(bytes.NewReader(data))
}

// parseInstructions reads a file of cachegrind, and returns the instructions by function.
func parseInstructions(file io.Reader) (map[string]uint64, error) {
	functions := map[string]uint64{}
	var function string
	var sum, summary uint64
	lines := bufio.NewScanner(file)
	for lines.Scan() {
		line := lines.Text()
		if name, ok := strings.CutPrefix(line, "fn="); ok {
			function = name
			continue
		}
		first, second, _ := strings.Cut(line, " ")
		n, err := strconv.ParseUint(strings.TrimSpace(second), 10, 64)
		if err != nil {
			continue
		}
		if first == "summary:" {
			summary = n
		} else if _, err := strconv.Atoi(first); err == nil { // a line number
			functions[function] += n
			sum += n
		}
	}
	if sum == 0 || sum != summary {
		return nil, errors.Join(fmt.Errorf("cachegrind's file has %d instructions, but its summary says %d", sum, summary), lines.Err())
	}
	return functions, nil
}
