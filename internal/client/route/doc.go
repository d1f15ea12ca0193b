// Package route decides which server of a cluster a client sends its requests to. It tracks the
// leader, the servers that are unreachable or silent, and when to connect again, and it explains
// why a cluster does not answer.
//
// The package is pure, and holds no requests. The caller passes the time in ticks of 10 ms, and:
//
//  1. reports connection events with Server.Up and Server.Down;
//  2. reports every message with Server.Heard, and the status of a reply with Server.Answered,
//     Server.Served, Server.Refused or Server.RefusedQuery;
//  3. reports a server that has stopped answering with Server.Suspect;
//  4. sends to Cluster.Target unless Cluster.Paused, and opens the connections that Cluster.Dial
//     asks for.
//
// A wrong choice of server only costs time, because a server that does not lead refuses the request.
//
// Read cluster.go first.
//
// # Where to find things
//
//   - Choosing the server that a client sends to: Target in cluster.go.
package route
