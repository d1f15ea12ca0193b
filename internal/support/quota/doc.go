// Package quota divides a limited resource, such as memory, among the callers of a server.
//
// There is one rule: a holder may take more only as long as it would hold no more than is free
// now. A single holder therefore gets about half of a quota, the next one half of the rest, and so
// on. No share is configured, and a holder that uses little finds room however much another one
// asks for.
//
// The package only counts. Its users decide what a request costs, and whether one that does not fit
// waits or is refused. Their tables of costs are internal/server/replica/costs.go and
// internal/frontend/httpapi/costs.go.
//
// The package is pure, so that the replica can use it. It is not safe for concurrent use.
package quota
