package sso

import (
	"cmp"
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"

	"raftbank/internal/network/resolver"
)

const maxResponseBytes = 1 << 20

// provider reads what an OpenID Connect provider publishes.
type provider struct {
	issuer string
	client *http.Client
}

func newProvider(o Options) provider {
	transport := guardedTransport{cmp.Or(o.Transport, newTransport(nil))}
	return provider{issuer: o.Issuer, client: &http.Client{Transport: transport}}
}

// newTransport returns the default transport with a resolver, because a slow lookup would otherwise
// use up the time of every fetch.
func newTransport(lookup resolver.Lookup) http.RoundTripper {
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.DialContext = resolver.New(lookup).Dialer(t.DialContext)
	// Without a ping, every fetch would reuse an HTTP/2 connection that has gone silent.
	t.HTTP2 = &http.HTTP2Config{SendPingTimeout: fetchTimeout, PingTimeout: fetchTimeout}
	return t
}

// fetchKeys returns the provider's signing keys. It repeats the discovery, because the URL of the
// keys can change.
func (p provider) fetchKeys(ctx context.Context) ([]crypto.PublicKey, error) {
	discovered, err := oidc.NewProvider(oidc.ClientContext(ctx, p.client), p.issuer)
	if err != nil {
		return nil, fmt.Errorf("discovery at %s: %w", p.issuer, err)
	}
	var document struct {
		KeysURL string `json:"jwks_uri"`
	}
	if err := discovered.Claims(&document); err != nil {
		return nil, fmt.Errorf("discovery at %s: %w", p.issuer, err)
	}
	keys, err := p.readKeys(ctx, document.KeysURL)
	if err != nil {
		return nil, fmt.Errorf("keys at %s: %w", document.KeysURL, err)
	}
	return keys, nil
}

func (p provider) readKeys(ctx context.Context, url string) ([]crypto.PublicKey, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Cache-Control", "no-cache")
	response, err := p.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("status %d", response.StatusCode)
	}
	var set struct{ Keys []json.RawMessage }
	if err := json.NewDecoder(response.Body).Decode(&set); err != nil {
		return nil, err
	}
	if set.Keys == nil {
		return nil, errors.New("the response is not a key set")
	}
	var keys []crypto.PublicKey
	for _, text := range set.Keys {
		var key jose.JSONWebKey
		err := key.UnmarshalJSON(text) // keys of unknown types are ignored (RFC 7517, section 5)
		if err == nil && key.IsPublic() && key.Use != "enc" {
			keys = append(keys, key.Key)
		}
	}
	return keys, nil
}

// guardedTransport refuses insecure URLs, also after a redirect, and limits the size of responses.
type guardedTransport struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t guardedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if !secure(r.URL) {
		return nil, errors.New("the URL must begin with https://")
	}
	response, err := t.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	response.Body = http.MaxBytesReader(nil, response.Body, maxResponseBytes)
	return response, nil
}
