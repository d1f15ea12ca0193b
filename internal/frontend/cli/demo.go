package cli

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/examples"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/freeport"
)

// demoArgs are the arguments of demo.
type demoArgs struct {
	DataDir     string // "" is a temporary one, removed at the end
	Acts        bool
	StopOnError bool
	TLS         tlsArgs
}

// demo is one run of the demo.
type demo struct {
	app   *App
	bank  *demoBank
	out   io.Writer // gets the acts: with a JSON format it is Err, and Out gets the report alone
	begin time.Time
	demoReport
}

// demoReport is the demo in JSON.
type demoReport struct {
	OK           bool          `json:"ok"`
	Acknowledged int           `json:"acknowledged"` // while the leader was killed and after
	Lost         int           `json:"lost"`         // of them; must be 0
	FailoverMs   int64         `json:"failover_ms"`  // from the kill to the first transfer on that cluster
	Failures     []string      `json:"failures"`     // what did not hold
	Error        *client.Error `json:"error,omitempty"`
}

// newDemoCmd builds the command demo.
func newDemoCmd(a *App) *cobra.Command {
	d := demoArgs{}
	cmd := a.newCommand("demo", "Watch a temporary bank survive crashes, then try it in a shell",
		"Starts nine servers as child processes, and a client server. A scripted tour in seven acts makes transfers, kills a leader "+
			"and a coordinator, and checks every balance. The demo then opens a shell on a terminal, or runs the commands in a pipe or file.\n\n"+
			"When the demo exits, its servers stop and its data is removed. For a bank that keeps its data, use raftbank start.",
		func(ctx context.Context, _ []string) error { return a.runDemo(ctx, d) })
	cmd.Example = "  raftbank demo\n  raftbank demo --acts=false < examples/lessons/2-kill-a-leader.txt"
	// The demo brings its own configuration: one from a former demo's variable must not stop it.
	cmd.Annotations = map[string]string{needsNoConfig: ""}
	f := cmd.Flags()
	f.StringVar(&d.DataDir, "data-dir", "", "`DIR` for the bank's data, which is then kept (default: a temporary directory)")
	f.BoolVar(&d.Acts, "acts", true, "run the scripted tour; --acts=false goes straight to the shell")
	f.BoolVar(&d.StopOnError, "stop-on-error", false, "stop a script at the first line that fails, and exit with its code")
	d.TLS.addCertificateFlags(f)
	return cmd
}

// runDemo runs the demo from the first process to the last.
func (a *App) runDemo(ctx context.Context, args demoArgs) error {
	if a.ConfigPath != "" && a.ConfigPath != a.Getenv(envName("config")) {
		return usageError("the demo uses its own configuration and does not accept --config").hint("to run your own configuration, use: raftbank start --config FILE")
	}
	certificate, err := args.TLS.certificate()
	if err != nil {
		return err
	}
	a.ConfigPath = ""
	d := &demo{app: a, out: a.Out, begin: time.Now()}
	if a.Format.json() {
		d.out = a.Err
	} else {
		a.Format = FormatTable // people look at it, through a pipe too
	}
	end, err := d.open(args.DataDir, certificate)
	defer end()
	if err == nil && args.Acts {
		err = d.runActs(ctx)
	} else if err == nil {
		err = d.start(ctx)
	}
	if ctx.Err() != nil {
		return failure(codeInterrupted, "interrupted; stopping the servers")
	}
	if err != nil {
		return err
	}
	failed := d.verdict(args.Acts)
	s := &shell{app: a, stopOnError: args.StopOnError}
	if code := s.run(ctx); code != exitOK {
		return told(code)
	}
	return failed
}

// open prepares directory, ports, configuration and client server. The function that it returns,
// with an error too, ends everything that was begun.
func (d *demo) open(keep string, certificate *portCertificate) (end func(), err error) {
	var undo []func()
	end = func() {
		for i := len(undo) - 1; i >= 0; i-- {
			undo[i]()
		}
	}
	topology, port, err := demoTopology()
	if err != nil {
		return end, err
	}
	bank, remove, err := makeBank(keep, topology)
	undo = append(undo, remove)
	if err != nil {
		return end, err
	}
	d.bank = bank
	for _, name := range []string{transactionsFile, "conflict.txt"} {
		text, err := examples.Files.ReadFile(name)
		if err == nil {
			err = writeOwn(filepath.Join(bank.dir, name), text)
		}
		if err != nil {
			return end, err
		}
	}
	a := d.app
	a.Files, a.Topology = bank.dir, topology
	server, stop, err := a.serveClient(portOptions{Host: "127.0.0.1", Port: port, Certificate: certificate, Trace: true})
	if err != nil {
		return end, err
	}
	undo = append(undo, stop)
	bank.client, a.Faults = a.Client, bank
	undo = append(undo, bank.serveConsole(server))
	fate := "removed at the end"
	if keep != "" {
		fate = "kept"
	}
	d.printf("%s: 3 clusters of 3 servers. 3,000 accounts hold 10 each\n", d.bold("raftbank "+version+" demo"))
	console := "http://" + localAddr(port)
	if certificate != nil {
		console = "https://" + net.JoinHostPort(certificate.host("127.0.0.1"), fmt.Sprint(port))
	}
	d.printf("web console: %s\n", console)
	d.printf("data in %s, %s. For other terminals:\n  export RAFTBANK_CONFIG=%s\n", bank.dir, fate, bank.config)
	return end, nil
}

// transactionsFile is a file of transfers that the demo brings along.
const transactionsFile = "transactions.txt"

// demoTopology returns the usual bank and its client server's port; if one of their ports is taken, all get others.
func demoTopology() (*shard.Topology, int, error) {
	t := shard.DefaultTopology()
	free := func(addr string) bool {
		l, err := net.Listen("tcp", addr)
		return err == nil && l.Close() == nil
	}
	usual := free(localAddr(clientPort))
	for _, s := range t.Servers() {
		usual = usual && free(s.Addr)
	}
	if usual {
		return t, clientPort, nil
	}
	ports, err := freeport.Take(len(t.Servers()) + 1)
	if err != nil {
		return nil, 0, usageError("%v", err)
	}
	client := ports[0]
	for i := range t.Clusters {
		for j := range t.Clusters[i].Servers {
			ports = ports[1:]
			t.Clusters[i].Servers[j].Addr = localAddr(ports[0])
		}
	}
	return t, client, nil
}

// runActs starts the bank and shows the acts.
func (d *demo) runActs(ctx context.Context) error {
	d.heading("[1/7] Start")
	if err := d.start(ctx); err != nil {
		return err
	}
	d.heading("[2/7] Transfers: within a cluster, across clusters, and with insufficient funds")
	d.run(ctx, "Transfer 1 2 1", exitOK)
	d.run(ctx, "Transfer 3 1003 4", exitOK)
	crossed := d.app.ids.last()
	d.run(ctx, "Transfer 5 6 99", exitRefused)
	d.run(ctx, "GetTransfer "+crossed, exitOK)
	d.heading("[3/7] A file of a thousand transfers")
	own := transactionsFile
	if _, err := os.Stat(own); err == nil { // the user stands where another file has this name
		own = shellWord(filepath.Join(d.bank.dir, own))
	}
	d.run(ctx, "FileTransfer "+own+" --batch demo-"+d.begin.Format("150405"), exitOK) // under its own name the user can run it
	d.heading("[4/7] kill -9 the leader of " + demoKilled.String() + " while transfers run")
	if err := d.killLeader(ctx); err != nil {
		return err
	}
	d.heading("[5/7] Kill the coordinator after all shards voted YES, before it sends the outcome")
	d.run(ctx, "CrashClient 4 7 2007 5", exitOK)
	d.heading("[6/7] What a server has committed")
	d.run(ctx, "PrintDatastore 3 --limit 3", exitOK)
	d.heading("[7/7] Is all the money there, and do all servers agree?")
	d.run(ctx, "Check", exitOK)
	d.printf("\nDone in %.1f s. Try:  Kill 5   Partition 4|5,6   CrashClient 2   help\n", time.Since(d.begin).Seconds())
	return nil
}

// start starts the servers and shows who leads.
func (d *demo) start(ctx context.Context) error {
	if err := d.bank.startAll(ctx); err != nil {
		return err
	}
	d.run(ctx, "Leaders", exitOK)
	return nil
}

// run runs a line of the shell as the user could, and notes if it does not end as it must.
func (d *demo) run(ctx context.Context, line string, want int) {
	if ctx.Err() != nil {
		return
	}
	a := *d.app
	a.Out, a.Format = d.out, FormatTable
	shown, _, _ := strings.Cut(line, " --batch") // its name says nothing
	d.printf("> %s\n", shown)
	if code, _ := (&shell{app: &a}).runLine(ctx, line); code != want && ctx.Err() == nil {
		d.fail("%s exited with code %d", line, code)
	}
}

// verdict prints the report in JSON, and is the failure of acts that did not hold.
func (d *demo) verdict(acts bool) error {
	var failed error
	if len(d.Failures) > 0 {
		failed = failure(client.CodeViolation, "%s", d.Failures[0]).
			hint("please report this with the logs of the servers; keep them with: raftbank demo --data-dir DIR")
	}
	d.OK = failed == nil
	if !acts || !d.app.Format.json() {
		return failed
	}
	return d.app.answer(&d.demoReport, &d.Error, failed, nil)
}

// fail notes what did not hold, and shows it.
func (d *demo) fail(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	d.Failures = append(d.Failures, text)
	d.printf("  FAILED: %s\n", text)
}

func (d *demo) printf(format string, args ...any) { _, _ = fmt.Fprintf(d.out, format, args...) }

func (d *demo) heading(text string) { d.printf("\n%s\n", d.bold(text)) }

// bold makes a heading stand out on a terminal.
func (d *demo) bold(s string) string {
	if d.app.NoColor || !isTerminal(d.out) {
		return s
	}
	return "\x1b[1m" + s + "\x1b[0m"
}
