package httpapi

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/skip"
)

// brokenStatement is a bank that goes down after the first page of a statement.
type brokenStatement struct{ Bank }

func (b brokenStatement) History(ctx context.Context, a client.Account, o client.HistoryOptions) (client.History, error) {
	if o.From.IsZero() && o.To.IsZero() {
		return client.History{}, errors.New("an export must ask for a period, because only that is sorted by commit time")
	}
	if o.Cursor != "" {
		return client.History{}, &client.Error{Code: client.CodeUnavailable, Message: "C2 has no leader"}
	}
	return b.Bank.History(ctx, a, o)
}

const paymentsPerMinute = 500

// farPayer is an account on another cluster than ann's.
var farPayer = ownerOn("payer", shard.SeriesOf("ann") < 2000) + ":eur"

// statementOf returns a bank in which farPayer has paid ann one cent n times, from at(1) on, with
// the ids p1, p2 and so on. The payments cross clusters, so ann's statement also announces each.
func statementOf(t *testing.T, n int) *testBank {
	t.Helper()
	b := newBank(t)
	payer, err := b.OpenAccount(t.Context(), client.Opening{Name: farPayer, Currency: "EUR", CreditLine: client.Units(100_00)})
	require.NoError(t, err)
	var all []client.Transfer
	for i := range n {
		id := fmt.Sprint("p", i+1)
		key, err := client.TransferID(id)
		require.NoError(t, err)
		all = append(all, client.Transfer{ID: key, From: payer, To: b.ann, Amount: client.Units(1), Note: client.Note{ID: id}})
	}
	for i, batch := range slices.Collect(slices.Chunk(all, paymentsPerMinute)) {
		b.served.StopClockAt(at(1 + i))
		results, err := b.TransferBatch(t.Context(), batch)
		require.NoError(t, err)
		require.Equal(t, client.Cross, results[0].Kind)
	}
	return b
}

const annsStatement = "/v1/accounts/ann:eur/entries"

func TestExportIsWholeAndOldestFirst(t *testing.T) {
	skip.Slow(t)
	const payments = 6000 // more than a spool keeps in memory
	t.Setenv("TMPDIR", t.TempDir())
	api, w := newAPI(statementOf(t, payments)), httptest.NewRecorder()
	api.ServeHTTP(w, request("GET", annsStatement, "", "Accept: text/csv"))
	require.Equal(t, 200, w.Code, "%.200s", w.Body)
	require.Equal(t, strconv.Itoa(w.Body.Len()), w.Header().Get("Content-Length"))
	lines, err := csv.NewReader(w.Body).ReadAll()
	require.NoError(t, err)
	require.Equal(t, 2+payments, len(lines))

	// After the header and the opening, every payment appears once. Those of one minute may be in
	// any order.
	minuteOf := map[string]int{}
	for i := 1; i <= payments; i++ {
		id, minute := lines[1+i][1], 1+(i-1)/paymentsPerMinute
		minuteOf[id] = minute
		want := []string{at(minute).Format("2006-01-02T15:04:05.000000000Z"), id, farPayer, "0.01", "EUR", fmt.Sprintf("%d.%02d", i/100, i%100)}
		require.Equal(t, want, lines[1+i][:len(want)], "line %d", i)
	}
	for i := range payments {
		id := fmt.Sprint("p", i+1)
		require.Equal(t, 1+i/paymentsPerMinute, minuteOf[id], "the minute of %s", id)
	}
	require.Zero(t, used(api.limits.exports), "the export still holds its quota")
}

func TestExportKeepsTextAsText(t *testing.T) {
	b := newBank(t)
	const text = `"reference":"=HYPERLINK(\"x\",\"Café\")","date":"2026-05-01","metadata":{"k":"<b>"}`
	wantOK(t, newAPI(b), "PUT /v1/transfers/"+idA, withFields(orderOf("ann:eur bob:eur 1200", "ann:eur @fees 50", "bob:eur @world 7"), text))
	w := httptest.NewRecorder()
	newAPI(b).ServeHTTP(w, request("GET", annsStatement+"?format=csv", "", "Accept: text/html"))
	want := "\ufefftime,id,counterparty,amount,currency,balance,reference,value_date,metadata,refund_of,key,hold,result,available,committed_at,effective_date,overdraw,forced,actor_by,actor_via,uuid\n" +
		"2026-05-03T12:00:00.000000000Z,,,0.00,EUR,0.00,,,,,,,opening,100.00,,,,,,,\n" +
		`2026-05-03T12:00:00.000000000Z,` + idA + `,bob:eur + @fees,-12.50,EUR,-12.50,"'=HYPERLINK(""x"",""Café"")",2026-05-01,"{""k"":""<b>""}",,` + idA + ",,posted,87.50,2026-05-03T12:00:00.000000000Z,,,,,," + uuidA + "\n"
	if w.Body.String() != want {
		t.Errorf("got  %q\nwant %q", w.Body, want)
	}
	if w.Header().Get(provisionalHeader) != "true" {
		t.Error("a statement without an end is not marked as provisional")
	}
	if got := w.Header().Get("Content-Disposition"); got != "attachment; filename=statement-ann-eur.csv" {
		t.Errorf("Content-Disposition: %s; want the file name statement-ann-eur.csv", got)
	}
}

func TestExportAsAWorkbookInATimeZone(t *testing.T) {
	api := newAPI(statementOf(t, 1))
	_, text, _ := send(t, api, request("GET", annsStatement+"?time_zone=Asia/Tokyo", "", "Accept: text/csv"))
	require.Contains(t, text, "\n2026-05-03T21:01:00.000000000+09:00,p1,", "the CSV is not in the time zone")

	// Either the query or the Accept header can ask for a workbook.
	for query, accept := range map[string]string{"&format=xlsx": "text/csv", "": xlsxContentType} {
		w := httptest.NewRecorder()
		api.ServeHTTP(w, request("GET", annsStatement+"?time_zone=Asia/Tokyo"+query, "", "Accept: "+accept))
		h := w.Header()
		require.Equal(t, xlsxContentType, h.Get("Content-Type"))
		require.Equal(t, "attachment; filename=statement-ann-eur.xlsx", h.Get("Content-Disposition"))
		require.Equal(t, strconv.Itoa(w.Body.Len()), h.Get("Content-Length"))

		// Its rows are the header, the opening and the payment.
		book, err := excelize.OpenReader(w.Body)
		require.NoError(t, err)
		rows, err := book.GetRows("statement")
		require.NoError(t, err)
		require.NoError(t, book.Close())
		require.Len(t, rows, 3)
		require.Equal(t, []string{"2026-05-03 21:01:00", "p1", farPayer, "0.01"}, rows[2][:4])
	}
}

// twoPages is a bank whose search finds an exchange, and on the next page an older split payment.
// A testBank has no search index. TestSearchAndTotals in package cli searches real servers.
type twoPages struct {
	*testBank
	last client.Coverage // the coverage of the second page
}

func (b *twoPages) Search(_ context.Context, q client.SearchQuery) (client.SearchPage, error) {
	ann, annUSD, bob := b.ann, b.annUSD, b.bob
	found := func(minute int, parts ...client.Part) []client.FoundTransfer {
		return []client.FoundTransfer{{Key: client.ID{1}, Outcome: client.Committed, CommittedAt: at(minute), Parts: parts, Note: client.Note{Reference: "+" + q.Reference}}}
	}
	if q.Cursor == "" {
		return client.SearchPage{Next: "2", Transfers: found(2,
			client.Part{From: ann, To: 1, Amount: client.Units(100), Currency: "EUR"}, client.Part{From: 1, To: annUSD, Amount: client.Units(110), Currency: "USD"})}, nil
	}
	return client.SearchPage{Coverage: b.last, Transfers: found(1,
		client.Part{From: ann, To: bob, Amount: client.Units(900), Currency: "EUR"}, client.Part{From: ann, To: 2, Amount: client.Units(150), Currency: "EUR"})}, b.last.Incomplete()
}

func TestExportOfASearchHasOneLinePerPayment(t *testing.T) {
	_, text, _ := send(t, newAPI(&twoPages{testBank: newBank(t)}), request("GET", "/v1/transfers?reference=4711", "", "Accept: text/csv"))
	want := `time,id,key,status,from,to,amount,currency,reference,value_date,metadata,parts,hold,refund_of,total,sent_id,effective_date,overdraw,forced,actor_by,actor_via,uuid,summary_from,summary_to,summary_amount,summary_currency
2026-05-03T12:01:00.000000000Z,K,K,committed,ann:eur,bob:eur + 2,10.50,EUR,'+4711,,,ann:eur -> bob:eur 9.00 EUR + ann:eur -> 2 1.50 EUR,,,10.50,,,,,,,01000000-0000-0000-0000-000000000000,ann:eur,bob:eur + 2,10.50,EUR
2026-05-03T12:02:00.000000000Z,K,K,committed,ann:eur,1,1.00,EUR,'+4711,,,ann:eur -> 1 1.00 EUR + 1 -> ann:usd 1.10 USD,,,1.00,,,,,,,01000000-0000-0000-0000-000000000000,ann:eur,1 + ann:usd,1.00,EUR
`
	if got := strings.ReplaceAll(text, client.ID{1}.String(), "K"); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestExportFailsAsAWhole(t *testing.T) {
	b := statementOf(t, 1500)
	down := brokenStatement{b}
	small := newAPI(b)
	small.limits.exportBytes = 50_000
	busy := newAPI(b)
	busy.limits.exports.charge("", busy.limits.exports.quota.Size())
	for _, x := range []struct {
		api                *API
		path, code, detail string
	}{
		{newAPI(down), annsStatement, codeUnavailable, "C2 has no leader"},
		{newAPI(&twoPages{testBank: b, last: client.Coverage{Silent: []string{"C3"}}}), "/v1/transfers", codeUnavailable, "C3 did not respond"},
		{newAPI(&twoPages{testBank: b, last: client.Coverage{Behind: []string{"C1"}}}), "/v1/transfers", codeUnavailable, "C1 is behind"},
		{small, annsStatement, codeInvalid, "larger than the limit"},
		{busy, annsStatement, codeBusy, "too many concurrent exports"},
		{small, annsStatement + "?limit=5", codeInvalid, "query.limit: an export always has the whole list"},
		{small, annsStatement + "?after=5", codeInvalid, "query.after: an export"},
		{small, annsStatement + "?format=xlsx", codeInvalid, "larger than the limit"},
		{newAPI(down), annsStatement + "?format=xlsx", codeUnavailable, "C2 has no leader"},
		{small, annsStatement + "?time_zone=Local", codeInvalid, "query.time_zone: unknown time zone"},
		{small, annsStatement + "?format=xml", codeInvalid, "query.format: must be csv"},
		{small, annsStatement + "?form=2026-01-01T00:00:00Z", codeInvalid, "query.form"},
		{apiForOwner(b, "bob"), annsStatement, codeNoAccount, "there is no account ann:eur"},
		{apiForOwner(b, "bob"), "/v1/accounts/ann:eur/holds", codeNoAccount, "there is no account ann:eur"},
		{apiForOwner(b, "bob"), "/v1/audits/1/balances", codeForbidden, "operate"},
	} {
		_, text, p := send(t, x.api, request("GET", x.path, "", "Accept: text/csv", "Authorization: Bearer x"))
		require.NotNil(t, p, "%s: %.200s", x.path, text)
		require.Equal(t, x.code, p.Code, x.path)
		require.Contains(t, p.Detail, x.detail, x.path)
	}
}

func TestExportNeedsAPreferenceForCSV(t *testing.T) {
	b := newBank(t)
	b.holdForBob(t)
	api := newAPI(b)
	holds := "id,from,to,amount,captured,rest,currency,expires_at,reference,value_date,metadata,status,key,time,sent_id,ended_by,forced,requested,initial,actor_by,actor_via,end_actor_by,end_actor_via,uuid\n" +
		idA + ",ann:eur,bob:eur,0.05,0.00,0.05,EUR,2099-01-01T00:00:00.000000000Z,,,,held," + idA + ",2026-05-03T12:00:00.000000000Z,,,,,,,,,," + uuidA + "\n"
	for accept, wantCSV := range map[string]bool{
		"text/csv": true, "text/csv, */*;q=0.1": true, "": false, "*/*": false, "text/csv, application/json": false, "text/csv;q=0": false,
	} {
		_, text, _ := send(t, api, request("GET", "/v1/accounts/ann:eur/holds", "", "Accept: "+accept))
		if wantCSV {
			require.Equal(t, holds, text, accept)
		} else {
			require.Regexp(t, `^\{`, text, accept)
		}
	}
}
