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

	"github.com/xuri/excelize/v2"

	"raftbank/client"
)

// longStatement is a bank in which ann:eur has a statement of many pages.
type longStatement struct {
	fake
	failAt int // the number of lines after which the cluster is down; 0: never
}

func (b *longStatement) History(_ context.Context, _ client.Account, o client.HistoryOptions) (client.History, error) {
	at, _ := strconv.Atoi(o.Cursor)
	if b.failAt > 0 && at >= b.failAt {
		return client.History{}, &client.Error{Code: client.CodeUnavailable, Message: "C2 has no leader"}
	}
	end := min(at+o.Limit, len(b.lines))
	if o.From.IsZero() && o.To.IsZero() {
		return client.History{}, errors.New("only a period is sorted by commit time")
	}
	h := client.History{Currency: "EUR", Provisional: o.To.IsZero(), Lines: b.lines[at:end]}
	if end < len(b.lines) {
		h.Next = strconv.Itoa(end)
	}
	return h, nil
}

// statementOf returns a statement in which each of n payments of one cent is announced, then posted.
func statementOf(n int) *longStatement {
	b := &longStatement{}
	for i := n; i > 0; i-- {
		line := client.HistoryLine{TimeNs: at(i).UnixNano(), ID: fmt.Sprint("p", i), Counterparty: fakeAccount(2).String(), Amount: "1", Balance: strconv.Itoa(i)}
		for _, line.Result = range []string{client.LinePosted, client.LineAnnounced} {
			b.lines = append(b.lines, line)
		}
	}
	return b
}

const annsStatement = "/v1/accounts/ann:eur/entries"

func TestExportIsWholeAndOldestFirst(t *testing.T) {
	const payments = 6000 // more than a spool keeps in memory
	t.Setenv("TMPDIR", t.TempDir())
	api, w := newAPI(statementOf(payments)), httptest.NewRecorder()
	api.ServeHTTP(w, request("GET", annsStatement, "", "Accept: text/csv"))
	if got := w.Header().Get("Content-Length"); w.Code != 200 || got != strconv.Itoa(w.Body.Len()) {
		t.Fatalf("status %d, Content-Length %s, but %d bytes: %.200s", w.Code, got, w.Body.Len(), w.Body)
	}
	lines, err := csv.NewReader(w.Body).ReadAll()
	if err != nil || len(lines) != 1+payments {
		t.Fatalf("%d lines: %v; want %d lines", len(lines), err, 1+payments)
	}
	for i := 1; i <= payments; i++ {
		want := []string{at(i).UTC().Format("2006-01-02T15:04:05.000000Z"), fmt.Sprint("p", i), "bob:eur", "0.01", "EUR", fmt.Sprintf("%d.%02d", i/100, i%100)}
		if !slices.Equal(lines[i][:len(want)], want) {
			t.Fatalf("line %d is %q, want %q", i, lines[i], want)
		}
	}
	if used(api.limits.exports) != 0 {
		t.Error("the export still holds its quota")
	}
}

func TestExportKeepsTextAsText(t *testing.T) {
	ann, bob := fakeAccount(0), fakeAccount(2)
	b := &longStatement{fake: fake{lines: []client.HistoryLine{{TimeNs: at(1).UnixNano(), ID: idA, Amount: "-1250", Balance: "-5", Result: client.LinePosted,
		Parts: []client.Part{{From: ann, To: bob, Amount: client.Units(1200)}, {From: ann, To: 1, Amount: client.Units(50)}, {From: bob, To: 2, Amount: client.Units(7)}},
		Text:  `{"reference":"=HYPERLINK(\"x\",\"Café\")","date":"2026-05-01","metadata":{"k":"<b>"}}`}}}}
	w := httptest.NewRecorder()
	newAPI(b).ServeHTTP(w, request("GET", annsStatement+"?format=csv", "", "Accept: text/html"))
	want := "\ufefftime,id,counterparty,amount,currency,balance,reference,value_date,metadata,refund_of,key,hold,result,available,committed_at,effective_date,overdraw,forced,actor_by,actor_via,uuid\n" +
		`2026-05-03T12:01:00.000000Z,` + idA + `,bob:eur + 1,-12.50,EUR,-0.05,"'=HYPERLINK(""x"",""Café"")",2026-05-01,"{""k"":""<b>""}",,` + idA + ",,posted,,2026-05-03T12:01:00.000000Z,,,,,," + uuidA + "\n"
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
	api := newAPI(statementOf(1))
	if _, text, _ := send(t, api, request("GET", annsStatement+"?time_zone=Asia/Tokyo", "", "Accept: text/csv")); !strings.Contains(text, "\n2026-05-03T21:01:00.000000+09:00,p1,") {
		t.Errorf("the CSV is not in the time zone:\n%s", text)
	}
	for query, accept := range map[string]string{"&format=xlsx": "text/csv", "": xlsxContentType} {
		w := httptest.NewRecorder()
		api.ServeHTTP(w, request("GET", annsStatement+"?time_zone=Asia/Tokyo"+query, "", "Accept: "+accept))
		h := w.Header()
		if h.Get("Content-Type") != xlsxContentType || h.Get("Content-Disposition") != "attachment; filename=statement-ann-eur.xlsx" || h.Get("Content-Length") != strconv.Itoa(w.Body.Len()) {
			t.Errorf("%d bytes with %v; want the headers of statement-ann-eur.xlsx with that length", w.Body.Len(), h)
		}
		book, err := excelize.OpenReader(w.Body)
		if err != nil {
			t.Fatal(err)
		}
		rows, err := book.GetRows("statement")
		if want := []string{"2026-05-03 21:01:00", "p1", "bob:eur", "0.01"}; errors.Join(err, book.Close()) != nil || len(rows) != 2 || !slices.Equal(rows[1][:4], want) {
			t.Errorf("rows %q, %v; want a header and one row that begins with %q", rows, err, want)
		}
	}
}

// twoPages is a bank whose search finds an exchange, and on the next page an older split payment.
type twoPages struct {
	fake
	last client.Coverage // the coverage of the second page
}

func (b *twoPages) Search(_ context.Context, q client.SearchQuery) (client.SearchPage, error) {
	ann, annUSD, bob := fakeAccount(0), fakeAccount(1), fakeAccount(2)
	found := func(minute int, parts ...client.Part) []client.FoundTransfer {
		return []client.FoundTransfer{{Key: client.ID{1}, Outcome: client.Committed, CommittedAt: at(minute), Parts: parts, Note: client.Note{Reference: "+" + q.Reference}}}
	}
	if q.Cursor == "" {
		return client.SearchPage{Next: "2", Transfers: found(2,
			client.Part{From: ann, To: 1, Amount: client.Units(100), Currency: "EUR"}, client.Part{From: 1, To: annUSD, Amount: client.Units(110), Currency: "USD"})}, nil
	}
	return client.SearchPage{Coverage: b.last, Transfers: found(1,
		client.Part{From: ann, To: bob, Amount: client.Units(900), Currency: "EUR"}, client.Part{From: ann, To: 2, Amount: client.Units(150), Currency: "EUR"})}, nil
}

func TestExportOfASearchHasOneLinePerPayment(t *testing.T) {
	_, text, _ := send(t, newAPI(&twoPages{}), request("GET", "/v1/transfers?reference=4711", "", "Accept: text/csv"))
	want := `time,id,key,status,from,to,amount,currency,reference,value_date,metadata,parts,hold,refund_of,total,sent_id,effective_date,overdraw,forced,actor_by,actor_via,uuid
2026-05-03T12:01:00.000000Z,K,K,committed,ann:eur,bob:eur + 2,10.50,EUR,'+4711,,,ann:eur -> bob:eur 9.00 EUR + ann:eur -> 2 1.50 EUR,,,10.50,,,,,,,01000000-0000-0000-0000-000000000000
2026-05-03T12:02:00.000000Z,K,K,committed,ann:eur,1,1.00,EUR,'+4711,,,ann:eur -> 1 1.00 EUR + 1 -> ann:usd 1.10 USD,,,1.00,,,,,,,01000000-0000-0000-0000-000000000000
`
	if got := strings.ReplaceAll(text, client.ID{1}.String(), "K"); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestExportFailsAsAWhole(t *testing.T) {
	down, small, busy := statementOf(1500), newAPI(statementOf(1500)), newAPI(statementOf(1))
	down.failAt, small.limits.exportBytes = 2000, 50_000
	busy.limits.exports.charge("", busy.limits.exports.quota.Size())
	for _, x := range []struct {
		api                *API
		path, code, detail string
	}{
		{newAPI(down), annsStatement, codeUnavailable, "C2 has no leader"},
		{newAPI(&twoPages{last: client.Coverage{Silent: []string{"C3"}}}), "/v1/transfers", codeUnavailable, "C3 did not respond"},
		{newAPI(&twoPages{last: client.Coverage{Behind: []string{"C1"}}}), "/v1/transfers", codeUnavailable, "index of C1 is behind"},
		{small, annsStatement, codeInvalid, "larger than the limit"},
		{busy, annsStatement, codeBusy, "too many concurrent exports"},
		{small, annsStatement + "?limit=5", codeInvalid, "query.limit: an export always has the whole list"},
		{small, annsStatement + "?after=5", codeInvalid, "query.after: an export"},
		{small, annsStatement + "?format=xlsx", codeInvalid, "larger than the limit"},
		{newAPI(down), annsStatement + "?format=xlsx", codeUnavailable, "C2 has no leader"},
		{small, annsStatement + "?time_zone=Local", codeInvalid, "query.time_zone: unknown time zone"},
		{small, annsStatement + "?format=xml", codeInvalid, "query.format: must be csv"},
		{small, annsStatement + "?form=2026-01-01T00:00:00Z", codeInvalid, "query.form"},
		{apiForOwner(statementOf(1), "bob"), annsStatement, codeNoAccount, "there is no account ann:eur"},
		{apiForOwner(&fake{}, "bob"), "/v1/accounts/ann:eur/holds", codeNoAccount, "there is no account ann:eur"},
		{apiForOwner(&fake{}, "bob"), "/v1/audits/1/balances", codeForbidden, "operate"},
	} {
		_, text, p := send(t, x.api, request("GET", x.path, "", "Accept: text/csv", "Authorization: Bearer x"))
		if p == nil || p.Code != x.code || !strings.Contains(p.Detail, x.detail) {
			t.Errorf("%s: want %s with %q, got %.200s", x.path, x.code, x.detail, text)
		}
	}
}

func TestExportNeedsAPreferenceForCSV(t *testing.T) {
	api := newAPI(&fake{})
	holds := "id,from,to,amount,captured,rest,currency,expires_at,reference,value_date,metadata,status,key,time,sent_id,ended_by,forced,requested,initial,actor_by,actor_via,end_actor_by,end_actor_via,uuid\n" +
		idA + ",ann:eur,bob:eur,0.05,,0.05,,1970-01-01T00:00:00.000000Z,,,,held," + idA + ",,,,,,,,,,," + uuidA + "\n"
	for accept, wantCSV := range map[string]bool{
		"text/csv": true, "text/csv, */*;q=0.1": true, "": false, "*/*": false, "text/csv, application/json": false, "text/csv;q=0": false,
	} {
		_, text, _ := send(t, api, request("GET", "/v1/accounts/ann:eur/holds", "", "Accept: "+accept))
		if wantCSV && text != holds || !wantCSV && !strings.HasPrefix(text, "{") {
			t.Errorf("Accept: %s gives %s; want CSV: %t", accept, text, wantCSV)
		}
	}
}
