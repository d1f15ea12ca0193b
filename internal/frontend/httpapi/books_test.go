package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/bank"
)

// Days of the tests. The clock of a marketplace is fixed in November 2023.
const (
	paidIn = "2023-09-20"
	sold   = "2023-10-05"
	future = "2120-01-01"
)

// withFields adds JSON members to an object.
func withFields(object, members string) string { return "{" + members + "," + object[1:] }

func onDay(day, object string) string { return withFields(object, `"effective_date":"`+day+`"`) }

// newCompany returns a marketplace in which dora has paid in 50.00, and has bought for 11.90 with VAT.
func newCompany(t *testing.T) marketplace {
	c := newMarketplace(t)
	for _, a := range [][2]string{{"@vat", "liability"}, {"@revenue:usage", "revenue"}} {
		c.want("platform", "POST /v1/books/accounts", fmt.Sprintf(`{"name":%q,"type":%q,"refundable":true}`, a[0], a[1]), 200, `"name":"`+a[0]+`"`, `"refundable":true`)
	}
	c.want("platform", "PUT /v1/transfers/paid-in", onDay(paidIn, orderOf("@world dora:eur 5000")), 200, `"effective_date":"`+paidIn+`"`)
	sale := withFields(orderOf("dora:eur @revenue:usage 1000", "dora:eur @vat 190"), `"reference":"=1+1; May"`)
	c.want("platform", "PUT /v1/transfers/sale", onDay(sold, sale), 200)
	return c
}

// get decodes the response to a GET that must succeed.
func get[T any](m marketplace, path string) (v T) {
	m.t.Helper()
	if err := json.Unmarshal([]byte(m.want("clerk", "GET "+path, "", 200)), &v); err != nil {
		m.t.Fatal(err)
	}
	return v
}

func TestChartAndLock(t *testing.T) {
	t.Parallel()
	c := newCompany(t)
	c.want("platform", "POST /v1/books/accounts", `{"name":"@vat","type":"asset"}`, 409, "other_settings")
	c.want("platform", "POST /v1/books/accounts", `{"name":"vat","type":"asset"}`, 400, "invalid company account name")
	c.want("platform", "POST /v1/books/accounts", `{"name":"@`+strings.Repeat("a", 64)+`","type":"asset"}`, 400, "at most 62") // too long for a path
	c.want("platform", "POST /v1/books/accounts", `{"name":"@tax"}`, 400, "invalid account type")
	c.want("platform", "PUT /v1/accounts/@tax", `{"type":"liability"}`, 400, "POST /v1/books/accounts")
	c.want("platform", "PATCH /v1/books/accounts/@tax", `{"type":"asset"}`, 404, "account_not_found")
	c.want("platform", "PATCH /v1/books/accounts/@vat", `{"type":"asset"}`, 200, `"type":"asset"`, `"refundable":false`)
	c.want("clerk", "GET /v1/accounts/@vat", "", 200, `"name":"@vat"`, `"EUR":"190"`)
	c.want("platform", "POST /v1/books/close", `{"through":"`+sold+`"}`, 400, "PUT /v1/books/time-zone")
	c.want("platform", "PUT /v1/books/time-zone", `{"time_zone":"Europe/Kiev"}`, 400, "use Europe/Kyiv")
	c.want("platform", "PUT /v1/books/time-zone", `{"time_zone":"Mars/Olympus"}`, 400, "unknown time zone")
	c.want("platform", "PUT /v1/books/time-zone", `{"time_zone":"Europe/Berlin"}`, 200, `"time_zone":"Europe/Berlin"`)
	c.want("platform", "PUT /v1/books/time-zone", `{"time_zone":"Asia/Tokyo"}`, 409, "other_settings")

	late := onDay(sold, orderOf("dora:eur @revenue:usage 5"))
	c.want("platform", "POST /v1/books/close", `{}`, 400, "the last day to close")
	c.want("platform", "POST /v1/books/close", `{"through":"`+future+`"}`, 400, "before it has ended")
	c.want("platform", "POST /v1/books/close", `{"through":"`+sold+`"}`, 200, `"closed_through":"`+sold+`"`)
	c.want("platform", "PUT /v1/transfers/late", late, 422, `"code":"period_locked"`, `"retry":"new_id"`)
	c.want("clerk", "GET /v1/books/trial-balance?to="+sold, "", 200, `"closed":true`)
	c.want("platform", "POST /v1/books/reopen", `{"from":"`+sold+`"}`, 403, "operate")
	c.want("operator", "POST /v1/books/reopen", `{"from":"`+sold+`"}`, 200, `"action":"reopened"`)
	c.want("platform", "PUT /v1/transfers/late:2", late, 200)

	for pattern := range rights {
		if strings.Contains(pattern, " /v1/books") {
			c.want("dora", strings.Replace(pattern, "{name}", "@vat", 1), "", 403)
		}
	}
}

func TestReportsAndTheirFiles(t *testing.T) {
	t.Parallel()
	c := newCompany(t)
	period := "?from=" + sold + "&to=" + sold

	// The reports show the sale, and refuse invalid parameters.
	trial := get[client.TrialBalance](c, "/v1/books/trial-balance"+period+"&groups=dora:*,ann:*")
	want := client.TrialLine{Name: "dora:*", Kind: "group", Type: client.Liability, Currency: "EUR",
		OpeningDebit: "0", OpeningCredit: "5000", Debits: "1190", Credits: "0", ClosingDebit: "0", ClosingCredit: "3810"}
	require.Len(t, trial.Currencies, 1)
	require.Contains(t, trial.Currencies[0].Lines, want)
	c.want("clerk", "GET /v1/books/income-statement"+period, "", 200, `"net_income":"1000"`)
	c.want("clerk", "GET /v1/books/balance-sheet?to="+sold, "", 200, `"claims":"5000"`, `"owed_to_customers":"3810"`)
	c.want("clerk", "GET /v1/books/balance-sheet?gross=true&year_start=01-01&to="+sold, "", 200, `"owed_gross":"3810","overdrawn":"0"`, `"kind":"year_earnings"`)
	c.want("clerk", "GET /v1/books/income-statement?subtotals=true", "", 200, `"kind":"subtotal"`)
	c.want("clerk", "GET /v1/books/group?name=*&groups=*&overdrawn=true&to="+sold, "", 200, `"lines":[]`)
	c.want("clerk", "GET /v1/books/group?name=ann:*", "", 200, `"name":"ann:eur"`)
	c.want("clerk", "GET /v1/accounts?overdrawn=true", "", 200, `"accounts":[]`)
	c.want("platform", "POST /v1/books/accounts", `{"name":"@4000:sales","type":"revenue"}`, 400, "@sales:4000")
	c.want("clerk", "GET /v1/books/trial-balance?groups=a,,b", "", 400, "invalid group pattern")
	c.want("clerk", "GET /v1/books/trial-balance?to=2026-02-30", "", 400, "query.to")
	c.want("clerk", "GET /v1/books/group", "", 400, "query.name is missing")

	// Together, the pages have the four customers and both payments.
	var names []string
	for query := "name=*:eur"; query != "after="; {
		page := get[client.GroupPage](c, "/v1/books/group?limit=3&"+query)
		for _, l := range page.Lines {
			names = append(names, l.Name)
		}
		query = "after=" + page.Next
	}
	for query := "to=" + sold; query != "after="; {
		page := get[client.JournalPage](c, "/v1/books/journal?limit=1&"+query)
		for _, p := range page.Payments {
			names = append(names, p.ID)
		}
		query = "after=" + page.Next
	}
	require.Equal(t, "ann:eur bob:eur carl:eur dora:eur paid-in sale", strings.Join(names, " "))

	// Each report is also a file. All but the chart say when they were known.
	days := sold + "-" + sold
	for _, x := range []struct{ path, file, text string }{
		{"?format=csv", "chart.csv", "\n@vat,liability,"},
		{"/trial-balance" + period + "&format=csv", "trial-balance-" + days + ".csv", "\nEUR,,total,Total,50.00,50.00,11.90,11.90,50.00,50.00," + sold + "," + sold + ",false,2"},
		{"/trial-balance" + period + "&format=xlsx", "trial-balance-" + days + ".xlsx", "xl/workbook.xml"},
		{"/income-statement" + period + "&format=csv", "income-statement-" + days + ".csv", "\nEUR,revenue,company,@revenue:usage,10.00," + sold},
		{"/balance-sheet" + period + "&format=csv", "balance-sheet-" + sold + ".csv", "\nEUR,liabilities,company,@vat,1.90,," + sold},
		{"/group" + period + "&name=*:eur&format=csv", "group-eur-" + days + ".csv", ",dora:eur,0.00,50.00,11.90,0.00,0.00,38.10," + sold},
		{"/journal" + period + "&format=csv", "journal-" + days + ".csv", ",@vat,liability,-1.90,EUR,'=1+1; May,"},
		{"/journal" + period + "&format=hledger", "journal-" + days + ".journal", " liabilities:vat -1.90 EUR\n"},
	} {
		w := httptest.NewRecorder()
		c.api.ServeHTTP(w, request("GET", "/v1/books"+x.path, "", "Authorization: Bearer clerk"))
		words := bytes.FieldsFunc(w.Body.Bytes(), func(r rune) bool { return r == ' ' })
		h := w.Header()
		require.Contains(t, string(bytes.Join(words, []byte(" "))), x.text, x.path)
		require.Equal(t, "attachment; filename="+x.file, h.Get("Content-Disposition"), x.path)
		require.Equal(t, fmt.Sprint(w.Body.Len()), h.Get("Content-Length"), x.path)
		require.Equal(t, x.file == "chart.csv", h.Get(knownAtHeader) == "", x.path)
	}

	// Only the whole journal can be exported for hledger.
	c.want("clerk", "GET /v1/books/trial-balance?format=hledger", "", 400, "must be csv or xlsx")
	c.want("clerk", "GET /v1/books/journal?format=hledger&limit=5", "", 400, "the whole list")
	c.api.limits.exportBytes = 200
	c.want("clerk", "GET /v1/books/journal?format=hledger", "", 400, "larger than the limit", "!commodity")
}

func TestJournalFileHasAllPages(t *testing.T) {
	t.Parallel()
	m := newMarketplace(t)
	var lines strings.Builder
	for i := range client.MaxJournalPage + 1 {
		fmt.Fprintln(&lines, withFields(onDay(sold, orderOf("@world dora:eur 1")), fmt.Sprintf(`"id":"old-%d"`, i)))
	}
	m.want("platform", "POST /v1/batches", lines.String(), 200, "!problem")
	knownAt := get[client.JournalPage](m, "/v1/books/journal?limit=1").KnownAt.Format(time.RFC3339Nano)
	text := m.want("clerk", "GET /v1/books/journal?format=hledger&to="+sold+"&known_at="+knownAt, "", 200)
	if payments, heads := strings.Count(text, "; id: old-"), strings.Count(text, "account assets "); payments != client.MaxJournalPage+1 || heads != 1 {
		t.Errorf("the journal has %d payments and %d heads; want %d and 1", payments, heads, client.MaxJournalPage+1)
	}
}

func TestReadsByEffectiveDate(t *testing.T) {
	t.Parallel()
	c := newCompany(t)
	before := url.QueryEscape(get[datedBalanceAnswer](c, "/v1/accounts/dora:eur/balance").KnownAt.Format(time.RFC3339Nano))
	c.want("platform", "PUT /v1/transfers/forgotten", onDay(paidIn, orderOf("@world dora:eur 7")), 200)

	balance := "GET /v1/accounts/dora:eur/balance?effective_date=" + paidIn
	c.want("dora", balance, "", 200, `"balance":"5007"`, `"currency":"EUR"`, "!balances")
	c.want("clerk", balance+"&known_at="+before, "", 200, `"balance":"5000"`)
	c.want("ann", balance, "", 404)
	c.want("dora", "GET /v1/accounts/@vat/balance", "", 404)
	c.want("clerk", "GET /v1/accounts/@vat/balance?effective_date="+sold, "", 200, `"balances":{"EUR":"190"}`)

	c.want("clerk", "GET /v1/books/journal?from="+sold+"&to="+paidIn, "", 400, "after its last day")

	entries := "/v1/accounts/dora:eur/entries?effective_to=" + sold
	var ids []string
	for _, e := range get[bank.Statement](c, entries).Entries {
		ids = append(ids, e.ID+"="+e.Balance)
	}
	if got := strings.Join(ids, " "); got != "sale=3817 forgotten=5007 paid-in=5000" {
		t.Errorf("the statement has %s; want sale=3817 forgotten=5007 paid-in=5000", got)
	}
	c.want("clerk", "GET "+entries+"&effective_from="+sold, "", 200, `"opening_balance":"5007"`, `"closing_balance":"3817"`)
	c.want("clerk", "GET "+entries+"&known_at="+before+"&format=csv", "", 200, ",paid-in,", ",38.10,", "!forgotten")
	c.want("clerk", "GET "+entries+"&from=2020-01-01T00:00:00Z", "", 400, "only one period")
	c.want("clerk", "GET /v1/accounts/@world/entries?currency=EUR", "", 200, `"id":"top-up"`, `"id":"paid-in"`, `"balance":"-25007"`)
	c.want("clerk", "GET /v1/accounts/@vat/entries?format=csv", "", 200, ",sale,dora:eur,1.90,EUR,1.90,")
	c.want("platform", "PUT /v1/transfers/dollars", `{"parts":[{"from":"@world","to":"@vat","amount":"1","currency":"USD"}]}`, 200)
	c.want("clerk", "GET /v1/accounts/@vat/entries", "", 400, "choose one of EUR, USD with the query parameter currency")
}

func TestEffectiveDateAndOverdrawRequireTheAccountsRight(t *testing.T) {
	t.Parallel()
	c := newCompany(t)
	end := time.Now().Add(time.Hour).Format(time.RFC3339)
	c.want("platform", "PUT /v1/holds/h", `{"from":"ann:eur","to":"dora:eur","amount":"50","expires_at":"`+end+`"}`, 200)
	dated, overdraw := `"effective_date":"`+sold+`"`, `"overdraw":true`
	for _, x := range []struct{ line, body, terms string }{
		{"PUT /v1/transfers/a", orderOf("dora:eur ann:eur 1"), dated},
		{"PUT /v1/holds/h/captures/b", `{"amount":"50"}`, dated},
		{"PUT /v1/transfers/b/refunds/c", `{"amount":"10"}`, dated},
		{"POST /v1/batches", withFields(orderOf("dora:eur ann:eur 1"), `"id":"d"`), dated},
		{"PUT /v1/transfers/e", orderOf("dora:eur @world 9000"), overdraw},
		{"PUT /v1/transfers/b/refunds/f", `{"amount":"10"}`, overdraw},
		{"POST /v1/batches", withFields(orderOf("dora:eur @world 1"), `"id":"g"`), overdraw},
	} {
		body := withFields(x.body, x.terms)
		c.want("clerk", x.line, body, 403, "requires the right accounts")
		c.want("dora", x.line, body, 403, "restricted")
		c.want("platform", x.line, body, 200, `"status":"committed"`, x.terms)
	}
	c.want("clerk", "GET /v1/accounts/dora:eur/entries?limit=1", "", 200, overdraw, `"balance":"-5163"`)
	c.want("platform", "PUT /v1/transfers/a", orderOf("dora:eur ann:eur 1"), 409, "id_conflict")
	c.want("platform", "PUT /v1/transfers/x", onDay(future, orderOf("ann:eur dora:eur 1")), 400, "in the future")
	c.want("platform", "POST /v1/batches", withFields(onDay("30.4.2026", orderOf("ann:eur dora:eur 1")), `"id":"x"`), 400, "line 1: invalid effective date")
	c.want("platform", "PUT /v1/holds/h/captures/x", `{"amount":"1","overdraw":true}`, 400, "unknown field")
}

func TestRefundRightAllowsOnlyRefundsAndReads(t *testing.T) {
	t.Parallel()
	c := newCompany(t)
	c.want("support", "GET /console/login", "", 200, `"refund"`)
	c.want("clerk", "PUT /v1/transfers/sale/refunds/r", `{"all":true}`, 403)
	c.want("support", "PUT /v1/transfers/sale/refunds/r", `{"all":true,"overdraw":true}`, 403)
	c.want("support", "PUT /v1/transfers/sale/refunds/r", `{"all":true}`, 200, `"from":"@vat"`)
	c.want("platform", "PUT /v1/transfers/payout", orderOf("dora:eur @world 100"), 200)
	c.want("support", "PUT /v1/transfers/payout/refunds/r2", `{"all":true}`, 403, "@world")
	c.want("support", "GET /v1/accounts/dora:eur", "", 200, `"balance":"4900"`)
	for pattern, need := range rights {
		if need != open && need != read && !strings.Contains(pattern, "/refunds/") && strings.Contains(pattern, " /v1/") {
			c.want("support", strings.NewReplacer("{", "", "}", "").Replace(pattern), "", 403, "requires the right")
		}
	}
}

func TestOrderedBatch(t *testing.T) {
	t.Parallel()
	m := newMarketplace(t)
	// Each transfer needs the one before it, except for the refused one.
	chain := func(prefix string) (lines []string) {
		for i, part := range []string{"@world dora:eur 90000", "dora:eur bob:eur 90001", "dora:eur ann:eur 90000", "ann:eur carl:eur 90000", "carl:eur @world 90000"} {
			lines = append(lines, withFields(orderOf(part), fmt.Sprintf(`"id":"%s%d"`, prefix, i)))
		}
		return lines
	}
	list := func(prefix string) string { return `"transfers":[` + strings.Join(chain(prefix), ",") + `]` }
	for _, x := range [][2]string{
		{"", `{"ordered":true,` + list("a") + `}`},
		{"?ordered=true", `{` + list("b") + `,"ordered":true}`},
		{"?ordered=true", strings.Join(chain("c"), "\n")},
	} {
		text := m.want("platform", "POST /v1/batches"+x[0], x[1], 200, `"available":"90000"`)
		if strings.Count(text, `"status":"committed"`) != 4 {
			t.Errorf("%s %s: got %s, want 4 committed transfers", x[0], x[1], text)
		}
	}
	m.want("platform", "POST /v1/batches?ordered=false", `{"ordered":true,`+list("d")+`}`, 400, "disagree")
	m.want("platform", "POST /v1/batches", `{`+list("d")+`,"ordered":null}`, 400, "must be true or false")
	m.want("platform", "POST /v1/batches", `{"ordered":true,"ordered":false,`+list("d")+`}`, 400, "more than once")
	m.want("platform", "GET /v1/transfers/d0", "", 404)
	if n := used(m.api.limits.ordered); n != 0 {
		t.Errorf("%d ordered batches still count", n)
	}
}

// searchRecorder remembers the last search.
type searchRecorder struct {
	Bank
	query client.SearchQuery
}

func (b *searchRecorder) Search(_ context.Context, q client.SearchQuery) (client.SearchPage, error) {
	b.query = q
	return client.SearchPage{}, nil
}

func TestSearchByEffectiveDate(t *testing.T) {
	b := &searchRecorder{Bank: newBank(t)}
	m := marketplace{t, newAPI(b)}
	m.want("", "GET /v1/transfers?effective_from="+paidIn+"&effective_to="+sold, "", 200)
	if b.query.EffectiveFrom != paidIn || b.query.EffectiveTo != sold {
		t.Errorf("the bank was asked for %+v", b.query)
	}
	m.want("", "GET /v1/holds?effective_from="+paidIn, "", 400, "query.effective_from")
}

// deadlineRecorder remembers how much time each write deadline left, in minutes.
type deadlineRecorder struct {
	*httptest.ResponseRecorder
	minutes []int
}

func (w *deadlineRecorder) SetWriteDeadline(at time.Time) error {
	w.minutes = append(w.minutes, int(time.Until(at).Round(time.Minute).Minutes()))
	return nil
}

// A report may take long to compute, but the caller gets only the usual time to read it.
func TestReportsHaveTimeAndAQuota(t *testing.T) {
	t.Parallel()
	m := newMarketplace(t)
	for _, path := range []string{"trial-balance", "trial-balance?format=csv", "journal"} {
		w := &deadlineRecorder{ResponseRecorder: httptest.NewRecorder()}
		m.api.ServeHTTP(w, request("GET", "/v1/books/"+path, "", "Authorization: Bearer clerk"))
		if got := slices.Compact(w.minutes); w.Code != 200 || !slices.Equal(got, []int{30, 2}) {
			t.Errorf("%s: status %d, deadlines in %v minutes; want 200 and [30 2]", path, w.Code, got)
		}
	}
	share, full := m.api.limits.reports.take(t.Context(), "clerk", m.api.limits.reports.quota.Size()/2)
	if full != nil {
		t.Fatal(full)
	}
	defer share.release()
	m.want("clerk", "GET /v1/books/balance-sheet", "", 429, "concurrent reports")
	m.want("platform", "GET /v1/books/balance-sheet", "", 200)
}
