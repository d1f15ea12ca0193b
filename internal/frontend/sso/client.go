package sso

import (
	"fmt"
	"slices"
)

// clientClaims name the client that a token was issued to: azp in OpenID Connect, and the others in
// the access tokens of RFC 9068, Okta and Entra ID 1.0.
var clientClaims = []string{"azp", "client_id", "cid", "appid"}

// checkClient refuses a token that was issued to another application (OpenID Connect Core 3.1.3.7).
// Our audience does not prove that a token is ours: Keycloak adds it to every client's access tokens
// once their user has one of our roles.
func (v *Verifier) checkClient(claims map[string]any, audiences []string) error {
	const remedy = "If that application may act for its users in this bank, add it to --sso-trusted-client"
	named := false
	for _, claim := range clientClaims {
		if claims[claim] == nil {
			continue
		}
		id, isText := claims[claim].(string)
		if !isText {
			return fmt.Errorf("the claim %q, which names the client, is not a string", claim)
		}
		if !v.trusts(id) {
			return fmt.Errorf("it was issued to the client %q (claim %s), not to %q. %s", id, claim, v.options.Audience, remedy)
		}
		named = true
	}
	if named {
		return nil
	}
	for _, audience := range audiences {
		if !v.trusts(audience) {
			return fmt.Errorf("it also has the audience %q, and no claim azp that names its client. %s", audience, remedy)
		}
	}
	return nil
}

func (v *Verifier) trusts(client string) bool {
	return client == v.options.Audience || slices.Contains(v.options.TrustedClients, client)
}
