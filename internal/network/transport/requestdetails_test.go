package transport

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/support/requestlog"
)

func TestLinesHaveEveryItemOfARequest(t *testing.T) {
	id := ledger.TransferID{15: 2}
	deposit := ledger.Link(
		ledger.Transfer{ID: id, Debit: shard.World, Credit: 7, Amount: ledger.Units(99999900)}.Record(),
		ledger.Transfer{ID: id, Debit: 7, Credit: shard.Fees, Amount: ledger.Units(5)}.Record())
	got := loggedBy(t, keys.Accounts|keys.Operate, false, func(ask func(wire.Message, ...wire.Reply)) {
		ask(&wire.TransferRequest{Records: append(payments(1), deposit...)})
		ask(&wire.PrepareRequest{Records: payments(3, 4), Digests: make([]ledger.Digest, 2)})
		ask(&wire.CancelRequest{IDs: []ledger.TransferID{{15: 5}, {15: 6}}})
		ask(&wire.AdminRequest{Kind: wire.AdminReplace, Body: []byte(`{"server":3,"force":true}`)})
		ask(&wire.ChangeRequest{Changes: []ledger.Change{
			ledger.Opening{Name: "ana:eur", Metadata: "secret", Cap: ledger.Cap{Set: true, Max: ledger.Units(9)}}.Change(),
			ledger.Settings{Account: 7, CreditLine: ledger.Units(50), State: ledger.AccountClosed, SetsMetadata: true, Metadata: "secret"}.Change(),
			ledger.Freeze{Account: 8, State: ledger.AccountFrozen}.Change(),
			ledger.Revocation{Token: "abc"}.Change(),
			ledger.RevokeName("shop", 1),
			ledger.ChartEntry{Kind: ledger.ChartOpen, Account: 9, Text: "@vat", Type: ledger.TypeLiability}.Change(0),
		}})
	})
	for _, want := range []string{
		"{id:2,parts:[{from:@world,to:7,amount:99999900,{from:7,to:@fees,amount:5]",
		"{id:4,parts:[{from:1,to:2,amount:1]",
		"details:[{id:5,{id:6]",
		"server:3,force:true",
		"kind:open_account,subject:ana:eur,credit_line:0,metadata:changed,max_balance:9",
		"kind:set_account,subject:7,credit_line:50,state:closed,metadata:changed",
		"kind:freeze_account,subject:8,state:frozen",
		"kind:revoke_token,token_id:abc",
		"kind:revoke_token,token_name:shop",
		"name:@vat,type:liability",
	} {
		require.Contains(t, got, want)
	}

	// Metadata is never logged.
	require.NotContains(t, got, "secret")
}

func TestShortcutLogsWhatTheGeneralPathLogs(t *testing.T) {
	var records []ledger.Record
	for _, change := range []func(*ledger.Transfer){
		func(*ledger.Transfer) {},
		func(p *ledger.Transfer) { p.ID = ledger.TransferID{} },
		func(p *ledger.Transfer) { p.Debit = 0 },
		func(p *ledger.Transfer) { p.Credit = 0 },
		func(p *ledger.Transfer) { p.Debit = shard.World },
		func(p *ledger.Transfer) { p.Credit = shard.Fees },
		func(p *ledger.Transfer) { p.Amount.Lo = 0 },
		func(p *ledger.Transfer) { p.Amount.Hi = 1 },
		func(p *ledger.Transfer) { p.Kind = ledger.KindHold },
		func(p *ledger.Transfer) { p.Terms.Force = true },
	} {
		p := ledger.Transfer{ID: ledger.TransferID{1}, Debit: 7, Credit: shard.InSeries(3, 1), Amount: ledger.Units(1250), UserData: 9}
		change(&p)
		records = append(records, p.Record(), p.Record())
	}

	// Log the same records through both paths.
	var text bytes.Buffer
	log := requestlog.New(&text, func(int, error) { t.Error("lines were lost") })
	var actors ledger.Actors
	general := log.NewDetails(0, 0)
	for i := range records {
		actor := ledger.Actor{By: []string{"", "ana"}[i%2]}
		actors.Set(i, actor)
		addPayment(general, records[i:i+1], actor)
	}
	log.Add(&requestlog.Entry{Details: general})
	log.Add(&requestlog.Entry{Details: paymentDetails(log, records, actors)})
	log.Close()

	// The details of the two lines are equal.
	lines := strings.Split(text.String(), "\n")
	_, want, _ := strings.Cut(lines[0], "details")
	_, got, _ := strings.Cut(lines[1], "details")
	require.Equal(t, want, got)
	require.NotEmpty(t, want)
}

func TestMalformedRequestsGiveValidLines(t *testing.T) {
	var text bytes.Buffer
	log := requestlog.New(&text, func(int, error) { t.Error("lines were lost") })
	l := newClientLog(log, "", &wire.Hello{}, nil)
	random := rand.NewChaCha8([32]byte{})
	for i := range 5000 {
		change := make(ledger.Change, 1+i%61)
		_, _ = random.Read(change)
		change[0] %= 32
		l.forbidden(&wire.ChangeRequest{Changes: []ledger.Change{change, nil}})
		records := make([]ledger.Record, i%5)
		for j := range records {
			_, _ = random.Read(records[j][:])
			records[j][ledger.RecordSize-1] %= 16
		}
		l.forbidden(&wire.TransferRequest{Records: records})
	}
	log.Close()
	for line := range bytes.Lines(text.Bytes()) {
		require.True(t, json.Valid(line), "invalid line %s", line)
	}
}

func TestARefusedTokenIsCounted(t *testing.T) {
	var text bytes.Buffer
	log := requestlog.New(&text, func(int, error) { t.Error("lines were lost") })
	own := keys.New(testKeys)
	s := start(t, 1, func(o *Options) { o.Authority, o.Requests = own, log })
	forged := []byte(token(t, own, keys.Read, time.Hour))
	copy(forged[len(forged)-20:], "AAAAAAAA")
	_, _, err := Dial(t.Context(), s.Addr(), wire.Hello{Token: string(forged)})
	require.Error(t, err, "the token was accepted")
	s.Close()
	log.Close()
	require.Contains(t, text.String(), `"tokens_refused","items":1,`)
}

// BenchmarkLoggedBatch measures all that the log does for payments of two parts, including the writes.
func BenchmarkLoggedBatch(b *testing.B) {
	const batches, size = 20, 1000
	part := ledger.Transfer{ID: ledger.TransferID{1}, Debit: shard.InSeries(2000, 1), Credit: shard.InSeries(3000, 1), Amount: ledger.Units(1250)}
	fee := part
	fee.Credit = shard.Fees
	m := &wire.TransferRequest{}
	for range size {
		m.Records = append(m.Records, ledger.Link(part.Record(), fee.Record())...)
	}
	path := filepath.Join(b.TempDir(), requestlog.FileName)
	b.ReportAllocs()
	for b.Loop() {
		log := requestlog.New(requestlog.NewFile(path, 128<<20), func(int, error) { b.Error("lines were lost") })
		for range batches {
			log.Add(&requestlog.Entry{Token: "shop", Details: detailsOf(log, m)})
		}
		log.Close()
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*batches*size), "ns/payment")
}

func TestReopeningIsLoggedWithItsFirstDay(t *testing.T) {
	for kind, want := range map[ledger.ChartKind]string{ledger.ChartLock: "1970-01-31", ledger.ChartReopen: "1970-02-01"} {
		_, got := subjectOf(ledger.ChartEntry{Kind: kind, Day: 30}.Change(0))
		require.Equal(t, want, got)
	}
}
