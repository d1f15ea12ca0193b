package demo

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"raftbank/client"
	"raftbank/examples"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/sandbox"
	"raftbank/internal/frontend/cli/scenes"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/text/cmdline"
)

// Options describe what the demo runs on.
type Options struct {
	Bank   *sandbox.Bank
	Client Client
	// History is the Observer of Bank.
	History *scenes.History
	// Marketplace says whether the console's marketplace is switched on at the start.
	Marketplace bool
	// ConsoleURL is the address of the web console, without a final slash.
	ConsoleURL string
	Out        io.Writer
	Color      bool // headings are bold
	// Exec runs a line of the shell with its output on Out, and returns the exit code.
	Exec func(ctx context.Context, line string) int
	// LastID returns the transfer id that Exec printed last.
	LastID func() string
	// Observe receives the result of every transfer of the tour's background load.
	Observe func(client.Result)
}

// Client is the part of *opsclient.Client that the demo needs.
type Client interface {
	Transfer(context.Context, client.Transfer) (client.Result, error)
	LookUp(context.Context, []client.Transfer) ([]client.Known, error)
	OpenAccounts(context.Context, ...client.Opening) ([]client.Account, error)
	PlaceHold(context.Context, client.Hold) (client.Result, error)
	CaptureHold(context.Context, client.Capture) (client.Result, error)
	Refund(context.Context, client.Refund) (client.Result, error)
	InDoubt(context.Context) (opsapi.InDoubt, error)
	Audit(context.Context) (client.Audit, error)
	ChangeAccount(context.Context, client.Account, client.Settings) error
}

// Demo is one run of the demo.
type Demo struct {
	Options
	Report
	Began time.Time

	growing sync.Mutex // held while Grow runs
}

// Report is the demo's result in JSON.
type Report struct {
	OK           bool          `json:"ok"`
	Acknowledged int           `json:"acknowledged"` // transfers that were answered while the leader failed
	Lost         int           `json:"lost"`         // acknowledged transfers that were lost; must be 0
	FailoverMs   int64         `json:"failover_ms"`  // from the kill to the first transfer on that cluster
	Failures     []string      `json:"failures"`     // the checks that failed
	Error        *client.Error `json:"error,omitempty"`
}

// transfersFile is the example payment file that the tour runs.
const transfersFile = "transactions.txt"

// WriteExamples copies the example payment files into the bank's directory.
func WriteExamples(dir string) error {
	for _, name := range []string{transfersFile, "conflict.txt"} {
		text, err := examples.Files.ReadFile(name)
		if err == nil {
			err = sandbox.WriteFile(filepath.Join(dir, name), text)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Tour starts the bank and runs the seven acts. Checks that fail are added to Failures.
func (d *Demo) Tour(ctx context.Context) error {
	d.heading("[1/7] Start")
	if err := d.Start(ctx); err != nil {
		return err
	}
	clusters := d.Bank.Topology().Founding().Clusters
	d.heading("[2/7] Transfers: within a cluster, across clusters, and with insufficient funds")
	d.run(ctx, "Transfer 1 2 1", exit.OK)
	d.run(ctx, fmt.Sprintf("Transfer 3 %s 4", clusters[1].Range.First+2), exit.OK)
	crossed := d.LastID()
	d.run(ctx, "Transfer 5 6 99", exit.Refused)
	if err := d.awaitCommits(ctx, clusters[:2]); err != nil {
		return err
	}
	d.run(ctx, "GetTransfer "+crossed, exit.OK)
	d.heading("[3/7] A file of a thousand transfers")
	own := transfersFile
	if _, err := os.Stat(own); err == nil { // the current directory has another file with this name
		own = cmdline.Word(filepath.Join(d.Bank.Dir, own))
	}
	d.run(ctx, "FileTransfer "+own+" --batch demo-"+d.Began.Format("150405"), exit.OK) // leaves the file's default batch to the user
	d.run(ctx, "Performance", exit.OK)
	d.heading("[4/7] kill -9 the leader of " + killedCluster.String() + " while transfers run")
	if err := d.killLeader(ctx); err != nil {
		return err
	}
	d.heading("[5/7] Kill the coordinator after the votes, before it sends the outcome")
	d.run(ctx, fmt.Sprintf("CrashClient 4 7 %s 5", clusters[2].Range.First+6), exit.OK)
	d.heading("[6/7] What the servers of C1 have committed")
	d.run(ctx, "PrintDatastore C1 --limit 3", exit.OK)
	d.heading("[7/7] Is all the money there, and do all servers agree?")
	d.run(ctx, "Check", exit.OK)
	d.printf("\nDone in %.1f s.\n", time.Since(d.Began).Seconds())
	d.printf("%s\n", d.ConsensusLine()) // the first mention has scrolled away
	d.printf("Try:\n")
	d.printf("  Transfer 2 %[1]s 5   PrintBalance %[1]s   PrintDatastore   Performance   help\n", clusters[1].Range.First+1)
	d.printf("  Kill 5   Restart 5   Partition C2   Heal   CrashClient 2   Grow\n")
	return nil
}

// ConsensusLine returns a line with the address of the console's page Consensus.
func (d *Demo) ConsensusLine() string {
	return "Raft and two-phase commit, step by step: " + d.ConsoleURL + "/#/consensus"
}

// awaitCommits waits until all servers of the clusters have the outcomes of the transfers so far. A
// client reports a transfer after the votes, and sends its outcome in the background.
func (d *Demo) awaitCommits(ctx context.Context, clusters []shard.Cluster) error {
	err := d.Bank.Await(ctx, func(ctx context.Context) error {
		open, err := d.Client.InDoubt(ctx)
		if err == nil && len(open.Transfers) > 0 {
			return fmt.Errorf("transfer %s was not finished within %s", open.Transfers[0].ID, sandbox.Timeout)
		}
		return err
	})
	if err != nil {
		return err
	}
	for _, c := range clusters {
		if _, err := d.Bank.AwaitLeader(ctx, &c); err != nil {
			return err
		}
	}
	return nil
}

// Start starts the servers and prints the leaders.
func (d *Demo) Start(ctx context.Context) error {
	if err := d.Bank.Start(ctx); err != nil {
		return err
	}
	d.run(ctx, "Leaders", exit.OK)
	return nil
}

// run runs a line of the shell, and records a failure if its exit code is not want.
func (d *Demo) run(ctx context.Context, line string, want int) {
	if ctx.Err() != nil {
		return
	}
	shown, _, _ := strings.Cut(line, " --batch") // the batch name would only distract
	d.printf("> %s\n", shown)
	if code := d.Exec(ctx, line); code != want && ctx.Err() == nil {
		d.fail("%s exited with code %d", line, code)
	}
}

// fail records and prints a failed check.
func (d *Demo) fail(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	d.Failures = append(d.Failures, text)
	d.printf("  FAILED: %s\n", text)
}

func (d *Demo) printf(format string, args ...any) { _, _ = fmt.Fprintf(d.Out, format, args...) }

func (d *Demo) heading(text string) { d.printf("\n%s\n", d.Bold(text)) }

// Bold formats a heading.
func (d *Demo) Bold(s string) string {
	if !d.Color {
		return s
	}
	return "\x1b[1m" + s + "\x1b[0m"
}
