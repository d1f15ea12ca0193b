// Package keys derives the servers' identity from the bank's key file, and creates and verifies the
// tokens of clients.
//
// # Which banks ask for tokens
//
// The key file says it. One that `raftbank init` made asks everybody for a token, on loopback too, and all its connections are under
// TLS 1.3. One that a server made for itself has the line "open = true": nobody needs a token, nothing is encrypted, and its servers
// refuse to listen beyond loopback. So open are only the demo and banks for trying things out.
//
// # From one key to all others
//
// Each secret of the key file gives two keys, by HKDF-SHA256 with a text of its own for each use:
//
//	"raftbank/1 servers"  ECDSA P-256: the servers' TLS key. Browsers take no Ed25519 there
//	"raftbank/1 tokens"   Ed25519: signs tokens
//
// All servers of a bank share the TLS key, as they share the secret: the certificate around it is made anew at each start, and says
// nothing. Clients know the key itself, by the SHA-256 of its public half (the pin, as in RFC 7469), which is in their token. So there
// is no certificate to copy, none that ends, and no name that must fit. A server with several secrets has a TLS key for each, and shows
// the one that a client asks for by the name in its greeting.
//
// # Tokens
//
// A token is a JWT (RFC 7519) with a signature by Ed25519 (RFC 8037). Its header is one constant text: whatever names another
// algorithm is no token, and is not read.
//
//	iss     the bank's id          nbf, exp   from and until when, at most 400 days
//	sub     the token's name       rights     what its holder may do
//	jti     the token's own id     servers    the pin
//	owner   left open: whose accounts alone it is for. Servers refuse such a token; only a door in front of them can hold it to that
//
// A claim that is not known is refused, since it may take something away.
//
// It must not know messages or requests: what needs which right is said where they arrive (internal/network/transport).
//
// Read first: Authority, Verifier, then Token.
package keys
