package httpapi

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"strings"

	"raftbank/client"
	"raftbank/internal/client/tokens"
)

// signOutHeader tells the console that a proxy keeps its session, and which URL ends it.
const signOutHeader = "Raftbank-Sign-Out"

// SignOn lets a protected bank accept the ID tokens of a single sign-on provider too.
type SignOn struct {
	// Verify checks an ID token, as sso.Verifier does.
	Verify func(token string) (tokens.Holder, error)
	// DescribeGroups says which groups an ID token has, as sso.Verifier does.
	DescribeGroups func(token string) string
	// SignOutURL ends a browser's session at the proxy.
	SignOutURL string
}

// after returns a function that checks both bank tokens and ID tokens. The bank's check comes
// first, so bank tokens never wait for the provider. It also means that no user is admitted while
// the bank refuses this client server.
func (s *SignOn) after(verify func(string) (tokens.Holder, error)) func(string) (tokens.Holder, error) {
	return func(token string) (tokens.Holder, error) {
		holder, err := verify(token)
		if errors.Is(err, client.ErrUnauthorised) && isIDToken(token) {
			return s.Verify(token)
		}
		return holder, err
	}
}

// announce adds signOutHeader to the console's first response. It does so for a refused ID token
// too, because its user must be able to sign in again.
func (s *SignOn) announce(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/console/login" && isIDToken(tokenOf(r)) {
		w.Header().Set(signOutHeader, s.SignOutURL)
	}
}

// isIDToken reports whether a token claims an audience, as all ID tokens and no bank tokens do. It
// verifies nothing.
func isIDToken(token string) bool {
	_, rest, _ := strings.Cut(token, ".")
	encoded, _, _ := strings.Cut(rest, ".")
	payload, err := base64.RawURLEncoding.DecodeString(encoded)
	var claims struct{ Aud json.RawMessage }
	return err == nil && json.Unmarshal(payload, &claims) == nil && claims.Aud != nil
}

// signedOn reports whether a holder is a user of single sign-on.
func signedOn(h tokens.Holder) bool { return strings.HasPrefix(h.Name, "sso:") }

// admitUser makes the last checks of admit for a user of single sign-on.
func (a *API) admitUser(r *http.Request, user tokens.Holder, need right) (tokens.Holder, *Problem) {
	// Unlike our own cookie, the proxy's cookie is sent with links from other sites, which could
	// then start audits and exports in the user's name. So reads are checked like changes.
	change := &http.Request{Method: http.MethodPost, URL: r.URL, Header: r.Header, Host: r.Host}
	switch err := a.checkOrigin(change); {
	case err != nil:
		return tokens.Holder{}, forbiddenForAnyToken("a page from another origin may not send this request: %v", err)
	case len(user.Rights) == 0:
		return tokens.Holder{}, newProblem(codeForbidden, "%s is in no group that has rights in this bank. "+
			"Ask its operator for access, then sign in again. %s", user.Name, a.signOn.DescribeGroups(tokenOf(r)))
	case !need.heldBy(user):
		return tokens.Holder{}, newProblem(codeForbidden, "the groups of %s have the rights %s, but %s %s requires the right %s. %s",
			user.Name, strings.Join(user.Rights, ","), r.Method, r.URL.Path, need, a.signOn.DescribeGroups(tokenOf(r)))
	}
	return user, nil
}
