package accountcmd_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
)

// answerCheck is a GET request with a text that its response must have, and one that it must lack.
type answerCheck struct{ token, target, has, lacks string }

func (b *searchBank) expectAnswers(checks []answerCheck) {
	b.Helper()
	for _, c := range checks {
		r, w := httptest.NewRequest("GET", c.target, nil), httptest.NewRecorder()
		r.Header.Set("Authorization", "Bearer "+c.token)
		b.api.ServeHTTP(w, r)
		if got := w.Body.String(); !strings.Contains(got, c.has) || strings.Contains(got, c.lacks) {
			b.Errorf("%+v: %s", c, got)
		}
	}
}

// checkDeclinedTransfers expects that the payer's transfer "big" was declined. rival has the payee's
// series, and too little money.
func (b *searchBank) checkDeclinedTransfers(payer, payee, rival string) {
	const list = "/v1/transfers?declined=true"
	for id, parts := range map[string]string{
		"shared": fmt.Sprintf(`{"from":%q,"to":"@fees","amount":"1"},{"from":%q,"to":"@fees","amount":"8888"}`, payer, rival),
		"order":  fmt.Sprintf(`{"from":%q,"to":%q,"amount":"6666"},{"from":%[2]q,"to":"@fees","amount":"1"}`, payer, payee),
	} {
		b.do("operator", "PUT", "/v1/transfers/"+id, fmt.Sprintf(`{"reference":%q,"parts":[%s]}`, id, parts), http.StatusUnprocessableEntity)
	}
	b.expectAnswers([]answerCheck{
		{payer, list + "&q=big", `"status":"aborted","reason":"insufficient_funds"`, "committed_at"},
		{payer, list + "&q=big", `"reason_account":"` + payer, "actor"},
		{payer, list + "&account=" + payer, `"refused_at"`, "suite"},
		{payer, list + "&q=shared", `"reason":"declined"`, rival},
		{rival, list, `"reason_account":"` + rival, payer},
		{"operator", list + "&q=shared&account=" + payer, `"reason_account":"` + rival, `"declined"`},
		{"operator", list + "&account=" + payee, `"transfers":[]`, "order"},
		{payee, list, `"transfers":[]`, "order"},
		{payer, list + "&format=csv", ",insufficient_funds," + payer, "suite"},
		{payer, "/v1/transfers?format=csv", "top-up", "reason"},
		{payer, "/v1/holds?declined=true", "suite", "9999"},
	})
	b.do(payer, "GET", list+"&related=true", "", http.StatusBadRequest)
	for format, want := range map[string]string{
		"table": "aborted: insufficient_funds (" + rival + ")", "csv": ",insufficient_funds," + rival, "json": `"reason_account"`,
	} {
		b.run(0, want, "find", "--declined", "--transfers", "--account", payer, "-o", format)
	}
	b.run(0, "--transfers", "find", "--declined", "--transfers", "--limit", "1")
	b.run(0, "a declined transfer matches", "find", "shared", "-o", "table")
	b.run(2, "separate lists", "find", "--declined", "--transfers", "--holds")
}

// checkDeclines has a hold declined for a payer that already has a placed one.
func (b *searchBank) checkDeclines(payer, payee string) {
	hold := fmt.Sprintf(`{"from":%q,"to":%q,"amount":"7777","reference":"suite","expires_at":"2100-01-01T00:00:00Z"}`, payer, payee)
	b.do(payer, "PUT", "/v1/holds/suite", hold, http.StatusUnprocessableEntity)
	statement := "/v1/accounts/" + payer + "/entries"
	b.expectAnswers([]answerCheck{
		{payer, "/v1/holds?declined=true&account=" + payer, `"reason":"insufficient_funds"`, "nights"},
		{payer, "/v1/holds?declined=true&format=csv", "77.77,,insufficient_funds", "nights"},
		{payer, "/v1/holds?format=csv", "nights", "reason"},
		{payer, "/v1/holds", "nights", "suite"},
		{payee, "/v1/holds?declined=true", `"holds":[]`, "suite"},
		{payer, statement, `"result":"held"`, "suite"},
		{payer, statement + "?posted=true", `"result":"posted"`, `"result":"held"`},
	})
	b.do(payer, "GET", "/v1/holds?declined=true&related=true", "", http.StatusBadRequest)
	for format, want := range map[string]string{"table": "declined: insufficient_funds", "csv": ",insufficient_funds", "json": `"7777"`} {
		b.run(0, want, "find", "--declined", "--account", payer, "-o", format)
	}
	b.run(0, "--cursor posted.", "history", payer, "--posted", "--limit", "1")
}
