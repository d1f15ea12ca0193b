// Package keys derives the servers' identity from the bank's key file, and creates and verifies the
// tokens of clients.
//
// # Protected and open banks
//
// The key file decides whether a bank requires tokens. With a key file from `raftbank init`, the
// bank is protected: every client needs a token, even on loopback, and all connections use TLS 1.3.
// A key file that a server created for itself has the line "open = true". Such a bank requires no
// tokens and encrypts nothing, and its servers refuse to listen beyond loopback. Open banks are
// meant for the demo and for experiments.
//
// # Key derivation
//
// Two keys are derived from each secret in the key file, by HKDF-SHA256 with a different info
// string for each:
//
//	"raftbank/1 servers"  ECDSA P-256: the servers' TLS key (browsers do not accept Ed25519)
//	"raftbank/1 tokens"   Ed25519: signs tokens
//
// All servers of a bank share the secret, and therefore the TLS key. Each generates the same
// self-signed certificate for it at startup. Clients ignore the certificate's contents and compare
// the SHA-256 of its public key with the pin (as in RFC 7469) in their token. So there is no
// certificate to distribute or renew, and no host name that must match. A server with several
// secrets has a TLS key for each, and presents the one that the client selects by server name
// (SNI).
//
// # Tokens
//
// A token is a JWT (RFC 7519) signed with Ed25519 (RFC 8037). Its header is a constant string, so a
// JWT that names another algorithm is rejected without being parsed. The claims are:
//
//	iss       the bank's id
//	sub       the token's name
//	jti       the token's id
//	nbf, exp  the period of validity, at most 400 days
//	rights    what the token allows
//	servers   the pin
//	owner     optional: restricts the token to the accounts of one owner
//
// Servers refuse a token with an owner, because only a client server (the process that serves the
// HTTP API) can enforce that restriction. A token with an unknown claim is refused too, because the
// claim might be a restriction.
//
// This package must not depend on messages or requests. Package transport decides which right each
// request needs.
//
// Read first: Authority, Verifier, then Token.
package keys
