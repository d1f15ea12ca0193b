// Package sso verifies the ID tokens of an OpenID Connect provider, and gives their users a name and
// rights. A proxy such as oauth2-proxy signs users in, keeps their sessions and forwards the tokens.
//
// Invariants:
//   - A user's name and groups come only from a token that the provider has signed for our audience,
//     and has issued to our client or a trusted one (client.go).
//   - A name begins with "sso:", which no bank token's name can. It is recorded permanently, so an
//     unsuitable one is refused and never altered.
//   - Only Verify contacts the provider, within limits of time, size and rate (keycache.go).
//
// Read first: Verify in verifier.go.
package sso
