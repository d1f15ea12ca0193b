package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/serverapi/errcode"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/clienttest"
)

func TestInvalidRequestsAreRefusedBeforeAnyTransfer(t *testing.T) {
	b := newBank(t)
	api := newAPI(b)
	put := "/v1/transfers/" + idA
	for _, x := range []struct {
		method, path, body, header string
		code, detail               string
	}{
		{"PUT", put, `{"parts":[{"from":"1","to":"1001","ammount":"5"}]}`, "", codeInvalid, `parts.0: unknown field "ammount"`},
		{"PUT", put, `{"parts":[{"from":"1","to":"1001","amount":"5"}],"dry_run":true}`, "", codeInvalid, `unknown field "dry_run"`},
		{"PUT", put, `{"parts":[{"from":"1","to":"1001","AMOUNT":"5"}]}`, "", codeInvalid, `unknown field "AMOUNT"`},
		{"PUT", put, `{"parts":[{"from":"1","to":"1001","amount":"5","amount":"500"}]}`, "", codeInvalid, "parts.0.amount: given more than once"},
		{"PUT", put, `{"parts":[{"from":"1","to":"1001"}]}`, "", codeInvalid, "parts.0.amount: must be a positive whole number"},
		{"PUT", put, `{"parts":[{"from":"1","to":"1001","amount":5}]}`, "", codeInvalid, "parts.0.amount: must be a whole number of minor units in quotes"},
		{"PUT", put, `{"parts":[{"from":"1","to":"1001","amount":"5.00"}]}`, "", codeInvalid, "parts.0.amount: must be a whole number of minor units in quotes"},
		{"PUT", put, `{"parts":[{"from":"1","to":"1001","amount":"0"}]}`, "", codeInvalid, "must be a positive whole number"},
		{"PUT", put, `{"parts":[{"from":"1","to":"1001","amount":"170141183460469231731687303715884105728"}]}`, "", codeInvalid, "amount"},
		{"PUT", put, `{"parts":[{"from":"1","to":"99999999999999999999","amount":"5"}]}`, "", codeInvalid, "invalid account name"},
		{"PUT", "/v1/transfers/" + idB, orderOf("1 nobody 5"), "", string(client.ReasonNoAccount), "there is no account"},
		{"PUT", put, `{"parts":[{"to":"1","amount":"5"}]}`, "", codeInvalid, "parts.0.from is missing"},
		{"PUT", put, `{"parts":[{"from":"1","amount":"5"}]}`, "", codeInvalid, "parts.0.to is missing"},
		{"PUT", put, `{"parts":[{"from":"A b","to":"1","amount":"5"}]}`, "", codeInvalid, "invalid account name"},
		{"PUT", put, `{"parts":[]}`, "", codeInvalid, "a transfer needs at least one part"},
		{"PUT", put, `{}`, "", codeInvalid, "a transfer needs at least one part"},
		{"PUT", put, `[]`, "", codeInvalid, "must not be an array"},
		{"PUT", put, `{`, "", codeInvalid, "unexpected end of JSON"},
		{"PUT", put, ``, "", codeInvalid, "body is required"},
		{"PUT", put + "?dryRun=1", five, "", codeInvalid, "query.dryRun"},
		{"PUT", "/v1/transfers/order%204711", five, "", codeInvalid, "1 to 64 letters, digits and . _ - : @"},
		{"PUT", "/v1/transfers/" + strings.Repeat("x", 65), five, "", codeInvalid, "expected length <= 64"},
		{"PUT", put, five, "Content-Type: text/plain", codeMediaType, "application/json"},
		{"PUT", put, strings.Repeat(" ", maxBodyBytes) + five, "", codeTooLarge, "too large"},
		{"PUT", put + "?dryRun=1;", five, "", codeInvalid, "semicolon"},
		{"PUT", put + "?%zz=1", five, "", codeInvalid, "query"},
		{"GET", "/v1/accounts/1/entries?to=", "", "", codeInvalid, "query.to: must not be empty"},
		{"GET", "/v1/accounts/1/entries?limit=1&limit=2", "", "", codeInvalid, "query.limit: given more than once"},
		{"GET", put + "?verbose=1", "", "", codeInvalid, "query.verbose"},
		{"GET", "/v1/transfers/a+b", "", "", codeInvalid, "ULID"},
		{"DELETE", "/v1/transfers/a+b", "", "", codeInvalid, "ULID"},
		{"GET", "/v1/accounts/x", "", "", codeNoAccount, "there is no account x"},
		{"GET", "/v1/accounts/1?at=noon", "", "", codeInvalid, "query.at"},
		{"PUT", "/v1/accounts/x", `{"currency":"EUR","owner":"me"}`, "", codeInvalid, `unknown field "owner"`},
		{"PATCH", "/v1/accounts/1", `{"version":"1"}`, "", codeInvalid, "version: must not be a string"},
		{"PATCH", "/v1/accounts/1", `{"version":1,"credit_line":"05"}`, "", codeInvalid, "credit_line: must be a whole number of minor units in quotes"},
		{"PATCH", "/v1/accounts/1", `{"version":1,"credit_line":"5","state":null}`, "", codeInvalid, "state: must not be null"},
		{"GET", "/v1/accounts/1/holds?after=9223372036854775808", "", "", codeInvalid, "query.after"},
		{"PUT", "/v1/holds/h", `{"from":"1","to":"2","amount":"5"}`, "", codeInvalid, "expires_at"},
		{"PUT", "/v1/holds/h/captures/c", `{"amount":"0"}`, "", codeInvalid, "a positive amount"},
		{"GET", "/v1/accounts/1/entries?limit=1001", "", "", codeInvalid, "query.limit"},
		{"GET", "/v1/accounts/1/entries?from=yesterday", "", "", codeInvalid, "query.from: must be an RFC 3339 time"},
		{"GET", "/v1/accounts/1/entries?from=2026-01-02T00:00:00Z&to=2026-01-01T00:00:00Z", "", "", codeInvalid, "must be earlier than query.to"},
		{"PUT", put, `{"parts":[{"from":"1","to":"2","amount":"5","currency":"eur"}]}`, "", codeInvalid, "parts.0.currency"},
		{"PUT", put, `{"parts":[` + strings.Repeat(`{"from":"1","to":"2","amount":"5"},`, 16) + `{"from":"1","to":"2","amount":"5"}]}`, "", codeInvalid, "at most 16 parts, but this one has 17"},
		{"POST", "/v1/batches", `{"id":"` + idA + `",` + five[1:] + "\n" + `{"id":"b","date":"2026-13-45",` + five[1:], "", codeInvalid, "no transfer was sent: line 2: invalid value date \"2026-13-45\""},
		{"POST", "/v1/batches", "\n\n", "", codeInvalid, "contains no transfers"},
		{"POST", "/v1/batches", "", "", codeInvalid, "body is required"},
		{"POST", "/v1/batches", `{"id":"` + idA + `",` + five[1:], "Content-Type: text/plain", codeMediaType, linesContentType},
		{"POST", "/v1/batches", `{"id":"` + idA + `",` + five[1:] + "\n{}\n" + `{"id":"a b",` + five[1:], "", codeInvalid, "no transfer was sent: line 2: id is missing; line 3: "},
		{"POST", "/v1/batches", `{"id":"` + idA + `",` + five[1:] + "\n" + `{"id":"` + idA + `",` + five[1:], "", codeInvalid, "line 2: the id is already used in line 1"},
		{"POST", "/v1/batches", strings.Repeat(" ", maxBatchBytes+1), "", codeTooLarge, "too large"},
		{"POST", "/v1/audits?dry_run=1", "", "", codeInvalid, "query.dry_run"},
		{"POST", "/v1/audits", `{"dry_run":true}`, "", codeInvalid, "POST /v1/audits does not accept a request body"},
		{"DELETE", put, five, "", codeInvalid, "does not accept a request body"},
		{"POST", "/v1/status", "", "", codeMethod, "POST is not allowed on /v1/status; use GET"},
		{"PATCH", put, five, "", codeMethod, "use GET or PUT or DELETE"},
		{"GET", "/v1/hold/1", "", "", codeNoRoute, "/docs"},
		{"GET", "/health", "", "", codeNoRoute, "/docs"},
		{"PUT", "/v1/transfers/../transfers/" + idA, five, "", codeNoRoute, "not in canonical form"},
	} {
		t.Run(x.method+" "+x.path[:min(len(x.path), 40)]+" "+x.body[:min(len(x.body), 60)], func(t *testing.T) {
			b.sent = nil
			r := request(x.method, x.path, x.body)
			if name, value, ok := strings.Cut(x.header, ": "); ok {
				r.Header.Set(name, value)
			}
			_, text, p := send(t, api, r)
			require.NotNil(t, p, text)
			require.Equal(t, x.code, p.Code, text)
			require.Contains(t, p.Detail, x.detail, text)
			require.Nil(t, b.sent, "invalid requests sent transfers")
		})
	}
}

// Each error of the client must give the right HTTP status and the right fields "applied" and
// "retry".
func TestClientErrorsBecomeProblems(t *testing.T) {
	refused := func(r client.Reason) error {
		return &client.Error{Code: client.CodeRefused, Message: "why", Reason: r, Account: 1, Available: client.Units(3)}
	}
	for _, x := range []struct {
		err            error
		status         int
		applied, retry string
		read           int // the status if a read of an account fails with err
	}{
		{refused(client.ReasonInsufficientFunds), 422, "no", "new_id", 422},
		{refused(client.ReasonNoAccount), 422, "no", "new_id", 404},
		{refused(client.ReasonSameAccount), 422, "no", "new_id", 422},
		{refused(client.ReasonBadAmount), 422, "no", "new_id", 422},
		{refused(client.ReasonOverflow), 422, "no", "new_id", 422},
		{refused(client.ReasonAccountClosed), 422, "no", "new_id", 422},
		{refused(client.ReasonCancelled), 422, "no", "new_id", 422},
		{refused(client.ReasonTimedOut), 422, "no", "new_id", 422},
		{refused(client.ReasonIDConflict), 409, "no", "no", 409},
		{refused("a reason of a later version"), 500, "unknown", "same_id", 500},
		{refused(""), 400, "no", "no", 400},
		// ErrUnavailable means only that this call was not applied. An earlier attempt may have
		// been.
		{client.ErrUnavailable, 503, "unknown", "same_id", 503},
		{client.ErrUnknownOutcome, 504, "unknown", "same_id", 504},
		{client.ErrClosed, 503, "unknown", "same_id", 503},
		{&client.Error{Code: client.CodeUsage}, 400, "no", "no", 400},
		{&client.Error{Code: client.CodeUsage, Cause: client.CauseOtherConfiguration, Message: "the configurations differ: ranges"}, 503, "unknown", "same_id", 503},
		{&client.Error{Code: client.CodeInternal}, 500, "unknown", "same_id", 500},
		{&client.Error{Code: client.CodeViolation}, 500, "unknown", "no", 500},
		{errors.New("surprise"), 500, "unknown", "same_id", 500},
	} {
		p := problemOf(fmt.Errorf("transfer 1 of 2: %w", x.err))
		require.Equal(t, x.status, p.Status, "%v", x.err)
		require.Equal(t, x.applied, p.Applied, "%v", x.err)
		require.Equal(t, x.retry, p.Retry, "%v", x.err)
		require.Equal(t, x.read, readProblem(x.err).Status, "reading: %v", x.err)
		require.Equal(t, x.status == 503 || x.status == 504, p.GetHeaders().Get("Retry-After") != "", "Retry-After for %v", x.err)
	}

	// The caller is told whose token was rejected.
	p := problemOf(client.ErrUnauthorised)
	require.Equal(t, 403, p.Status)
	require.Contains(t, p.Detail, "the client server's own token, not yours")

	// An outage leaves the outcome unknown, and the detail has only its cause.
	down := client.Result{Outcome: client.Unavailable, Detail: "C2 has no leader"}
	p = problemOf(down.Err())
	require.Equal(t, errcode.AppliedUnknown, p.Applied)
	require.Equal(t, "C2 has no leader", p.Detail)

	// A refusal by the ledger has its id, its account and the available amount.
	api := newAPI(newBank(t))
	_, text, p := send(t, api, request("PUT", "/v1/transfers/"+idB, orderOf("1 1001 11")))
	require.NotNil(t, p, text)
	require.Equal(t, idB, p.ID)
	require.Equal(t, "1", p.Account)
	require.Equal(t, "10", p.Available)

	// It is too late to cancel a committed transfer.
	wantOK(t, api, "PUT /v1/transfers/"+idA, five)
	status, text, p := send(t, api, request("DELETE", "/v1/transfers/"+idA, ""))
	require.Equal(t, 409, status, text)
	require.Equal(t, "yes", p.Applied)
}

func TestTransferIs404OnlyIfEveryClusterResponds(t *testing.T) {
	b := newBank(t)
	expect(t, newAPI(b), "GET /v1/transfers/"+idA, 404)

	key, err := client.ParseID(idA)
	require.NoError(t, err)
	for _, x := range []struct {
		record client.TransferRecord
		want   int
	}{
		{client.TransferRecord{Error: client.ErrUnavailable.(*client.Error)}, 503},
		{client.TransferRecord{Outcome: client.Undecided, Error: client.ErrUnavailable.(*client.Error)}, 503},
		{client.TransferRecord{Outcome: client.Undecided}, 200},
	} {
		got, text, _ := send(t, newAPI(stuckTransfer{Bank: b, key: key, record: x.record}), request("GET", "/v1/transfers/"+idA, ""))
		require.Equal(t, x.want, got, "%+v: %s", x.record, text)
	}
}

// An unknown outcome must never be reported as a failure.
func TestBatchReturnsOneResultPerLineInOrder(t *testing.T) {
	for _, x := range []struct {
		bank         Bank
		amount, want string
	}{
		{newBank(t), "7", "committed"},
		{newBank(t), "11", "aborted insufficient_funds no"},
		{outage{newBank(t)}, "7", "unknown unavailable unknown"},
	} {
		// Line ends, blank lines and the order of fields do not matter.
		first := `{"id":"` + idB + `",` + orderOf("1 1001 " + x.amount)[1:]
		second := `{"parts":[{"amount":"` + x.amount + `","to":"3","from":"2"}],"id":"` + idA + `"}`
		require.Equal(t, idB+" "+x.want+", "+idA+" "+x.want, outcomes(t, newAPI(x.bank), first+"\r\n\n"+second))
	}
}

// otherConfiguration is a bank that has more accounts than its client knows.
type otherConfiguration struct {
	Bank
	known []client.Known // the result of LookUp, which fails if this is nil
}

func (b otherConfiguration) LookUp(_ context.Context, ts []client.Transfer) ([]client.Known, error) {
	if len(b.known) != len(ts) {
		return nil, &client.Error{Code: client.CodeUsage, Cause: client.CauseOtherConfiguration, Message: "the configurations differ: accounts"}
	}
	return b.known, nil
}

// A transfer to an account that this server's configuration lacks may have been paid through
// another server. The API must look it up before it reports that no money moved.
func TestTransferToAnUnlistedAccountIsLookedUpFirst(t *testing.T) {
	order := `{"parts":[{"from":"20","to":"2600","amount":"5"}]}`
	id, err := client.ParseID(idA)
	require.NoError(t, err)
	paid := client.Result{Transfer: client.Transfer{ID: id, From: 20, To: unlisted, Amount: client.Units(5)}, Outcome: client.Committed}
	taken := newBank(t)
	wantOK(t, newAPI(taken), "PUT /v1/transfers/"+idA, orderOf("20 21 5"))
	for _, x := range []struct {
		name          string
		bank          Bank
		status        int
		line          client.Outcome // the expected outcome in a batch
		code, applied string
	}{
		{"paid", otherConfiguration{newBank(t), []client.Known{{Result: paid}}}, 200, client.Committed, "", ""},
		{"another transfer", taken, 409, client.Aborted, codeIDConflict, errcode.AppliedNo},
		{"never seen", newBank(t), 422, client.Aborted, "no_account", errcode.AppliedNo},
		{"no answer", otherConfiguration{Bank: newBank(t)}, 503, client.Unknown, codeConfigurations, errcode.AppliedUnknown},
	} {
		var seen []client.Outcome
		api := New(Options{Bank: x.bank, Listen: loopback, Observe: func(r client.Result, _ bank.Part) { seen = append(seen, r.Outcome) }})
		status, text, p := send(t, api, request("PUT", "/v1/transfers/"+idA, order))
		require.Equal(t, x.status, status, "%s: %s", x.name, text)
		if p != nil {
			require.Equal(t, x.code, p.Code, x.name)
			require.Equal(t, x.applied, p.Applied, x.name)
			require.Equal(t, idA, p.ID, x.name)
		}

		// A line of a batch gets the same answer.
		_, text, _ = send(t, api, request("POST", "/v1/batches", `{"id":"`+idB+`",`+five[1:]+"\n"+`{"id":"`+idA+`",`+order[1:]))
		_, second, _ := strings.Cut(text, "\n")
		var l transferAnswer
		require.NoError(t, json.Unmarshal([]byte(second), &l), "%s, in a batch", x.name)
		require.Equal(t, idA, l.ID, "%s, in a batch", x.name)
		require.Equal(t, x.line, l.Status, "%s, in a batch", x.name)
		require.Equal(t, x.code == "", l.Problem == nil, "%s, in a batch", x.name)
		if l.Problem != nil {
			require.Equal(t, x.code, l.Problem.Code, "%s, in a batch", x.name)
			require.Equal(t, x.applied, l.Problem.Applied, "%s, in a batch", x.name)
			require.Equal(t, idA, l.Problem.ID, "%s, in a batch", x.name)
		}
		require.Equal(t, []client.Outcome{x.line, client.Committed, x.line}, seen, x.name)
	}
}

// An exhausted quota refuses only its own kind of request, and never a health check.
func TestRequestsBeyondALimitAreRefused(t *testing.T) {
	api := newAPI(newBank(t))
	exhaust(api.limits.uploads)
	exhaust(api.limits.audits)
	for _, r := range []*http.Request{request("POST", "/v1/batches", `{"id":"`+idA+`",`+five[1:]), request("POST", "/v1/audits", "")} {
		if _, text, p := send(t, api, r); p == nil || p.Code != codeBusy {
			t.Errorf("%s: got %s, want code %s", r.URL, text, codeBusy)
		}
	}
	exhaust(api.limits.requests)
	if _, text, p := send(t, api, request("GET", "/v1/accounts/1", "")); p == nil || p.Code != codeBusy {
		t.Errorf("a request beyond the quota was not refused as busy: %s", text)
	}
	exhaust(api.limits.anonymous)
	for _, path := range []string{"/livez", "/readyz"} {
		if status, text, _ := send(t, api, request("GET", path, "")); status != 200 {
			t.Errorf("%s with exhausted quotas: %d %s; want 200", path, status, text)
		}
	}
	api = newAPI(newBank(t))
	exhaust(api.limits.reads)
	if _, text, p := send(t, api, request("GET", "/v1/accounts/1", "")); p == nil || p.Code != codeBusy {
		t.Errorf("a read beyond the quota was not refused as busy: %s", text)
	}
	if status, text, _ := send(t, api, request("PUT", "/v1/transfers/"+idA, five)); status != 200 {
		t.Errorf("the exhausted read quota blocked a payment: %s", text)
	}
	var lines strings.Builder
	for range maxLines + 1 {
		fmt.Fprintf(&lines, `{"id":"%s",%s`+"\n", client.NewID(), five[1:])
	}
	if _, err := readBatch(bank.Caller{}, []byte(lines.String())); err == nil || err.(*Problem).Code != codeTooLarge {
		t.Errorf("a batch with too many lines was not refused as too large: %v", err)
	}
}

func TestAnyServerMayStopOnlyIfAllAreUpAndCaughtUp(t *testing.T) {
	one := 1
	servers := func(change func(*opsapi.ServerStatus)) opsapi.Status {
		s := opsapi.ShardStatus{Cluster: "C1", Leader: &one}
		for n := 1; n <= 3; n++ {
			s.Servers = append(s.Servers, opsapi.ServerStatus{Server: n, Up: true, Commit: 50_000, Applied: 50_000})
		}
		change(&s.Servers[2])
		return opsapi.Status{Shards: []opsapi.ShardStatus{s}}
	}
	for _, x := range []struct {
		change  func(*opsapi.ServerStatus)
		may     bool
		problem string
	}{
		{func(*opsapi.ServerStatus) {}, true, "[]"},
		{func(s *opsapi.ServerStatus) { s.Up, s.Note = false, "connection refused" }, false, "[\"server 3 of C1: connection refused\"]"},
		{func(s *opsapi.ServerStatus) { s.Applied = 1000 }, false, "server 3 of C1 is 49000 entries behind"},
	} {
		_, text, _ := send(t, newAPI(withStatus{newBank(t), servers(x.change)}), request("GET", "/v1/status", ""))
		if !strings.Contains(text, fmt.Sprintf(`"any_server_may_stop":%t`, x.may)) || !strings.Contains(text, x.problem) {
			t.Errorf("want %t and %q: %s", x.may, x.problem, text)
		}
	}
}

// silentCluster is a bank in which one cluster does not report its load.
type silentCluster struct{ Bank }

func (silentCluster) Capacity(context.Context) (opsapi.Capacity, error) {
	return opsapi.Capacity{Clusters: []opsapi.ClusterCapacity{{Cluster: "C3"}}, Error: &client.Error{Code: client.CodeUnavailable, Message: "no server of C3 answers"}}, nil
}

func TestClusterListFailsIfAClusterIsDown(t *testing.T) {
	t.Parallel() // the load is measured for a second
	b := newBank(t)
	b.served.Split(1)
	expect(t, newAPI(b), "GET /v1/clusters", 200, `{"placement_version":2,"clusters":[`, `{"shard":3,"cluster":"C3","parent":1,"accounts":`)
	expect(t, newAPI(silentCluster{b}), "GET /v1/clusters", 503, "no server of C3")
}

// brokenClosing is a bank that goes down after some pages of closing balances.
type brokenClosing struct {
	Bank
	pages int
}

func (b brokenClosing) Closing(ctx context.Context, epoch uint32, each func([]client.AccountInfo) error) error {
	return b.Bank.Closing(ctx, epoch, func(page []client.AccountInfo) error {
		if b.pages == 0 {
			return errOutage
		}
		b.pages--
		return each(page)
	})
}

// A truncated list of balances must not look like a complete one.
func TestIncompleteClosingDownloadIsAborted(t *testing.T) {
	const path = "/v1/audits/1/accounts"
	b := newBank(t)
	api := newAPI(b)
	wantOK(t, api, "POST /v1/audits", "")

	// The complete list has a line for each numbered and each named account, and for @world.
	lines := slices.Collect(strings.Lines(wantOK(t, api, "GET "+path, "")))
	require.Equal(t, 2004, len(lines))
	require.Contains(t, strings.Join(lines, ""), "@world")
	require.JSONEq(t, `{"account":"1","balance":"10","credit_line":"0","state":"open"}`, lines[0])

	// A failure before the first page is a problem, and a later one aborts the response.
	expect(t, newAPI(brokenClosing{Bank: b}), "GET "+path, 503)
	require.PanicsWithValue(t, http.ErrAbortHandler, func() {
		send(t, newAPI(brokenClosing{Bank: b, pages: 1}), request("GET", path, ""))
	})
}

// A retry must get the same response, and a different transfer with the same id must get 409.
func TestTransfersAndHoldsThroughARealClient(t *testing.T) {
	c := clienttest.Open(t)
	key, err := client.ParseID(idB)
	require.NoError(t, err)
	keyB, results := key.String(), 0
	api := New(Options{Bank: c, Listen: loopback, Observe: func(client.Result, bank.Part) { results++ }})
	path := "/v1/transfers/" + idA

	// Send a transfer, its retry, and another transfer under its id.
	_, first, _ := send(t, api, request("PUT", path, five))
	_, second, _ := send(t, api, request("PUT", path, five))
	require.Equal(t, first, second)
	require.Contains(t, first, `"status":"committed"`)
	status, _, _ := send(t, api, request("PUT", path, strings.Replace(five, "5", "6", 1)))
	require.Equal(t, 409, status, "another transfer under the same id")

	// A capture names its hold by the key.
	held, hold, _ := send(t, api, request("PUT", "/v1/holds/"+idB, `{"from":"2","to":"1002","amount":"5","expires_at":"2030-01-01T00:00:00Z"}`))
	captured, capture, _ := send(t, api, request("PUT", "/v1/holds/"+idB+"/captures/booking-12:1", `{"amount":"5"}`))
	require.Equal(t, 200, held, hold)
	require.Equal(t, 200, captured, capture)
	require.Contains(t, capture, `"hold":"`+keyB+`"`)

	// Reads and the audit show the results.
	for path, want := range map[string]string{
		"/v1/accounts/1":         `"balance":"5"`,
		"/v1/accounts/1/entries": `"amount":"-5"`,
		path:                     `"committed_at":"2023-11-14T22:13:20Z"`,

		"/v1/transfers/booking-12:1": `"hold":"` + keyB + `"`,
	} {
		_, text, _ := send(t, api, request("GET", path, ""))
		require.Contains(t, text, want, path)
	}
	_, text, _ := send(t, api, request("POST", "/v1/audits", ""))
	require.Contains(t, text, `"ok":true`, "audit")
	status, _, _ = send(t, api, request("GET", "/v1/accounts/9999", ""))
	require.Equal(t, 404, status, "an account that no shard has")

	// Observe has seen each of the five PUT requests.
	require.Equal(t, 5, results)
}

func TestProblemsShortenLongInput(t *testing.T) {
	long := strings.Repeat("x", 10_000)
	for _, r := range []*http.Request{
		request("GET", "/"+long, ""), request("GET", "/v1/status?"+long+"=1", ""),
		request("PUT", "/v1/transfers/a", `{"`+long+`":1}`),
		request("PUT", "/v1/transfers/a", `{"parts":[{"from":"1","to":"`+long+`","amount":"5"}]}`),
		request("POST", "/v1/batches", `{"id":"`+long+`",`+five[1:]),
	} {
		if _, text, p := send(t, newAPI(newBank(t)), r); p == nil || strings.Contains(text, long[:101]) {
			t.Errorf("%s %.40s: %d bytes: %.300s; want a problem that quotes at most 100 bytes of the input", r.Method, r.URL, len(text), text)
		}
	}
}
