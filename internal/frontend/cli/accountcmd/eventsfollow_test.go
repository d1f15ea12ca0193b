package accountcmd_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/shell"
	"raftbank/lab/fixtures/clitest"
)

// followedBank has real ledgers in a synctest bubble. Its servers can be cut off from the commands
// that follow it, while payer still reaches them.
type followedBank struct {
	*testing.T
	servers *clitest.MemServers
	payer   app.Backend
	// wrap, unless it is nil, replaces the clients of later followers.
	wrap func(app.Backend) app.Backend

	mu    sync.Mutex // guards the fields below
	cut   []shard.ServerID
	conns map[shard.ServerID][]net.Conn
}

func withFollowedBank(t *testing.T, test func(*followedBank)) {
	synctest.Test(t, func(t *testing.T) {
		b := &followedBank{T: t, servers: clitest.NewMemServers(), conns: map[shard.ServerID][]net.Conn{}}
		var err error
		b.payer, err = app.Connect(clienthook.Hook{Topology: b.servers.Bank.Topology, Connect: b.servers.Dial}, client.Options{})
		require.NoError(t, err)
		t.Cleanup(func() { _ = b.payer.Close() })
		test(b)
	})
}

// run runs a command that must succeed, and returns its stdout.
func (b *followedBank) run(line string) string {
	b.Helper()
	return clitest.MustRun(b.T, b.payer, strings.Fields(line)...)
}

// pass advances the bubble's time.
func (b *followedBank) pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// cutOff cuts off these servers, and reconnects all others.
func (b *followedBank) cutOff(servers ...shard.ServerID) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.cut = servers
	for _, server := range servers {
		for _, conn := range b.conns[server] {
			_ = conn.Close()
		}
	}
}

func (b *followedBank) dial(ctx context.Context, addr string) (net.Conn, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := b.servers.Bank.Topology.Servers()
	server := all[slices.IndexFunc(all, func(s shard.Server) bool { return s.Addr == addr })].ID
	if slices.Contains(b.cut, server) {
		return nil, &net.OpError{Op: "dial", Err: errors.New("connection refused")}
	}
	conn, err := b.servers.Dial(ctx, addr)
	b.conns[server] = append(b.conns[server], conn)
	return conn, err
}

// following is a running events --follow. Read its fields only while the bubble is idle.
type following struct {
	out, errs bytes.Buffer
	interrupt context.CancelFunc
	code      chan int
}

// follow starts events --follow. It writes to out instead of following.out, unless that is nil.
func (b *followedBank) follow(flags string, out io.Writer) *following {
	args, err := shell.SplitWords("events --follow " + flags)
	require.NoError(b, err)
	ctx, cancel := context.WithCancel(b.Context())
	f := &following{interrupt: cancel, code: make(chan int, 1)}
	if out == nil {
		out = &f.out
	}
	a := app.New(strings.NewReader(""), out, &f.errs)
	a.Getenv = func(string) string { return "" }
	a.Connect = func(h clienthook.Hook, o client.Options) (app.Backend, error) {
		h.Connect = b.dial
		c, err := app.Connect(h, o)
		if b.wrap != nil {
			c = b.wrap(c)
		}
		return c, err
	}
	go func() { f.code <- cli.Run(ctx, a, args) }()
	b.pass(time.Second)
	return f
}

// stop presses Ctrl-C, and returns the position that the command prints.
func (b *followedBank) stop(f *following) string {
	b.Helper()
	f.interrupt()
	require.Equal(b, exit.OK, <-f.code, f.errs.String())
	return b.position(f)
}

func (b *followedBank) position(f *following) string {
	b.Helper()
	found := regexp.MustCompile(`to continue, add: --after (\S+)\n`).FindStringSubmatch(f.errs.String())
	require.NotNil(b, found, f.errs.String())
	return found[1]
}

// referencesIn returns the references pay1, pay2 and so on in a text. A row can have its own twice.
func referencesIn(text string) string {
	return strings.Join(slices.Compact(regexp.MustCompile(`\bpay\d\b`).FindAllString(text, -1)), " ")
}

func TestFollowResumesWithoutGapOrDuplicate(t *testing.T) {
	for _, format := range []string{"table", "plain", "csv", "jsonl"} {
		t.Run(format, func(t *testing.T) {
			withFollowedBank(t, func(b *followedBank) {
				// It prints the past, and each new event within a second.
				b.run("transfer 1001 1002 1 --reference pay1")
				first := b.follow("-q -o "+format, nil)
				require.Equal(b, "pay1", referencesIn(first.out.String()))
				b.run("transfer 1001 2001 1 --reference pay2")
				b.pass(time.Second)
				require.Equal(b, "pay1 pay2", referencesIn(first.out.String()))
				position := b.stop(first)

				// There is one header, or in jsonl a last line, beside the two events.
				require.Equal(b, 3, strings.Count(first.out.String(), "\n"), first.out.String())

				b.run("transfer 2001 1 1 --reference pay3")
				second := b.follow("-o "+format+" --after "+position, nil)
				b.stop(second)
				require.Equal(b, "pay3", referencesIn(second.out.String()))
			})
		})
	}
}

func TestFollowPrintsWhatEventsPrints(t *testing.T) {
	withFollowedBank(t, func(b *followedBank) {
		const flags = "-o csv --types committed,account_opened"
		f := b.follow(flags, nil)
		// The second company account is opened after the follower has met the first.
		for _, line := range []string{
			"account open @tips --type revenue", "transfer 1 @tips 1",
			"account open @rent --type expense", "transfer 1 @rent 1 + 1 2 1 --reference =1+1",
			"account open ana:eur --currency EUR", "transfer @world ana:eur 12.50",
		} {
			b.run(line)
			b.pass(time.Second)
		}
		b.stop(f)
		require.Contains(b, f.out.String(), ",@rent,")

		// The positions differ, because they include how far the other clusters were read.
		position := regexp.MustCompile(`[0-9a-f]{32}(\.[0-9a-z-]+){3}`)
		require.Equal(b, position.ReplaceAllString(b.run("events "+flags), ""), position.ReplaceAllString(f.out.String(), ""))
	})
}

func TestFollowFromNowPrintsAPositionWithoutAnyEvent(t *testing.T) {
	withFollowedBank(t, func(b *followedBank) {
		b.run("transfer 1 2 1 --reference pay1")
		f := b.follow("--after now -o jsonl", nil)
		position := b.stop(f)
		require.JSONEq(b, `{"events":[],"next":"`+position+`"}`, f.out.String())

		b.run("transfer 1 2 1 --reference pay2")
		require.Equal(b, "pay2", referencesIn(b.run("events --after "+position)))
	})
}

func TestFollowSurvivesOutages(t *testing.T) {
	withFollowedBank(t, func(b *followedBank) {
		f := b.follow("", nil)

		// The leader of C1 fails, and another server takes over.
		b.servers.Bank.Leaders[1] = 2
		b.cutOff(1)
		b.run("transfer 1 2 1 --reference pay1")
		b.pass(5 * time.Second)
		require.Equal(b, "pay1", referencesIn(f.out.String()))

		// While C2 is down, the events of the other clusters still arrive.
		b.cutOff(4, 5, 6)
		b.run("transfer 1001 1002 1 --reference pay3")
		b.run("transfer 1 2 1 --reference pay2")
		b.pass(30 * time.Second)
		require.Equal(b, "pay1 pay2", referencesIn(f.out.String()))
		require.Equal(b, 1, strings.Count(f.errs.String(), "C2 did not answer"), f.errs.String())

		// The whole bank is down for much longer than a request's deadline.
		b.cutOff(1, 2, 3, 4, 5, 6, 7, 8, 9)
		b.pass(2 * time.Minute)
		require.Equal(b, 1, strings.Count(f.errs.String(), "still trying"), f.errs.String())

		b.cutOff()
		b.pass(10 * time.Second)
		require.Equal(b, "pay1 pay2 pay3", referencesIn(f.out.String()))
		require.Contains(b, f.errs.String(), "all clusters answer again")

		// Ctrl-C during an outage prints the position too.
		b.cutOff(1, 2, 3, 4, 5, 6, 7, 8, 9)
		b.run("transfer 1 2 1 --reference pay4")
		b.pass(30 * time.Second)
		require.Equal(b, "pay4", referencesIn(b.run("events --after "+b.stop(f))))
	})
}

// unsteadyClient fails single calls of a real client.
type unsteadyClient struct {
	app.Backend
	places, events chan error // the errors of the next calls
}

func (c unsteadyClient) DecimalPlaces(ctx context.Context, code client.Currency) (int, error) {
	select {
	case err := <-c.places:
		return 0, err
	default:
		return c.Backend.DecimalPlaces(ctx, code)
	}
}

func (c unsteadyClient) EventsOf(ctx context.Context, q client.EventQuery) (client.Events, error) {
	select {
	case err := <-c.events:
		return client.Events{}, err
	default:
		return c.Backend.EventsOf(ctx, q)
	}
}

func TestFollowWaitsForDecimalPlaces(t *testing.T) {
	withFollowedBank(t, func(b *followedBank) {
		outage := make(chan error, 1)
		outage <- clitest.NoServer(1)
		b.wrap = func(c app.Backend) app.Backend { return unsteadyClient{Backend: c, places: outage} }
		b.run("account open ana:eur --currency EUR")
		b.run("transfer @world ana:eur 12.50")
		f := b.follow("-o csv", nil)
		b.pass(5 * time.Second)
		b.stop(f)
		require.Equal(b, 1, strings.Count(f.out.String(), ",ana:eur,12.50,"), f.out.String())
	})
}

func TestFollowEndsWithItsPositionAfterAPermanentError(t *testing.T) {
	withFollowedBank(t, func(b *followedBank) {
		revoked := make(chan error, 1)
		b.wrap = func(c app.Backend) app.Backend { return unsteadyClient{Backend: c, events: revoked} }
		f := b.follow("-o jsonl", nil)
		revoked <- &client.Error{Code: client.CodeUnauthorised, Message: "the token was revoked"}
		require.Equal(b, exit.Unauthorised, <-f.code)

		var last struct {
			Next  string
			Error client.Error
		}
		require.NoError(b, json.Unmarshal(f.out.Bytes(), &last))
		require.Equal(b, b.position(f), last.Next)
		require.Equal(b, "the token was revoked", last.Error.Message)
	})
}

func TestFollowFailsAtOnce(t *testing.T) {
	for _, c := range []struct {
		name, flags string
		cut         []shard.ServerID
		code        int
		want        string
	}{
		{"limit", "--limit 5", nil, exit.Usage, "--follow cannot be used with --limit"},
		{"json", "-o json", nil, exit.Usage, "use -o jsonl"},
		{"xlsx", "-o xlsx", nil, exit.Usage, "--follow cannot be used with -o xlsx"},
		{"type", "--types nothing", nil, exit.Usage, "invalid event type"},
		{"position", "--after 7", nil, exit.Refused, "invalid event position"},
		{"other bank", "--after " + strings.Repeat("ab", 16) + ".0.0.0", nil, exit.Refused, "belongs to another bank"},
		{"no bank", "", []shard.ServerID{1, 2, 3, 4, 5, 6, 7, 8, 9}, exit.Unavailable, "no server"},
	} {
		t.Run(c.name, func(t *testing.T) {
			withFollowedBank(t, func(b *followedBank) {
				b.cutOff(c.cut...)
				f := b.follow(c.flags, nil)
				require.Equal(b, c.code, <-f.code)
				require.Contains(b, f.out.String()+f.errs.String(), c.want)
				require.NotContains(b, f.errs.String(), "to continue")
			})
		})
	}
}
