package runcmd

import (
	"cmp"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestSignOnFlagsAreChecked(t *testing.T) {
	const valid = "--sso-issuer=https://login.example --sso-audience=bank --sso-group=staff=read "
	for flags, says := range map[string]string{
		valid:                    "needs a protected bank",
		"--sso-group=staff=read": "invalid issuer",
		"--sso-issuer=http://[::1] --sso-audience=a": "no group",
		valid + "--sso-issuer=http://login.example":  "invalid issuer",
		valid + "--sso-audience=":                    "audience is missing",
		valid + "--sso-group=staff":                  "GROUP=RIGHTS",
		valid + "--sso-group=staff=all":              "unknown right",
		valid + "--sso-name-claim=":                  "claim is empty",
		valid + "--sso-sign-out-url=javascript:x":    "invalid --sso-sign-out-url",
	} {
		var args signOnArgs
		set := pflag.NewFlagSet("", pflag.ContinueOnError)
		args.addFlags(set)
		err := cmp.Or(set.Parse(strings.Fields(flags)), args.parse(), args.checkBank(false))
		if err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: got %v, want %q", flags, err, says)
		}
	}
}
