// Package client has no code. The packages in this folder have the rules of talking to the clusters:
// whom to ask, when to retry, and how to combine the answers. They know only the types of package api,
// so that package raftbank/client can build on them.
//
//   - conn, session, lane and route carry every request.
//   - refund, chart, growth and pastaudit are procedures of several steps, which the simulator runs too.
//   - balances, decimals, namecache, holdstate, refundpages and ownership serve the public client and
//     package bank.
//   - inspect, audit, admin, backups, repairer, forecast and tokens are the operator's tools.
//   - internals and clienthook give raftbank's own programs what the public client does not export.
//
// Read first: the package comment of conn.
package client
