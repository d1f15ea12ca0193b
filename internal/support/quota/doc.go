// Package quota divides a limited resource, such as memory, among the callers of a server.
//
// There is one rule: a holder may take more only if its new total is at most what is free now. A
// single holder therefore gets about half of a quota, the next one half of the rest, and so on. No
// shares are configured, and a holder that needs little can get it however much another one
// requests.
//
// The package only counts. Its users decide what a request costs, and whether one that does not fit
// waits or is refused. Their tables of costs are internal/server/replica/costs.go and
// internal/frontend/httpapi/costs.go.
//
// The package is pure, so that the replica can use it. It is not safe for concurrent use.
//
// # Where to find things
//
//   - Dividing memory and time among token holders: Take in quota.go.
package quota
