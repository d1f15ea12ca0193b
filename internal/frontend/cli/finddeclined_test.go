package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
)

// checkDeclines has a hold declined for a payer that already has a placed one.
func (b *searchBank) checkDeclines(payer, payee string) {
	hold := fmt.Sprintf(`{"from":%q,"to":%q,"amount":"7777","reference":"suite","expires_at":"2100-01-01T00:00:00Z"}`, payer, payee)
	b.do(payer, "PUT", "/v1/holds/suite", hold, http.StatusUnprocessableEntity)
	statement := "/v1/accounts/" + payer + "/entries"
	for _, c := range []struct{ token, target, has, lacks string }{
		{payer, "/v1/holds?declined=true&account=" + payer, `"reason":"insufficient_funds"`, "nights"},
		{payer, "/v1/holds?declined=true&format=csv", "77.77,,insufficient_funds", "nights"},
		{payer, "/v1/holds?format=csv", "nights", "reason"},
		{payer, "/v1/holds", "nights", "suite"},
		{payee, "/v1/holds?declined=true", `"holds":[]`, "suite"},
		{payer, statement, `"result":"held"`, "suite"},
		{payer, statement + "?posted=true", `"result":"posted"`, `"result":"held"`},
	} {
		r, w := httptest.NewRequest("GET", c.target, nil), httptest.NewRecorder()
		r.Header.Set("Authorization", "Bearer "+c.token)
		b.api.ServeHTTP(w, r)
		if got := w.Body.String(); !strings.Contains(got, c.has) || strings.Contains(got, c.lacks) {
			b.Errorf("%+v: %s", c, got)
		}
	}
	b.do(payer, "GET", "/v1/holds?declined=true&related=true", "", http.StatusBadRequest)
	for format, want := range map[string]string{"table": "declined: insufficient_funds", "csv": ",insufficient_funds", "json": `"7777"`} {
		b.run(0, want, "find", "--declined", "--account", payer, "-o", format)
	}
	b.run(0, "--cursor posted.", "history", payer, "--posted", "--limit", "1")
}
