package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/serverapi/errcode"
	"raftbank/lab/fixtures/sessiontest"
)

const (
	idA   = "01KCQ8Z5W3N7F0R9V2T4X6Y8AB"
	uuidA = "019b2e8f-9783-a9de-0c27-62d13a6f214b" // idA in the spelling of a UUID
	idB   = "019B2F0B-5D1C-7A3E-8F12-3456789ABCDE"
	five  = `{"parts":[{"from":"1","to":"1001","amount":"5"}]}`
)

// unlisted is an account that this server's configuration lacks.
const unlisted client.Account = 2600

// fake is a Bank with canned responses. Every transfer commits unless err is set.
type fake struct {
	Bank // nil: for the methods that only commands call

	err    error                 // the error with which calls fail
	record client.TransferRecord // the result of GetTransfer
	lines  []client.HistoryLine  // newest first; a cursor is the number of lines before a page
	status client.Status
	audit  client.Audit
	events []client.Events // one page per call, followed by empty pages
	ended  chan struct{}   // closing it ends the event feed; may be nil
	known  []client.Known  // the result of LookUp, which fails if this is nil
	wait   chan struct{}   // if not nil, batches and audits block on it
	sent   []client.Transfer
}

func (b *fake) Transfer(_ context.Context, t client.Transfer) (client.Result, error) {
	b.sent = append(b.sent, t)
	r := client.Result{Transfer: t, Kind: client.Cross, Outcome: client.Committed}
	if t.To == unlisted {
		r = client.Result{Transfer: t, Outcome: client.Aborted, Reason: client.ReasonNoAccount, Account: t.To}
		return r, r.Err()
	}
	if e, ok := b.err.(*client.Error); ok {
		r.Outcome, r.Reason, r.Account, r.Available = client.Aborted, e.Reason, e.Account, e.Available
		if e.Code == client.CodeUnavailable {
			r.Outcome = client.Unavailable
		}
	}
	return r, b.err
}

func (b *fake) TransferBatch(ctx context.Context, ts []client.Transfer) (rs []client.Result, err error) {
	if b.wait != nil {
		<-b.wait
	}
	for _, t := range ts {
		r, failed := b.Transfer(ctx, t)
		rs = append(rs, r)
		if failed != nil {
			err = failed
		}
	}
	return rs, err
}

func (b *fake) LookUp(_ context.Context, ts []client.Transfer) ([]client.Known, error) {
	if len(b.known) != len(ts) {
		return nil, &client.Error{Code: client.CodeUsage, Cause: client.CauseOtherConfiguration, Message: "the configurations differ: accounts"}
	}
	return b.known, nil
}

func (b *fake) Refuse(_ context.Context, id client.ID, why client.Reason) (client.Result, error) {
	return client.Result{Transfer: client.Transfer{ID: id}, Outcome: client.Aborted, Reason: why}, b.err
}

func (b *fake) Cancel(_ context.Context, id client.ID) (client.Result, error) {
	return client.Result{Transfer: client.Transfer{ID: id}, Outcome: client.Aborted, Reason: client.ReasonCancelled}, b.err
}

func (b *fake) GetTransfer(context.Context, client.ID) (client.TransferRecord, error) {
	return b.record, b.err
}

func (b *fake) Balance(_ context.Context, a client.Account) (client.AccountBalance, error) {
	return client.AccountBalance{Account: a, Exists: true, Balance: "10", Available: client.Units(10)}, b.err
}

func (b *fake) History(_ context.Context, _ client.Account, o client.HistoryOptions) (h client.History, err error) {
	from, _ := strconv.Atoi(o.Cursor)
	to := min(from+o.Limit, len(b.lines))
	if to < len(b.lines) {
		h.Next = strconv.Itoa(to)
	}
	h.Lines = b.lines[from:to]
	return h, b.err
}

// FindAll resolves any account number, @world and fakeNames.
func (b *fake) FindAll(_ context.Context, texts ...string) (found []client.Account, err error) {
	for _, text := range texts {
		n, err := client.ParseAccount(text)
		if at := slices.Index(fakeNames, text); at >= 0 {
			n, err = fakeAccount(at), nil
		} else if text == "@world" {
			n, err = client.World, nil
		}
		if err != nil && strings.Contains(text, " ") {
			return nil, &client.Error{Code: client.CodeUsage, Message: "invalid account name"}
		} else if err != nil {
			return nil, &client.Error{Code: client.CodeRefused, Reason: client.ReasonNoAccount, Message: "there is no account " + text}
		}
		found = append(found, n)
	}
	return found, nil
}

// fakeNames are the accounts that have names. Their numbers are of series 1.
var fakeNames = []string{"ann:eur", "ann:usd", "bob:eur"}

func fakeAccount(at int) client.Account { return client.Account(1_000_000_000_001 + at) }

func (b *fake) Names(_ context.Context, accounts ...client.Account) map[client.Account]string {
	names := map[client.Account]string{}
	for _, a := range accounts {
		names[a] = a.String()
		if at := int(a - fakeAccount(0)); at >= 0 && at < len(fakeNames) {
			names[a] = fakeNames[at]
		}
	}
	return names
}

func (b *fake) OwnerOf(ctx context.Context, a client.Account) (string, error) {
	owner, _, named := strings.Cut(b.Names(ctx, a)[a], ":")
	if !named {
		owner = ""
	}
	return owner, nil
}

func (b *fake) DecimalPlaces(context.Context, client.Currency) (int, error) { return 2, b.err }

// Books returns the books of a client that has been closed. Tests of the books use a marketplace.
func (b *fake) Books() client.Books { return closedClient().Books() }

var closedClient = sync.OnceValue(func() *client.Client {
	bank, stop := sessiontest.Serve()
	defer stop()
	c, err := client.Open(context.Background(), bank.Topology.Clusters[0].Servers[0].Addr)
	if err != nil {
		panic(err)
	}
	_ = c.Close()
	return c
})

func (b *fake) Decimals() map[client.Currency]int { return nil }

func (b *fake) CurrencyOf(context.Context, ...client.Account) (client.Currency, error) {
	return "EUR", b.err
}

func (b *fake) OpenAccount(context.Context, client.Opening) (client.Account, error) {
	return fakeAccount(0), b.err
}

func (b *fake) ChangeAccount(context.Context, client.Account, client.Settings) error { return b.err }

func (b *fake) Accounts(context.Context, client.AccountQuery) ([]client.AccountInfo, string, error) {
	return nil, "", b.err
}

func (b *fake) BankAccount(context.Context, client.Account) ([]client.AccountInfo, error) {
	return nil, b.err
}

func (b *fake) AccountAt(_ context.Context, a client.Account, _ time.Time) ([]client.AccountInfo, error) {
	return []client.AccountInfo{{Account: a.String(), Balance: "7", Available: "7"}}, b.err
}

func (b *fake) AuditAt(_ context.Context, at time.Time, _ client.AuditAtOptions) (client.PastAudit, error) {
	return client.PastAudit{OK: true, At: at.UTC(), Totals: []client.PastTotal{}, Shards: []client.PastShard{}}, b.err
}

func (b *fake) ClosingAt(context.Context, time.Time, string) ([]client.AccountInfo, string, error) {
	return nil, "", b.err
}

// fakeHold returns a hold of ann's money for bob.
func (b *fake) fakeHold() (client.HoldInfo, error) {
	return client.HoldInfo{ID: idA, From: fakeAccount(0).String(), To: fakeAccount(2).String(), Amount: "5", Rest: "5", Status: "held"}, b.err
}

func (b *fake) SelectHold(_ context.Context, q client.HoldQuery) (client.HoldInfo, error) {
	h, err := b.fakeHold()
	if err != nil || q.Visible == nil {
		return h, err
	}
	if ok, err := q.Visible(h); !ok {
		return client.HoldInfo{}, cmp.Or(err, client.ErrNoHold)
	}
	return h, nil
}

func (b *fake) EraseText(context.Context, ...client.ID) ([]client.ID, error) { return nil, b.err }

func (b *fake) ReleaseHoldFrom(context.Context, client.ID, client.Account) (client.HoldInfo, error) {
	return b.fakeHold()
}

func (b *fake) Holds(context.Context, client.Account, uint64) ([]client.HoldInfo, uint64, error) {
	h, err := b.fakeHold()
	return []client.HoldInfo{h}, 0, err
}

func (b *fake) IncomingHolds(context.Context, client.IncomingQuery) ([]client.HoldInfo, string, error) {
	h, err := b.fakeHold()
	return []client.HoldInfo{h}, "", err
}

func (b *fake) AdjustHold(ctx context.Context, q client.Adjustment) (client.Result, error) {
	return b.Transfer(ctx, client.Transfer{ID: q.ID, From: q.From, To: 2, Amount: client.Units(1)})
}

func (b *fake) CancelHold(context.Context, client.ID, client.Account) (client.HoldInfo, error) {
	return b.fakeHold()
}

func (b *fake) HoldAdjustments(context.Context, client.ID, client.Account) (client.AdjustedHold, error) {
	h, err := b.fakeHold()
	return client.AdjustedHold{Hold: h}, err
}

func (b *fake) ExtendHold(context.Context, client.Extension) (client.HoldInfo, error) {
	return b.fakeHold()
}

func (b *fake) PlaceHold(ctx context.Context, h client.Hold) (client.Result, error) {
	return b.Transfer(ctx, client.Transfer{ID: h.ID, From: h.From, To: h.To, Amount: h.Amount})
}

func (b *fake) CaptureHold(ctx context.Context, q client.Capture) (client.Result, error) {
	return b.Transfer(ctx, client.Transfer{ID: q.ID, From: fakeAccount(0), To: q.To, Amount: q.Amount})
}

func (b *fake) Status(context.Context) (client.Status, error) { return b.status, b.err }

func (b *fake) Capacity(context.Context) (client.Capacity, error) {
	return client.Capacity{Placement: 2, Clusters: []client.ClusterCapacity{{Shard: 4, Cluster: "C4", Parent: 1, Accounts: 500}}, Error: b.status.Error}, b.err
}

func (b *fake) Audit(context.Context) (client.Audit, error) {
	if b.wait != nil {
		<-b.wait
	}
	return b.audit, b.err
}

func (b *fake) Closing(_ context.Context, epoch uint32, each func([]client.AccountInfo) error) error {
	if b.err != nil && epoch == 0 {
		return b.err
	}
	return cmp.Or(each([]client.AccountInfo{{Account: "1", Balance: "7", State: client.AccountOpen}}), b.err)
}

func (b *fake) ClosingPage(context.Context, uint32, string, int) ([]client.AccountInfo, string, error) {
	return nil, "", b.err
}

func (b *fake) Describe(context.Context, ...client.Account) ([]client.AccountInfo, error) {
	return nil, b.err
}

func (b *fake) Erase(context.Context, client.Erasure) (client.Erased, error) {
	return client.Erased{}, b.err
}

func (b *fake) EraseMetadata(context.Context, client.Account) (bool, error) { return false, b.err }

func (b *fake) AccountChanges(context.Context, client.Account, client.ChangesQuery) ([]client.AccountChange, string, error) {
	return []client.AccountChange{}, "", b.err
}

func (b *fake) EventsOf(_ context.Context, q client.EventQuery) (client.Events, error) {
	after := q.After
	select {
	case <-b.ended:
		return client.Events{Next: after}, client.ErrClosed
	default:
	}
	if b.err != nil || len(b.events) == 0 {
		return client.Events{Next: after}, b.err
	}
	e := b.events[0]
	b.events = b.events[1:]
	return e, nil
}

var loopback = &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 9000}

func newAPI(b Bank) *API { return New(Options{Bank: b, Version: "test", Listen: loopback}) }

// request builds a request to localhost. Each header has the form "Name: value".
func request(method, path, body string, headers ...string) *http.Request {
	r := httptest.NewRequest(method, "http://localhost:9000"+path, strings.NewReader(body))
	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		r.Header.Set(name, value)
	}
	r.Host = r.Header.Get("Host")
	if r.Host == "" {
		r.Host = "localhost:9000"
	}
	return r
}

// send serves a request and checks the rules that apply to every response. It returns the status,
// the body, and the Problem if the status is an error.
func send(t *testing.T, api *API, r *http.Request) (int, string, *Problem) {
	t.Helper()
	w := httptest.NewRecorder()
	api.ServeHTTP(w, r)
	a := w.Result()
	text, err := io.ReadAll(a.Body)
	if err != nil {
		t.Fatal(err)
	}
	if got := a.Header.Get("Cache-Control"); got != "no-store" {
		t.Errorf("%s %s: Cache-Control %q; want no-store", r.Method, r.URL, got)
	}
	if strings.Contains(string(text), "$schema") {
		t.Errorf("%s %s: the answer has a $schema", r.Method, r.URL)
	}
	if a.StatusCode < 400 {
		return a.StatusCode, string(text), nil
	}
	var p Problem
	if err := json.Unmarshal(text, &p); err != nil || a.Header.Get("Content-Type") != problemContentType {
		t.Fatalf("%s %s: want a problem, got decoding error %v, Content-Type %s and body %s", r.Method, r.URL, err, a.Header.Get("Content-Type"), text)
	}
	m := errcode.Of(p.Code)
	if strings.Contains(p.Detail, "applied and then replaced") {
		m = m.Overtaken()
	}
	if p.Status != a.StatusCode || p.Status != m.Status || p.Title != m.Title || p.Applied != m.Applied || p.Retry != m.Retry {
		t.Errorf("%s %s: status %d, but the problem does not match its code in errcode: %s", r.Method, r.URL, a.StatusCode, text)
	}
	if op := documentedAt(api, r); op != nil && p.Code != codeNoRoute && !slices.Contains(op, strconv.Itoa(p.Status)) {
		t.Errorf("%s %s: status %d is not documented: %v", r.Method, r.URL, p.Status, op)
	}
	return a.StatusCode, string(text), &p
}

// parsedDocument is the part of the OpenAPI document that lists the statuses of each operation.
type parsedDocument struct {
	Paths map[string]map[string]struct{ Responses map[string]any }
}

// parsedDocuments caches the *parsedDocument of an open bank and of a protected one. Rendering and
// parsing take much longer than a request.
var parsedDocuments sync.Map

// documentedAt returns the statuses that the OpenAPI document lists for a request's route, or nil
// if the route is not documented.
func documentedAt(api *API, r *http.Request) (statuses []string) {
	_, pattern := api.mux.Handler(r)
	method, path, _ := strings.Cut(pattern, " ")
	open := api.verify == nil
	doc, ok := parsedDocuments.Load(open)
	if !ok {
		w := httptest.NewRecorder()
		api.ServeHTTP(w, httptest.NewRequest("GET", "http://localhost/v1/openapi.json", nil))
		doc = &parsedDocument{}
		if err := json.Unmarshal(w.Body.Bytes(), doc); err != nil {
			panic(err)
		}
		if w.Code != http.StatusOK {
			return nil // this API refuses every request
		}
		parsedDocuments.Store(open, doc)
	}
	for status := range doc.(*parsedDocument).Paths[path][strings.ToLower(method)].Responses {
		statuses = append(statuses, status)
	}
	return statuses
}

// at returns the time that is the given number of minutes after noon on 2026-05-03, in UTC.
func at(minute int) time.Time {
	return time.Date(2026, 5, 3, 12, minute, 0, 0, time.UTC)
}

// instantBank is a stateless Bank in which every transfer commits at once.
type instantBank struct{ Bank }

func (instantBank) FindAll(ctx context.Context, texts ...string) ([]client.Account, error) {
	return (&fake{}).FindAll(ctx, texts...)
}

func (instantBank) Transfer(_ context.Context, t client.Transfer) (client.Result, error) {
	return client.Result{Transfer: t, Kind: client.Cross, Outcome: client.Committed}, nil
}

func (instantBank) TransferBatch(_ context.Context, ts []client.Transfer) ([]client.Result, error) {
	rs := make([]client.Result, len(ts))
	for i := range ts {
		rs[i] = client.Result{Transfer: ts[i], Kind: client.Cross, Outcome: client.Committed}
	}
	return rs, nil
}

// discardResponse is an http.ResponseWriter that discards the response.
type discardResponse struct{}

func (discardResponse) Header() http.Header         { return http.Header{} }
func (discardResponse) Write(b []byte) (int, error) { return len(b), nil }
func (discardResponse) WriteHeader(int)             {}

func (b *fake) Refund(ctx context.Context, q client.Refund) (client.Result, error) {
	r, err := b.Transfer(ctx, client.Transfer{ID: q.ID, From: 1001, To: 1, Amount: client.Units(5), Note: q.Note})
	r.RefundOf = q.Payment
	return r, err
}

func (b *fake) Refunds(context.Context, client.RefundQuery) (client.Refunds, error) {
	return client.Refunds{}, b.err
}

func (b *fake) SettledBalance(ctx context.Context, a client.Account) (client.AccountBalance, error) {
	return b.Balance(ctx, a)
}

func (*fake) Forecast(context.Context) client.Forecast { return client.Forecast{CannotTell: "too few"} }
