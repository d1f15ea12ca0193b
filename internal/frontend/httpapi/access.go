package httpapi

import (
	"context"
	"errors"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"path"
	"slices"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/client/tokens"
)

// tokenRecheckInterval bounds how long a request continues after this server has learned that its
// token is revoked.
const tokenRecheckInterval = 5 * time.Second

// right is the name of the right that a route requires of its caller's token.
type right string

const (
	open     right = "" // needs no token: the response reveals no data of the bank
	read     right = "read"
	refund   right = "refund"
	transfer right = "transfer"
	accounts right = "accounts"
	operate  right = "operate"

	// Each of these constants names two rights. A token needs either of the two.
	release right = "transfer or support"
	freeze  right = "accounts or support"
)

// alternatives returns the names of the rights that satisfy r. A token normally lists its implied
// rights too. The exception is "refund": "transfer" implies it, but does not add it to the token.
func (r right) alternatives() []string {
	if r == refund {
		return []string{string(refund), string(transfer)}
	}
	return strings.Split(string(r), " or ")
}

// String names the right in error messages.
func (r right) String() string { return strings.Join(r.alternatives(), " or ") }

// heldBy reports whether the holder of a token has the right r.
func (r right) heldBy(h tokens.Holder) bool {
	return slices.ContainsFunc(r.alternatives(), func(name string) bool { return slices.Contains(h.Rights, name) })
}

// forOwners are the routes that a token with an owner can use. Their handlers restrict it to the
// owner's accounts.
var forOwners = map[string]bool{
	"GET /console/login":                          true,
	"GET /console/order":                          true,
	"GET /console/shop":                           true,
	"GET /console/shop/{list}":                    true,
	"GET /console/statement/{account}":            true,
	"GET /console/transfers":                      true,
	"GET /console/holds":                          true,
	"GET /v1/currencies/{currency}":               true,
	"GET /v1/accounts":                            true,
	"GET /v1/accounts/{account}":                  true,
	"GET /v1/accounts/{account}/entries":          true,
	"GET /v1/accounts/{account}/balance":          true,
	"GET /v1/accounts/{account}/changes":          true,
	"GET /v1/accounts/{account}/holds":            true,
	"GET /v1/accounts/{account}/incoming-holds":   true,
	"PUT /v1/holds/{id}/expiry":                   true,
	"DELETE /v1/holds/{id}":                       true,
	"PUT /v1/holds/{id}/adjustments/{adjustment}": true,
	"GET /v1/transfers":                           true,
	"GET /v1/holds":                               true,
	"GET /v1/totals":                              true,
	"GET /v1/transfers/{id}":                      true,
	"PUT /v1/transfers/{id}":                      true,
	"DELETE /v1/transfers/{id}":                   true,
	"PUT /v1/transfers/{id}/refunds/{refund}":     true,
	"PUT /v1/holds/{id}":                          true,
	"GET /v1/holds/{id}":                          true,
	"PUT /v1/holds/{id}/release":                  true,
	"PUT /v1/holds/{id}/captures/{capture}":       true,
	"POST /v1/batches":                            true,
	"GET /v1/events":                              true,
	"GET /v1/events/page":                         true,
}

// forLimitedPayers are the routes on which Holder.PaysFrom replaces the "transfer" right. Package
// bank checks each order against it.
var forLimitedPayers = map[string]bool{"PUT /v1/transfers/{id}": true, "POST /v1/batches": true}

// forOutages are the routes that an operator needs while no leader can confirm that a token is not
// revoked. They show no account.
var forOutages = map[string]bool{
	"GET /v1/status": true, "GET /v1/clusters": true, "GET /metrics": true, "GET /performance": true,
	"GET /console/login": true, "POST /console/login": true,
}

// rights has the required right of every route. HandleFunc panics for a route that is not listed.
var rights = map[string]right{
	"/":                                           open, // the fallback for unknown paths
	"GET /{$}":                                    open,
	"GET /console":                                open, // redirects to the console
	"GET /console/":                               open, // static files, which fetch their data from other routes
	"GET /console/login":                          read, // returns the signed-in user
	"POST /console/login":                         open,
	"POST /console/logout":                        open,
	"GET /console/live":                           read,
	"GET /console/activity":                       read,
	"GET /console/order":                          read,
	"GET /console/shop":                           read,
	"GET /console/shop/{list}":                    read,
	"GET /console/statement/{account}":            read,
	"GET /console/transfers":                      read,
	"GET /console/holds":                          read,
	"GET /console/group":                          read,
	"GET /console/zones":                          read,
	"GET /console/ranking":                        read,
	"GET /console/owed":                           read,
	"GET /console/in-doubt":                       read,
	"GET /console/seen/{id}":                      read,
	"GET /demo":                                   read,
	"GET /demo/consensus":                         read,
	"GET /demo/recording":                         read,
	"POST /demo/marketplace":                      operate,
	"POST /demo/faults":                           operate,
	"GET /livez":                                  open,
	"GET /readyz":                                 open,
	"GET /metrics":                                read,
	"GET /performance":                            read,
	"GET /docs":                                   open,
	"GET /v1/openapi.json":                        open,
	"GET /v1/accounts":                            read,
	"PUT /v1/accounts/{account}":                  accounts,
	"PATCH /v1/accounts/{account}":                freeze,
	"GET /v1/accounts/{account}":                  read,
	"GET /v1/accounts/{account}/entries":          read,
	"GET /v1/accounts/{account}/balance":          read,
	"GET /v1/accounts/{account}/holds":            read,
	"GET /v1/accounts/{account}/incoming-holds":   read,
	"GET /v1/accounts/{account}/changes":          read,
	"DELETE /v1/accounts/{account}/metadata":      accounts,
	"DELETE /v1/accounts/{account}/text":          accounts,
	"POST /v1/erasures":                           accounts,
	"PUT /v1/holds/{id}/expiry":                   transfer,
	"DELETE /v1/holds/{id}":                       transfer,
	"PUT /v1/holds/{id}/adjustments/{adjustment}": transfer,
	"PUT /v1/holds/{id}":                          transfer,
	"GET /v1/holds/{id}":                          read,
	"PUT /v1/holds/{id}/release":                  release,
	"DELETE /v1/holds/{id}/text":                  accounts,
	"PUT /v1/holds/{id}/captures/{capture}":       transfer,
	"GET /v1/transfers/{id}":                      read,
	"PUT /v1/transfers/{id}":                      transfer,
	"DELETE /v1/transfers/{id}":                   transfer,
	"PUT /v1/transfers/{id}/refunds/{refund}":     refund,
	"DELETE /v1/transfers/{id}/text":              accounts,
	"GET /v1/transfers":                           read,
	"GET /v1/holds":                               read,
	"GET /v1/totals":                              read,
	"POST /v1/batches":                            transfer,
	"GET /v1/events":                              read,
	"GET /v1/events/page":                         read,
	"GET /v1/currencies/{currency}":               read,
	"GET /v1/books":                               read,
	"POST /v1/books/accounts":                     accounts,
	"PATCH /v1/books/accounts/{name}":             accounts,
	"PUT /v1/books/groups/{pattern}":              accounts,
	"DELETE /v1/books/groups/{pattern}":           accounts,
	"PUT /v1/books/time-zone":                     accounts,
	"POST /v1/books/close":                        accounts,
	"POST /v1/books/reopen":                       operate,
	"GET /v1/books/trial-balance":                 read,
	"GET /v1/books/income-statement":              read,
	"GET /v1/books/balance-sheet":                 read,
	"GET /v1/books/group":                         read,
	"GET /v1/books/journal":                       read,
	"GET /v1/clusters":                            read,
	"GET /v1/status":                              read,
	"GET /v1/audit":                               operate,
	"GET /v1/audit/balances":                      operate,
	"POST /v1/audits":                             operate,
	"GET /v1/audits/{audit}/accounts":             operate,
	"GET /v1/audits/{audit}/balances":             operate,
}

// admit authenticates a request and checks that its caller has the required right, need. It returns
// the token's holder, or the Problem with which to refuse the request. The holder is zero on an
// open route and in an open bank.
func (a *API) admit(r *http.Request, need right) (tokens.Holder, *Problem) {
	noHolder := tokens.Holder{}
	// Prevent cross-site request forgery. A page of another site must neither pay with the user's
	// cookie nor sign the user in with that site's token.
	if err := a.checkOrigin(r); err != nil {
		return noHolder, forbiddenForAnyToken("a page from another origin may not send this request: %v", err)
	}
	switch {
	case need == open:
		return noHolder, nil
	case a.verify == nil:
		return noHolder, a.admitLocal(r)
	}
	token := tokenOf(r)
	if token == "" && r.Header[consolePathHeader] != nil {
		return noHolder, newProblem(codeUnauthorized, "you are not signed in, or your session has ended")
	}
	if token == "" {
		return noHolder, newProblem(codeUnauthorized, "this bank requires a token: send the header Authorization: Bearer TOKEN. "+
			"Create one on a machine that has bank.key: raftbank token create NAME --rights %s", need.alternatives()[0])
	}
	holder, err := a.verifyFor(r, token)
	switch {
	case err != nil:
		return noHolder, refusedToken(err)
	case signedOn(holder):
		return a.admitUser(r, holder, need)
	case holder.PaysFrom != "" && forLimitedPayers[r.Pattern]:
	case !need.heldBy(holder):
		return noHolder, newProblem(codeForbidden, "token %s has the rights %s, but %s %s requires the right %s%s",
			holder.Name, strings.Join(holder.Rights, ","), r.Method, r.URL.Path, need, adviceFor(holder, need))
	}
	return holder, nil
}

// adviceFor returns a sentence on how to get a missing right, or "" if a token with that right could
// not keep the holder's limits.
func adviceFor(holder tokens.Holder, need right) string {
	const create = ". Create another token on a machine that has bank.key: raftbank token create NAME --rights "
	switch {
	case holder.PaysFrom != "":
		return ""
	case holder.Owner == "":
		return create + need.alternatives()[0]
	case slices.Contains(need.alternatives(), string(transfer)):
		return create + "transfer --owner " + holder.Owner
	}
	return ""
}

// verifyFor checks the token of a request. The routes in forOutages accept a token even if the bank
// cannot confirm that it has not been revoked.
func (a *API) verifyFor(r *http.Request, token string) (tokens.Holder, error) {
	holder, err := a.verify(token)
	if unconfirmed, ok := errors.AsType[*tokens.UnconfirmedTokenError](err); ok && forOutages[r.Pattern] {
		return unconfirmed.Holder, nil
	}
	return holder, err
}

// admitLocal authorizes a request to an open bank, which has no tokens. Everything is allowed, but
// only if the server listens on a loopback address, the Host header is local, and the caller's Unix
// user is admitted.
func (a *API) admitLocal(r *http.Request) *Problem {
	if !a.local {
		return forbiddenForAnyToken("an open bank has no authentication, so it is served only on a loopback address: " +
			"restart this server with --listen 127.0.0.1, or create a protected bank with raftbank init")
	}
	// Prevent DNS rebinding: a hostile site can resolve its own name to 127.0.0.1, so that a
	// browser on this machine sends its requests here.
	if !localName(r.Host) {
		return forbiddenForAnyToken("the host %q is not allowed: an open bank accepts only localhost or a loopback address in the Host header", r.Host)
	}
	return admitUnixUser(r)
}

// refusedToken converts an error from verifying a token to a Problem.
func refusedToken(err error) *Problem {
	if errors.Is(err, client.ErrUnauthorised) {
		return newProblem(codeUnauthorized, "%v", err)
	}
	return problemOf(err)
}

// localName reports whether a Host header is localhost or a loopback address.
func localName(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	if strings.EqualFold(host, "localhost") {
		return true
	}
	addr, err := netip.ParseAddr(strings.Trim(host, "[]"))
	return err == nil && addr.Unmap().IsLoopback()
}

// HandleFunc registers a route behind the checks of its right and of the request quotas. It panics
// if the pattern is not in rights.
func (a *API) HandleFunc(pattern string, serve func(http.ResponseWriter, *http.Request)) {
	need, ok := rights[pattern]
	if !ok {
		panic("httpapi: no right is named for " + pattern)
	}
	isLogged := a.requests != nil && need != open
	a.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		holder, p := a.admit(r, need)
		if p == nil && need != open {
			p = a.checkSession(r, holder)
		}
		if isLogged {
			a.logRefusedToken(r, p)
			var logged *loggedRequest
			if logged, r = a.beginLog(w, r, holder); logged != nil {
				w = logged
				defer logged.end()
			}
		}
		if p == nil && holder.Owner != "" && !forOwners[pattern] {
			p = newProblem(codeForbidden, "token %s is restricted to the accounts of %s and cannot use %s %s", holder.Name, holder.Owner, r.Method, r.URL.Path)
		}
		requests := a.limits.requests
		if p != nil || need == open { // an unauthenticated client that stalls must not delay the others
			requests = a.limits.anonymous
			_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(anonymousTimeout))
		}
		request, full := requests.take(r.Context(), holder.Name, 1)
		defer request.release()
		if full != nil {
			p = full
		}
		if p != nil {
			p.reject(w, r)
			return
		}
		if need != open {
			noteAdmitted(r.Context())
			r = a.withCaller(r, holder)
		}
		if !holder.Until.IsZero() { // an event stream must end when its token expires
			ctx, cancel := context.WithDeadline(r.Context(), holder.Until)
			defer cancel()
			defer a.watchRevocation(ctx, cancel, tokenOf(r)).Stop()
			r = r.WithContext(ctx)
		}
		if need == read {
			reading, full := a.limits.reads.take(r.Context(), holder.Name, 1)
			if full != nil {
				full.reject(w, r)
				return
			}
			defer reading.release()
		}
		if bytes := listBytes(r); bytes > 0 {
			list, full := a.limits.lists.take(r.Context(), holder.Name, bytes)
			if full != nil {
				full.write(w)
				return
			}
			defer list.release()
		}
		if a.checkIfMatch(w, r) {
			serve(w, r)
		}
	})
}

// watchRevocation verifies the token of a long request periodically, and cancels the request once
// the token is rejected.
func (a *API) watchRevocation(ctx context.Context, cancel func(), token string) *time.Timer {
	return time.AfterFunc(tokenRecheckInterval, func() {
		if _, err := a.verify(token); errors.Is(err, client.ErrUnauthorised) {
			cancel()
		} else if ctx.Err() == nil {
			a.watchRevocation(ctx, cancel, token)
		}
	})
}

// Header values that every response has.
var noStore, noSniff = []string{"no-store"}, []string{"nosniff"}

// dispatch passes a request to its route.
func (a *API) dispatch(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		a.drain.changes.Add(1)
		defer a.drain.changes.Add(-1)
	}
	h := w.Header()
	h["Cache-Control"], h["X-Content-Type-Options"] = noStore, noSniff
	if a.signOn != nil {
		a.signOn.announce(w, r)
	}
	if r.ContentLength != 0 { // net/http waits for a body even if the handler does not read it
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(anonymousTimeout))
	}
	// The library compares media types literally, but case and spaces before parameters do not
	// count (RFC 9110, 8.3.1). No route uses a parameter.
	if kind := r.Header["Content-Type"]; len(kind) == 1 && kind[0] != "application/json" {
		name, _, _ := strings.Cut(kind[0], ";")
		kind[0] = strings.ToLower(strings.TrimSpace(name))
	}
	if p := checkHeaderSize(r, a.signOn != nil); p != nil {
		p.write(w)
	} else if clean := path.Clean(r.URL.Path); clean != r.URL.Path && clean+"/" != r.URL.Path {
		newProblem(codeNoRoute, "the path %s is not in canonical form; use %s", r.URL.Path, clean).write(w) // the mux would redirect a payment to another path
	} else {
		a.mux.ServeHTTP(w, r)
	}
}

// serveUnmatched responds with 404 to an unknown path, and with 405 to a method that the path does
// not support.
func (a *API) serveUnmatched(w http.ResponseWriter, r *http.Request) {
	var allow []string
	for _, method := range []string{"GET", "PUT", "PATCH", "POST", "DELETE"} {
		other := &http.Request{Method: method, URL: r.URL, Host: r.Host}
		if _, pattern := a.mux.Handler(other); strings.HasPrefix(pattern, method) {
			allow = append(allow, method)
		}
	}
	if allow == nil {
		newProblem(codeNoRoute, "unknown path %s; see /docs for all paths", r.URL.Path).write(w)
		return
	}
	p := newProblem(codeMethod, "%s is not allowed on %s; use %s", r.Method, r.URL.Path, strings.Join(allow, " or "))
	p.allow = strings.Join(allow, ", ")
	p.write(w)
}

// write sends the problem as the response.
func (p *Problem) write(w http.ResponseWriter) {
	maps.Copy(w.Header(), p.GetHeaders())
	w.Header().Set("Content-Type", problemContentType)
	w.WriteHeader(p.Status)
	_ = newEncoder(w).Encode(p) // the caller may have disconnected
}
