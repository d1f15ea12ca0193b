package sso

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"raftbank/internal/network/keys"
)

// Options say which tokens a Verifier accepts, and what their users may do.
type Options struct {
	Issuer      string // the provider's URL, exactly as in the claim iss
	Audience    string // the proxy's client id
	NameClaim   string
	GroupsClaim string
	Groups      map[string]keys.Rights
	Log         io.Writer         // gets a line when fetching keys begins to fail, and when it recovers
	Transport   http.RoundTripper // nil: the network

	// TrustedClients are further applications whose tokens are accepted, if they have Audience too.
	TrustedClients []string
}

// Validate reports a missing or unsafe setting.
func (o *Options) Validate() error {
	issuer, err := url.Parse(o.Issuer)
	switch {
	case err != nil || !secure(issuer):
		return fmt.Errorf("invalid issuer %q: must be an https:// URL, or an http:// URL on loopback", o.Issuer)
	case o.Audience == "":
		return errors.New("the audience is missing")
	case slices.Contains(o.TrustedClients, ""):
		return errors.New("the id of a trusted client is empty")
	case len(o.Groups) == 0:
		return errors.New("no group has rights")
	case o.NameClaim == "" || o.GroupsClaim == "":
		return errors.New("the name of a claim is empty")
	}
	return nil
}

// secure reports whether keys from a URL are safe from changes on the network.
func secure(u *url.URL) bool {
	host := u.Hostname()
	if u.Scheme == "http" {
		return host == "localhost" || net.ParseIP(host).IsLoopback()
	}
	return u.Scheme == "https" && host != ""
}

// ParseGroups reads rules such as "helpdesk=refund,support". One text may have several, separated by
// semicolons. A group's name may contain commas and equals signs, as LDAP names do.
func ParseGroups(texts []string) (map[string]keys.Rights, error) {
	groups := map[string]keys.Rights{}
	for _, text := range texts {
		for rule := range strings.SplitSeq(text, ";") {
			rule = strings.TrimSpace(rule)
			equals := strings.LastIndexByte(rule, '=')
			if equals < 1 {
				return nil, fmt.Errorf("invalid rule %q: must be GROUP=RIGHTS, such as helpdesk=refund,support", rule)
			}
			group := strings.TrimSpace(rule[:equals])
			rights, err := keys.ParseRights(strings.Split(rule[equals+1:], ",")...)
			if err != nil {
				return nil, fmt.Errorf("group %q: %w", group, err)
			}
			groups[group] |= rights
		}
	}
	return groups, nil
}
