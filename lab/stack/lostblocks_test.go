package stack

import (
	"bytes"
	"cmp"
	"context"
	crand "crypto/rand"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/memnet"
	"raftbank/lab/fixtures/skip"
)

var eachRequest = flag.Bool("each-request", false, "give each request of TestRequestsThatNeedADamagedBlock a bank of its own")

// An oldRequest needs a row of C1's history, which a test damages before it sends the request.
type oldRequest struct {
	name string
	// prepare writes the row, using the fixture's accounts. The row is the first that contains mark.
	// send fails unless the bank gives the right answer.
	prepare func(f fixture) (mark []byte, send func() error)
	// survives is set if the request succeeds without the row, as when another cluster can answer.
	survives bool
}

// A fixture has accounts that no other request uses: two of C1, and one each of C2 and C3.
type fixture struct {
	*bank
	*client.Client
	ctx                    context.Context
	payer, payee, far, out client.Account
	holdsEnd               time.Time
}

func uuid() (id client.ID) {
	_, _ = crand.Read(id[:])
	return id
}

// payment returns a payment of 2 from the fixture's payer.
func (f fixture) payment(id client.ID, to client.Account) client.Transfer {
	return client.Transfer{ID: id, From: f.payer, To: to, Amount: client.Units(2)}
}

func (f fixture) withTextID(t client.Transfer) client.Transfer {
	t.ID = client.ID{}
	require.NoError(f.t, client.SetID(&t, fmt.Sprint("order-", f.payer)))
	return t
}

// roundTrips returns payments with new ids between some pairs of accounts, in both directions.
func roundTrips(first, second client.Account, pairs int) (all []client.Transfer) {
	for n := range client.Account(pairs) {
		all = append(all, client.Transfer{ID: uuid(), From: first + n, To: second + n, Amount: client.Units(1)})
		all = append(all, client.Transfer{ID: uuid(), From: second + n, To: first + n, Amount: client.Units(1)})
	}
	return all
}

// paid pays in a batch, so that the vote of a payment between clusters has another block than its
// outcome.
func (f fixture) paid(t client.Transfer) client.Transfer {
	results, err := f.TransferBatch(f.ctx, append([]client.Transfer{t}, roundTrips(700, 1700, 20)...))
	require.NoError(f.t, err)
	require.NoError(f.t, results[0].Err())
	return t
}

func (f fixture) held() client.ID {
	id := uuid()
	_, err := f.PlaceHold(f.ctx, f.hold(id))
	require.NoError(f.t, err)
	return id
}

func (f fixture) hold(id client.ID) client.Hold {
	return client.Hold{ID: id, From: f.payer, To: f.payee, Amount: client.Units(5), End: f.holdsEnd}
}

func (f fixture) opened(metadata string) (client.Account, client.Opening) {
	opening := client.Opening{Currency: "EUR", Metadata: &client.Metadata{"note": metadata}}
	for n := 0; ; n++ { // until a name belongs to C1
		opening.Name = fmt.Sprintf("customer-%d-%d", f.payer, n)
		a, err := f.OpenAccount(f.ctx, opening)
		require.NoError(f.t, err)
		if home, _ := f.topology.Map().Shard(shard.Account(a)); home == 1 {
			return a, opening
		}
	}
}

// errWrong is a definite answer that contradicts what the bank has recorded.
var errWrong = errors.New("wrong answer")

// wantRetry checks the result of a payment that was made before.
func wantRetry(res client.Result, err error) error {
	if err != nil && res.Outcome != client.Unknown {
		return fmt.Errorf("%w: %s: %v", errWrong, res.Outcome, err)
	}
	if err == nil && time.Since(res.CommittedAt) <= res.Latency {
		return fmt.Errorf("%w: paid again", errWrong)
	}
	return err
}

func errorOf[T any](_ T, err error) error { return err }

// aboutPayment returns a request about an old payment.
func aboutPayment(name string, payment func(fixture) client.Transfer, send func(fixture, client.Transfer) error) oldRequest {
	return oldRequest{name: name, prepare: func(f fixture) ([]byte, func() error) {
		t := f.paid(payment(f))
		return t.ID[:], func() error { return send(f, t) }
	}}
}

// withNewID returns a sender that uses the same new id in each attempt, until the bank refuses it
// as timed out. That refusal is final and advises another id.
func withNewID(send func(id client.ID) error) func() error {
	id := uuid()
	return func() error {
		err := send(id)
		if errors.Is(err, client.ErrTimedOut) {
			id = uuid()
		}
		return err
	}
}

// aboutHold returns a request about an open hold.
func aboutHold(name string, send func(f fixture, hold, id client.ID) error) oldRequest {
	return oldRequest{name: name, prepare: func(f fixture) ([]byte, func() error) {
		hold := f.held()
		return hold[:], withNewID(func(id client.ID) error { return send(f, hold, id) })
	}}
}

// refundOf returns a request to refund a part of an old payment.
func refundOf(name string, payment func(fixture) client.Transfer) oldRequest {
	return oldRequest{name: name, prepare: func(f fixture) ([]byte, func() error) {
		t := f.paid(payment(f))
		return t.ID[:], withNewID(func(id client.ID) error {
			return errorOf(f.Refund(f.ctx, client.Refund{ID: id, Payment: t.ID, Amount: client.Units(1)}))
		})
	}}
}

// aboutAccount returns a request about an account that was opened with metadata.
func aboutAccount(name string, send func(fixture, client.Account) error) oldRequest {
	return oldRequest{name: name, prepare: func(f fixture) ([]byte, func() error) {
		text := fmt.Sprintf("private%d!", f.payer)
		a, _ := f.opened(text)
		return []byte(text), func() error { return send(f, a) }
	}}
}

func (q oldRequest) surviving() oldRequest {
	q.survives = true
	return q
}

func oldRequests() []oldRequest {
	inside := func(f fixture) client.Transfer { return f.payment(uuid(), f.payee) }
	between := func(f fixture) client.Transfer { return f.payment(uuid(), f.far) }
	withText := func(f fixture) client.Transfer { return f.withTextID(inside(f)) }
	retry := func(f fixture, t client.Transfer) error { return wantRetry(f.Transfer(f.ctx, t)) }
	return []oldRequest{
		aboutPayment("retry with a UUID", inside, retry),
		aboutPayment("retry with a ULID", func(f fixture) client.Transfer { return f.payment(client.NewID(), f.payee) }, retry),
		aboutPayment("retry with a text id", withText, retry),
		aboutPayment("retry between clusters with a UUID", between, retry).surviving(),
		aboutPayment("retry between clusters with a ULID", func(f fixture) client.Transfer { return f.payment(client.NewID(), f.far) }, retry).surviving(),
		aboutPayment("retry between clusters with a text id", func(f fixture) client.Transfer { return f.withTextID(between(f)) }, retry).surviving(),
		aboutPayment("batch with one old id", inside, func(f fixture, t client.Transfer) error {
			results, _ := f.TransferBatch(f.ctx, append([]client.Transfer{t}, roundTrips(500, 600, 100)...))
			if i := slices.IndexFunc(results[1:], func(r client.Result) bool { return r.Err() != nil }); i >= 0 {
				return fmt.Errorf("a new payment has failed: %s", results[1+i].Outcome)
			}
			return wantRetry(results[0], results[0].Err())
		}),
		aboutPayment("id reused on another cluster", inside, func(f fixture, t client.Transfer) error {
			// Both payments share the lookups of their id checks.
			reuse := client.Transfer{ID: t.ID, From: f.out, To: f.out + 1, Amount: client.Units(1)}
			other := client.Transfer{ID: uuid(), From: f.out + 2, To: f.out + 3, Amount: client.Units(1)}
			results, _ := f.TransferBatch(f.ctx, []client.Transfer{reuse, other})
			switch {
			case results[0].Err() == nil:
				return fmt.Errorf("%w: paid twice", errWrong)
			case results[1].Err() != nil:
				return fmt.Errorf("the other payment has failed: %s", results[1].Outcome)
			case results[0].Outcome == client.Aborted:
				return nil
			}
			return results[0].Err()
		}),
		refundOf("refund", inside),
		refundOf("refund between clusters", func(f fixture) client.Transfer {
			return client.Transfer{ID: uuid(), From: f.far, To: f.payee, Amount: client.Units(2)}
		}),
		aboutPayment("list of refunds", inside, func(f fixture, t client.Transfer) error {
			return errorOf(f.Refunds(f.ctx, client.RefundQuery{Payment: t.ID}))
		}),
		aboutPayment("cancellation", inside, func(f fixture, t client.Transfer) error {
			res, err := f.Cancel(f.ctx, t.ID)
			if res.Outcome == client.Committed {
				return nil // the error says that it is too late
			}
			return wantRetry(res, cmp.Or(err, errWrong))
		}),
		aboutPayment("resolve", inside, func(f fixture, t client.Transfer) error { return wantRetry(f.Resolve(f.ctx, t.ID)) }),
		aboutPayment("look-up", inside, func(f fixture, t client.Transfer) error { return errorOf(f.LookUp(f.ctx, []client.Transfer{t})) }),
		aboutPayment("payment by id", inside, func(f fixture, t client.Transfer) error { return errorOf(f.GetTransfer(f.ctx, t.ID)) }),
		aboutPayment("statement", inside, func(f fixture, t client.Transfer) error {
			return errorOf(f.History(f.ctx, t.From, client.HistoryOptions{}))
		}),
		aboutPayment("erasure", withText, func(f fixture, t client.Transfer) error {
			return errorOf(f.Erase(f.ctx, client.Erasure{IDs: []client.ID{t.ID}}))
		}),
		aboutHold("retry of a hold", func(f fixture, hold, _ client.ID) error { return wantRetry(f.PlaceHold(f.ctx, f.hold(hold))) }),
		aboutHold("capture", func(f fixture, hold, id client.ID) error {
			return errorOf(f.CaptureHold(f.ctx, client.Capture{ID: id, Hold: hold, Amount: client.Units(1)}))
		}),
		aboutHold("increase", func(f fixture, hold, id client.ID) error {
			return errorOf(f.AdjustHold(f.ctx, client.Adjustment{ID: id, Hold: hold, Increase: client.Units(1)}))
		}),
		aboutHold("extension", func(f fixture, hold, _ client.ID) error {
			return errorOf(f.ExtendHold(f.ctx, client.Extension{Hold: hold, End: f.holdsEnd.Add(time.Hour)}))
		}),
		aboutHold("release", func(f fixture, hold, _ client.ID) error { return errorOf(f.ReleaseHold(f.ctx, hold)) }),
		aboutHold("cancellation of a hold", func(f fixture, hold, _ client.ID) error { return errorOf(f.CancelHold(f.ctx, hold, f.payer)) }),
		{name: "opening again", prepare: func(f fixture) ([]byte, func() error) {
			a, opening := f.opened("public")
			return binary.LittleEndian.AppendUint64(nil, uint64(a)), func() error { return errorOf(f.OpenAccount(f.ctx, opening)) }
		}},
		aboutAccount("new metadata", func(f fixture, a client.Account) error {
			return f.ChangeAccount(f.ctx, a, client.Settings{Version: 1, State: client.AccountOpen, Metadata: &client.Metadata{"note": "new"}})
		}),
		aboutAccount("erasure of metadata", func(f fixture, a client.Account) error {
			return errorOf(f.EraseMetadata(f.ctx, a))
		}),
	}
}

// damageBlock flips a bit in the first block of a server's history that contains mark.
func (b *bank) damageBlock(node memnet.Node, mark []byte) {
	file, err := b.servers[node].disk.OpenReadWrite(dataDir+"/state/history-0000000000.seg", vfs.WriteCategoryUnspecified)
	require.NoError(b.t, err)
	defer file.Close()
	data, err := io.ReadAll(file)
	require.NoError(b.t, err)
	at := bytes.Index(data, mark)
	require.Positive(b.t, at)
	_, err = file.WriteAt([]byte{data[at] ^ 1}, int64(at))
	require.NoError(b.t, err)
	require.NoError(b.t, file.Sync())
}

// oldBank is a bank whose requests all need old rows.
type oldBank struct {
	*bank
	requests []oldRequest
	marks    [][]byte
	sends    []func() error
}

func newOldBank(b *bank, requests []oldRequest) *oldBank {
	old := &oldBank{bank: b, requests: requests}
	for i, q := range requests {
		first := client.Account(10 * (i + 1))
		f := fixture{
			bank: b, Client: b.operator.Client, ctx: b.t.Context(), holdsEnd: time.Now().Add(time.Hour).Truncate(time.Second),
			payer: first, payee: first + 1, far: 1000 + first, out: 2000 + first,
		}
		_, err := f.TransferBatch(f.ctx, roundTrips(500, 600, 31)) // keeps the requests' rows in separate blocks
		require.NoError(b.t, err)
		mark, send := q.prepare(f)
		old.marks = append(old.marks, mark)
		old.sends = append(old.sends, send)
	}
	for range 4 { // a start reads the rows of the newest ids, as of its checkpoint
		b.age(60)
	}
	return old
}

// sendAll sends all requests at once, and returns their errors. Meanwhile, new payments of the same
// client must commit at their first attempt if steady is set.
func (b *oldBank) sendAll(steady bool) []error {
	errs := make([]error, len(b.sends))
	var senders, payers sync.WaitGroup
	for i, send := range b.sends {
		senders.Go(func() { errs[i] = send() })
	}
	sending, done := context.WithCancel(b.t.Context())
	for _, pair := range [][2]client.Account{{800, 801}, {802, 1802}, {1803, 1804}} {
		payers.Go(func() {
			for ; steady && sending.Err() == nil; pass(200 * time.Millisecond) {
				_, err := b.operator.Transfer(b.t.Context(), client.Transfer{ID: uuid(), From: pair[0], To: pair[1], Amount: client.Units(1)})
				assert.NoError(b.t, err)
				pair[0], pair[1] = pair[1], pair[0]
			}
		})
	}
	senders.Wait()
	done()
	payers.Wait()
	return errs
}

func (b *oldBank) requireAllWork(errs []error) {
	for i, err := range errs {
		assert.NoError(b.t, err, b.requests[i].name)
	}
}

// requireEachFailsAlone sends the requests while no server has their rows.
func (b *oldBank) requireEachFailsAlone() {
	term := b.term()
	for i, err := range b.sendAll(true) {
		q := b.requests[i]
		if q.survives {
			assert.NoError(b.t, err, q.name)
			continue
		}
		assert.NotErrorIs(b.t, err, errWrong, q.name)
		assert.ErrorContains(b.t, err, "of the history of C1 are damaged", q.name)
		assert.ErrorContains(b.t, err, "raftbank repair", q.name)
	}
	require.Equal(b.t, term, b.term(), "the leader has neither paused nor handed over")
}

func (b *oldBank) damage(nodes ...memnet.Node) {
	for _, node := range nodes {
		for _, mark := range b.marks {
			b.damageBlock(node, mark)
		}
	}
}

// damageOnAllServers checks the bank before a restart, after it, and after a repair from a backup.
func (b *oldBank) damageOnAllServers() {
	commands, backup := clitest.StaysOpen{Backend: b.commandLine()}, b.t.TempDir()
	run := func(args ...string) {
		code, _, errs := clitest.Run(commands, "", nil, args...)
		require.Equal(b.t, exit.OK, code, errs)
	}
	run("backup", backup)
	b.damage(b.serversOf(1)...)
	b.requireEachFailsAlone()

	for _, node := range b.serversOf(1) {
		b.crash(node)
		b.start(node)
	}
	pass(2 * settleTime)
	b.requireEachFailsAlone()

	run("repair", backup)
	b.requireAllWork(b.sendAll(true))
	run("audit")
}

// damageOnSomeServers checks that the servers repair each other. One that has to apply an entry
// without its rows pauses for that. If two pause, the cluster has no majority meanwhile: a request may
// have to be sent again, and a payment whose deadline passed then needs a new id.
func (b *oldBank) damageOnSomeServers(nodes ...memnet.Node) {
	b.damage(nodes...)
	errs := b.sendAll(len(nodes) == 1)
	// An attempt can meet the pause for its own block, and the next one can find that it timed out.
	const retries = 3
	for i := range errs {
		for range retries {
			require.NotErrorIs(b.t, errs[i], errWrong, b.requests[i].name)
			if errs[i] != nil && len(nodes) > 1 {
				errs[i] = b.sends[i]()
			}
		}
	}
	b.requireAllWork(errs)
	payFor(b.t, b.fronts[0], 2*time.Second)
}

func TestRequestsThatNeedADamagedBlock(t *testing.T) {
	skip.Slow(t)
	t.Parallel()
	groups := map[string][]oldRequest{"all requests": oldRequests()}
	if *eachRequest {
		clear(groups)
		for _, q := range oldRequests() {
			groups[q.name] = []oldRequest{q}
		}
	}
	for where, test := range map[string]func(*oldBank){
		"the leader":    func(b *oldBank) { b.damageOnSomeServers(b.leader(1)) },
		"two followers": func(b *oldBank) { b.damageOnSomeServers(b.followers(1)...) },
		"all servers":   (*oldBank).damageOnAllServers,
	} {
		for name, requests := range groups {
			t.Run(where+"/"+name, func(t *testing.T) {
				withBank(t, 3, func(_ *testing.T, b *bank) { test(newOldBank(b, requests)) })
			})
		}
	}
	t.Run("all servers/commands", func(t *testing.T) { withBank(t, 3, testCommandsNameTheDamage) })
}
