// Package resolver connects to host names without depending on a fast name server.
//
// A lookup takes 5 s if the first name server is silent, which is longer than an attempt to connect
// may take. net.Dialer cancels the lookup with the attempt, so no attempt would ever succeed.
//
// # Invariants
//
//   - A lookup outlasts the attempt that started it. Other attempts join it, so there is at most one
//     for each host.
//   - Every attempt starts or joins a lookup, so a host that has moved is found. An earlier result is
//     used only if that lookup is slow or fails.
//   - An attempt that fails for lack of an address has a *net.DNSError.
//
// Read first: Resolver in resolver.go.
package resolver
