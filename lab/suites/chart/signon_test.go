//go:build chart

package chart

import (
	"strings"
	"testing"
)

func TestSingleSignOnBecomesFlags(t *testing.T) {
	args := func(values string) string {
		return render(t, values)["Deployment/bank-http"].pod().text("containers.http.args")
	}
	for _, off := range []string{"", "http: {sso: null}"} {
		if got := args(off); strings.Contains(got, "sso") {
			t.Errorf("%q gives the arguments %s", off, got)
		}
	}
	got := args(`http: {sso: {issuer: "https://login.example", audience: bank, trustedClients: [app, cli], groups: {"a: b": [refund, support], c: [read]}}}`)
	want := "--sso-issuer=https://login.example --sso-audience=bank --sso-group=a: b=refund,support --sso-group=c=read " +
		"--sso-trusted-client=app --sso-trusted-client=cli --sso-name-claim=sub --sso-groups-claim=groups --sso-sign-out-url=/oauth2/sign_out"
	if !strings.Contains(got, want) {
		t.Errorf("the arguments are %s, want %s", got, want)
	}
}
