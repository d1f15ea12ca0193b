package httpapi

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"raftbank/internal/client/tokens"
	"raftbank/internal/text/textenc"
)

// maxLoginBytes limits the body of a login. A token has at most 2 KiB.
const maxLoginBytes = 4 << 10

// keepExpiredCookie is how long a cookie outlasts its token, so that the console can say why the
// session has ended.
const keepExpiredCookie = 30 * 24 * time.Hour

// tokenOf returns the token of a request, or "" if it has none. Programs send it in the
// Authorization header, which takes precedence, and the console as a cookie and its key.
func tokenOf(r *http.Request) string {
	if h := r.Header.Get("Authorization"); h != "" {
		if scheme, token, _ := strings.Cut(h, " "); strings.EqualFold(scheme, "Bearer") {
			return cleanToken(token)
		}
		return ""
	}
	c, err := r.Cookie(cookieNameAt(consolePath(r)))
	if err != nil {
		return ""
	}
	return joinToken(c.Value, r.Header.Get(cookieKeyHeader))
}

// consoleUser tells the console who is signed in.
type consoleUser struct {
	tokens.Holder
	// Via names this client server's own token. The bank records it as the actor's "via" for every
	// change that is made through this server.
	Via string `json:"via,omitempty"`
	// Bank is the id of the bank, under which the browser keeps its unfinished requests.
	Bank string `json:"bank,omitempty"`
	// Session is what the page sends in sessionHeader.
	Session string `json:"session,omitempty"`
	// Key is what the page sends in cookieKeyHeader. Only the response to a sign-in has it.
	Key string `json:"key,omitempty"`
}

// sessionHeader says for which user and bank a page of the console was loaded. All tabs of a browser
// share one cookie, so a request may have another user's token than its page shows.
const sessionHeader = "Raftbank-Console-Session"

// sessionOf returns a digest of the bank, and of all that the console shows about a user.
func (a *API) sessionOf(h tokens.Holder) string {
	digest := sha256.Sum256(fmt.Appendf(nil, "%s %q %q %q %q %q", a.bank.BankID(), h.Name, h.Owner, h.Rights, h.PaysFrom, h.UpTo))
	return hex.EncodeToString(digest[:16])
}

// checkSession refuses a request from a page that was loaded for another user or bank.
func (a *API) checkSession(r *http.Request, holder tokens.Holder) *Problem {
	if loaded := r.Header[sessionHeader]; loaded != nil && loaded[0] != a.sessionOf(holder) {
		return newProblem(codePrecondition, "this page was loaded for another user or bank; reload it")
	}
	return nil
}

// loginRoutes adds the routes with which a browser exchanges a token for a cookie and its key, and
// signs out.
func (a *API) loginRoutes() {
	a.HandleFunc("GET /console/login", func(w http.ResponseWriter, r *http.Request) {
		var holder tokens.Holder
		if a.verify != nil {
			var err error
			if holder, err = a.verifyFor(r, tokenOf(r)); err != nil { // it may have expired since admit checked it
				refusedToken(err).write(w)
				return
			}
		}
		user := consoleUser{Holder: holder, Bank: a.bank.BankID(), Session: a.sessionOf(holder)}
		if a.ownName != nil && holder.Owner == "" { // owners never see actors
			user.Via = a.ownName()
		}
		writeUser(w, user)
	})
	a.HandleFunc("POST /console/login", a.login)
	a.HandleFunc("POST /console/logout", func(w http.ResponseWriter, r *http.Request) {
		setCookie(w, consolePath(r), &http.Cookie{MaxAge: -1})
		writeUser(w, consoleUser{})
	})
}

func (a *API) login(w http.ResponseWriter, r *http.Request) {
	var asked struct {
		Token string `json:"token"`
	}
	if a.verify == nil {
		invalid("this is an open bank: it does not use tokens").write(w)
		return
	}
	if err := json.NewDecoder(textenc.NewReader(http.MaxBytesReader(w, r.Body, maxLoginBytes))).Decode(&asked); err != nil {
		invalid(`the request body must be {"token":"..."}: %v`, err).write(w)
		return
	}
	if a.signOn != nil && isIDToken(asked.Token) { // signing out at the proxy would leave our cookie
		invalid("this form takes only bank tokens; for single sign-on, open the console through its proxy").write(w)
		return
	}
	asked.Token = cleanToken(asked.Token)
	holder, err := a.verifyFor(r, asked.Token)
	a.logSignIn(r, holder, err)
	if err != nil {
		refusedToken(err).write(w)
		return
	}
	cookie, key := splitToken(asked.Token)
	expires := holder.Until
	if !expires.IsZero() {
		expires = expires.Add(keepExpiredCookie)
	}
	setCookie(w, consolePath(r), &http.Cookie{Value: cookie, Expires: expires})
	writeUser(w, consoleUser{Holder: holder, Key: key})
}

func writeUser(w http.ResponseWriter, user consoleUser) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(user) // the caller may have disconnected
}
