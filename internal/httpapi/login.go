package httpapi

import (
	"encoding/json"
	"net/http"
	"strings"

	"raftbank/client"
)

const (
	// cookieName makes browsers hold the cookie to this host, and to TLS. On localhost they take plain HTTP for as good.
	cookieName = "__Host-raftbank"
	// maxLoginBytes bounds a login: a token has 2 KiB at most.
	maxLoginBytes = 4 << 10
)

// tokenOf returns the token that comes with a request; "": none does. Programs send it themselves, browsers in the cookie of login.
func tokenOf(r *http.Request) string {
	if h := r.Header.Get("Authorization"); h != "" {
		if scheme, token, _ := strings.Cut(h, " "); strings.EqualFold(scheme, "Bearer") {
			return strings.TrimSpace(token)
		}
		return ""
	}
	if c, err := r.Cookie(cookieName); err == nil {
		return c.Value
	}
	return ""
}

// loginRoutes let a browser trade a token for a cookie that no page can read.
func (a *API) loginRoutes() {
	a.HandleFunc("GET /console/login", func(w http.ResponseWriter, r *http.Request) {
		if a.verify == nil {
			writeHolder(w, client.Holder{})
			return
		}
		holder, err := a.verify(tokenOf(r))
		if err != nil { // it ended a moment ago
			refusedToken(err).write(w)
			return
		}
		writeHolder(w, holder)
	})
	a.HandleFunc("POST /console/login", a.login)
	a.HandleFunc("POST /console/logout", func(w http.ResponseWriter, _ *http.Request) {
		setCookie(w, &http.Cookie{MaxAge: -1})
		writeHolder(w, client.Holder{})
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
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxLoginBytes)).Decode(&asked); err != nil {
		invalid(`the request body must be {"token":"..."}: %v`, err).write(w)
		return
	}
	holder, err := a.verify(asked.Token)
	if err != nil {
		refusedToken(err).write(w)
		return
	}
	if holder.Owner != "" {
		newProblem(codeForbidden, "token %s is restricted to the accounts of %s; the console requires a token without an owner", holder.Name, holder.Owner).write(w)
		return
	}
	setCookie(w, &http.Cookie{Value: asked.Token, Expires: holder.Until})
	writeHolder(w, holder)
}

func setCookie(w http.ResponseWriter, c *http.Cookie) {
	c.Name, c.Path, c.Secure, c.HttpOnly, c.SameSite = cookieName, "/", true, true, http.SameSiteStrictMode
	http.SetCookie(w, c)
}

func writeHolder(w http.ResponseWriter, h client.Holder) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(h) // a reader who went away is no error of ours
}
