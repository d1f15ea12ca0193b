package app

import (
	"context"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/client/tokens"
	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/cli/sandbox"
	"raftbank/internal/frontend/cli/shell"
	"raftbank/internal/frontend/httpapi"
	"raftbank/internal/frontend/service"
	"raftbank/internal/frontend/tally"
	"raftbank/internal/opsclient"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
	"raftbank/internal/support/missingnames"
	"raftbank/internal/text/cmdline"
)

// App carries what the commands of one process share. The shell and the demo run the same commands
// on their own App.
type App struct {
	In       io.Reader
	Out, Err io.Writer
	Getenv   func(string) string // environment, replaceable in tests

	Format     output.Format // how data is printed
	Quiet      bool          // no notes and no progress on Err
	NoColor    bool
	ConfigPath string          // the configuration file; "" means the default bank
	TokenFile  string          // --token-file; if "", RAFTBANK_TOKEN is used
	Topology   *shard.Topology // the configuration; loaded before a command runs
	Storage    config.Storage  // loaded with Topology; zero means the defaults

	Client   Backend         // the shell's client; nil: each command opens its own and closes it
	Recorder *tally.Recorder // counts transfers of a session; nil in one-shot commands
	Faults   DemoControls    // nil outside the demo
	Files    string          // directory of the demo's payment files; "" outside the demo
	InShell  bool            // hints use shell syntax: "Resolve ID", not "raftbank resolve ID"

	// ExpectRefusal tells a script that a refusal of the running command is no failure. It may be nil.
	ExpectRefusal func()

	// NoteResult gives the demo's page Consensus the result of the running command, which must have no
	// reference or metadata. It is nil outside the demo's shell.
	NoteResult func(text string)

	// CourseBatches has the batches whose server failures the demo has carried out. It is nil outside
	// the demo.
	CourseBatches map[string]bool

	// RunCommand runs a command line on an App, and returns its exit code. The shell calls it with a
	// copy of this App.
	RunCommand func(ctx context.Context, a *App, args []string) int

	IDs         *ShownIDs
	Screen      io.Writer        // the original Out, which may be a terminal
	Interrupted func() bool      // reports whether the user has interrupted the command
	Hangups     *service.Hangups // nil: this App does not handle SIGHUP
	FoundedNs   *atomic.Int64    // for the hooks of clients; see Founded

	// Replaced in tests.
	Connect func(clienthook.Hook, client.Options) (Backend, error)
	Now     func() time.Time

	known        *bankDecimals                // cache of the running command; nil: the bank is not asked for decimal places
	streams      []*service.NonblockingWriter // the non-blocking Out and Err; nil before UnblockStreams
	warnExpiry   *sync.Once                   // warns that the token expires soon; nil: no warning
	missingNames *missingnames.List           // of the running command; nil between commands
}

// Backend is what the commands need of a client. Connect returns one; tests wrap it.
type Backend interface {
	httpapi.Bank
	Replicas(ctx context.Context, a client.Account) (opsapi.Balance, error)
	Datastore(ctx context.Context, server int, q opsapi.DatastoreQuery) (opsapi.Datastore, error)
	Verify(token string) (tokens.Holder, error)
	Ready(ctx context.Context) error
	InDoubt(ctx context.Context) (opsapi.InDoubt, error)
	Owed(ctx context.Context, at time.Time) (map[client.Currency]string, error)
	CheckConservation(ctx context.Context) (opsapi.Check, error)
	CheckIDs(ctx context.Context) (opsapi.IDCheck, error)
	RepairFrom(ctx context.Context, store backup.Store, o opsapi.RepairOptions) (opsapi.Repair, error)
	CheckStorage(ctx context.Context, progress func(opsapi.StorageCheck)) (opsapi.StorageCheck, error)
	Abandon(ctx context.Context, servers ...int) error
	Replace(ctx context.Context, q opsapi.ReplaceRequest) (opsapi.ReplaceReply, error)
	Upgrade(ctx context.Context) (opsapi.Upgrade, error)
	FinishUpgrade(ctx context.Context, o opsapi.UpgradeOptions) (opsapi.Upgrade, error)
	RevokeToken(ctx context.Context, id string, until time.Time) error
	RevokeTokensNamed(ctx context.Context, name string, record bool) (time.Time, error)
	BackupTo(ctx context.Context, store backup.Store, o opsapi.BackupOptions) (opsapi.Backup, error)
	Topology() *shard.Topology
	CheckGrow(ctx context.Context, s client.Split) (client.Growth, error)
	Grow(ctx context.Context, s client.Split, progress func(client.Growth)) (client.Growth, error)
	CancelGrow(ctx context.Context) (client.Growth, error)
	Close() error
}

// DemoControls are the commands that work only on the demo's own servers.
type DemoControls interface {
	sandbox.Faults
	Grow(ctx context.Context, args []string) (string, error)
	BeginScene(shell.Line) (end func(exitCode int, result string))
}

// connected is a client with the topology that it has learned from the servers.
type connected struct {
	*opsclient.Client
	latest *atomic.Pointer[shard.Topology]
}

func (c connected) Topology() *shard.Topology { return c.latest.Load() }

// Connect opens a client of the bank that the hook describes.
func Connect(h clienthook.Hook, o client.Options) (Backend, error) {
	h.Latest = new(atomic.Pointer[shard.Topology])
	c, err := opsclient.Open(clienthook.With(context.Background(), h), "", o)
	if err != nil {
		return nil, err
	}
	return connected{c, h.Latest}, nil
}

// New returns an App on the given streams with the process's environment. Its Format is plain
// until a command line chooses one from the flags and the terminal.
func New(in io.Reader, out, err io.Writer) *App {
	a := &App{
		In: in, Out: out, Err: err, Getenv: os.Getenv, Format: output.Plain, IDs: &ShownIDs{}, Screen: out,
		Interrupted: func() bool { return false }, Now: time.Now, warnExpiry: new(sync.Once),
		Connect: Connect, FoundedNs: new(atomic.Int64),
	}
	if IsTerminal(out) {
		a.IDs.file = CacheFile("ids")
	}
	return a
}

// Notef writes a message to Err, unless --quiet is set.
func (a *App) Notef(format string, args ...any) {
	if !a.Quiet {
		a.Tellf(format, args...)
	}
}

// Tellf writes a message to Err, even with --quiet. Use it for what the user must not miss, such as
// a payment that was not made.
func (a *App) Tellf(format string, args ...any) {
	_, _ = fmt.Fprintln(a.Err, cmdline.Local.Explain(a.localCommands(fmt.Sprintf(format, args...))))
}

// Progress overwrites the terminal's progress line with text; "" clears the line. It prints nothing
// with --quiet, if Err is not a terminal, or if JSON is being printed on the terminal.
func (a *App) Progress(text string) {
	if !a.Quiet && IsTerminal(a.Err) && !(a.Format.IsJSON() && IsTerminal(a.Out)) {
		_, _ = fmt.Fprint(a.Err, a.clearLine()+text)
	}
}

// EndLine starts a new line after the ^C that a terminal echoes.
func (a *App) EndLine() {
	if IsTerminal(a.Err) {
		_, _ = fmt.Fprintln(a.Err)
	}
}
