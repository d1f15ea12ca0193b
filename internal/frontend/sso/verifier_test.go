package sso

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc/oidctest"
	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/network/keys"
)

const issuer = "https://login.example"

type claims = map[string]any

// fixture is a Verifier with a provider in memory.
type fixture struct {
	*Verifier
	provider oidctest.Server
	fault    http.HandlerFunc // replaces the provider unless it is nil
	fetches  atomic.Int32
	log      strings.Builder
}

func newFixture() *fixture {
	f := &fixture{}
	f.provider.SetIssuer(issuer)
	f.publish(1)
	f.Verifier = New(Options{Issuer: issuer, Audience: "bank", NameClaim: "email", GroupsClaim: "roles", Log: &f.log, Transport: f,
		Groups: map[string]keys.Rights{"helpdesk": keys.Refund, "ops": keys.Operate}})
	return f
}

func (f *fixture) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasSuffix(r.URL.Path, "openid-configuration") {
		f.fetches.Add(1)
	}
	w := httptest.NewRecorder()
	if f.fault != nil {
		f.fault(w, r)
	} else {
		f.provider.ServeHTTP(w, r)
	}
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	return w.Result(), nil
}

func keyOf(number int) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed(fmt.Appendf(nil, "%32d", number))
}

// publish makes a key the provider's only one.
func (f *fixture) publish(key int) {
	f.provider.PublicKeys = []oidctest.PublicKey{{PublicKey: keyOf(key).Public(), Algorithm: "EdDSA"}}
}

func payload(changes claims) string {
	all := claims{"iss": issuer, "aud": "bank", "exp": time.Now().Add(time.Hour).Unix(), "email": "ana@example.com", "roles": []string{"helpdesk"}}
	maps.Copy(all, changes)
	text, _ := json.Marshal(all)
	return string(text)
}

func signed(key int, changes claims) string {
	return oidctest.SignIDToken(keyOf(key), fmt.Sprint(key), "EdDSA", payload(changes))
}

func TestUsers(t *testing.T) {
	longest := strings.Repeat("é", 58)
	for _, x := range []struct {
		claims claims
		want   string
	}{
		{nil, "sso:ana@example.com [read refund]"},
		{claims{"roles": []any{"ops", 7, strings.Repeat("x", 9000), "helpdesk"}}, "sso:ana@example.com [read refund operate]"},
		{claims{"roles": "ops"}, "sso:ana@example.com [read operate]"},
		{claims{"roles": []string{"Helpdesk", "accounts"}}, "sso:ana@example.com []"},
		{claims{"roles": nil, "groups": "ops", "rights": []string{"read"}}, "sso:ana@example.com []"},
		{claims{"email": longest}, "sso:" + longest + " [read refund]"},
	} {
		user, err := newFixture().Verify(signed(1, x.claims))
		require.NoError(t, err, x.want)
		require.Equal(t, x.want, fmt.Sprint(user.Name, " ", user.Rights))
		require.Equal(t, time.Hour, time.Until(user.Until).Round(time.Hour), x.want)
	}
}

func TestRefusals(t *testing.T) {
	encode := func(text string) string { return base64.RawURLEncoding.EncodeToString([]byte(text)) }
	for _, x := range []struct{ token, says string }{
		{signed(1, claims{"aud": "wiki"}), "expected audience"},
		{signed(1, claims{"iss": "https://other.example"}), "different provider"},
		{signed(1, claims{"exp": time.Now().Unix() - 1}), "expired"},
		{signed(1, claims{"nbf": time.Now().Unix() + 3000}), "not before"},
		{signed(2, nil), "matches no key"},
		{encode(`{"alg":"none"}`) + "." + encode(payload(nil)) + ".", `"none"`},
		{encode(`{"alg":"EdDSA"}`) + "." + encode(payload(nil)) + ".", "matches no key"},
		{oidctest.SignIDToken([]byte(keyOf(1)[32:]), "1", "HS256", payload(nil)), `"HS256"`},
		{signed(1, claims{"email": nil}), "is missing"},
		{signed(1, claims{"email": 7}), "not a string"},
		{signed(1, claims{"email": strings.Repeat("a", 117)}), "has 117 bytes"},
		{signed(1, claims{"email": "a\nb"}), "unprintable"},
		{signed(1, claims{"email": "a\u202eb"}), "unprintable"},
		{signed(1, claims{"email": json.RawMessage(`"a\ud800"`)}), "invalid UTF-8"},
		{signed(1, claims{"email_verified": false}), "unverified"},
		{signed(1, claims{"email_verified": "false"}), "unverified"},
	} {
		_, err := newFixture().Verify(x.token)
		if !errors.Is(err, client.ErrUnauthorised) || !strings.Contains(err.Error(), x.says) {
			t.Errorf("got %v, want a refusal with %q", err, x.says)
		}
	}
}

func TestParseGroups(t *testing.T) {
	groups, err := ParseGroups([]string{"cn=a,dc=b=refund,support; Head office=read", "Head office=operate"})
	if err != nil || fmt.Sprint(groups) != "map[Head office:read,operate cn=a,dc=b:read,refund,support]" {
		t.Error(groups, err)
	}
}

func TestTokensOfOtherClients(t *testing.T) {
	both := []string{"bank", "wiki"}
	for _, x := range []struct {
		claims               claims
		byDefault, ifTrusted string // what the refusal says; "": the token is accepted
	}{
		{claims{"azp": "bank"}, "", ""},
		{claims{"azp": "bank", "aud": both}, "", ""},
		{claims{"aud": []string{"bank", "bank"}}, "", ""},
		{claims{"azp": "wiki"}, `client "wiki" (claim azp)`, ""},
		{claims{"azp": "wiki", "aud": []string{"bank", "account"}}, "--sso-trusted-client", ""},
		{claims{"client_id": "wiki"}, "claim client_id", ""},
		{claims{"cid": "wiki"}, "claim cid", ""},
		{claims{"appid": "wiki"}, "claim appid", ""},
		{claims{"azp": "bank", "client_id": "wiki"}, "claim client_id", ""},
		{claims{"aud": both}, `audience "wiki"`, ""},
		{claims{"aud": both, "azp": nil}, "--sso-trusted-client", ""},
		{claims{"aud": []string{"bank", "wiki", "shop"}}, `audience "wiki"`, `audience "shop"`},
		{claims{"azp": "shop"}, `client "shop"`, `client "shop"`},
		{claims{"azp": both}, "not a string", "not a string"},
		{claims{"azp": "wiki", "aud": "wiki"}, "expected audience", "expected audience"},
	} {
		f := newFixture()
		for _, says := range []string{x.byDefault, x.ifTrusted} {
			_, err := f.Verify(signed(1, x.claims))
			if says == "" {
				require.NoError(t, err, "%v", x.claims)
			} else {
				require.ErrorIs(t, err, client.ErrUnauthorised, "%v", x.claims)
				require.ErrorContains(t, err, says, "%v", x.claims)
			}
			f.options.TrustedClients = []string{"wiki"}
		}
	}
}

func TestDescribeGroups(t *testing.T) {
	for says, changes := range map[string]claims{
		`claim "roles" has "/helpdesk", "a\nb";`: {"roles": []string{"/helpdesk", "a\nb"}},
		`"x" and 180 more`:                       {"roles": strings.Split(strings.Repeat("x", 200), "")},
		"is absent":                              {"roles": nil},
		"has no group names":                     {"roles": []int{7}},
		"more than 200 groups":                   {"roles": nil, "_claim_names": claims{"roles": "a"}, "_claim_sources": claims{"a": claims{}}},
	} {
		if got := newFixture().DescribeGroups(signed(1, changes)); !strings.Contains(got, says) {
			t.Errorf("got %q, want %q", got, says)
		}
	}
}

// TestAddressAsGroup checks that an email address can serve as a group. That is the setup for
// Google, whose tokens have no groups.
func TestAddressAsGroup(t *testing.T) {
	f := newFixture()
	f.options.NameClaim = "sub"
	f.options.GroupsClaim = "email"
	f.options.Groups["ana@example.com"] = keys.Refund
	for verified, want := range map[bool]string{true: "[read refund]", false: "[]"} {
		user, err := f.Verify(signed(1, claims{"sub": "7", "email_verified": verified}))
		if err != nil || fmt.Sprint(user.Rights) != want {
			t.Errorf("verified: %t: got %v, %v; want %s", verified, user.Rights, err, want)
		}
	}
}

func TestPrivateGoogleAccountHasNoRights(t *testing.T) {
	const google = "https://accounts.google.com"
	f := newFixture()
	f.provider.SetIssuer(google)
	f.Verifier = New(Options{Issuer: google, Audience: "bank", NameClaim: "email", GroupsClaim: "email", Log: &f.log, Transport: f,
		Groups: map[string]keys.Rights{"ana@example.com": keys.Refund, "ana@gmail.com": keys.Refund}})
	for _, x := range []struct {
		claims claims
		want   string
	}{
		{claims{}, "[]"},
		{claims{"hd": ""}, "[]"},
		{claims{"hd": "example.com"}, "[read refund]"},
		{claims{"email": "ana@gmail.com"}, "[read refund]"},
	} {
		maps.Copy(x.claims, claims{"iss": google, "email_verified": true})
		if user, err := f.Verify(signed(1, x.claims)); err != nil || fmt.Sprint(user.Rights) != x.want {
			t.Errorf("%v: got %v, %v; want %s", x.claims, user.Rights, err, x.want)
		}
	}
}
