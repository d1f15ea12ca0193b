// Package daemon runs one server as a process: it owns the clock, the data directory, the connections
// and the one goroutine that carries out the steps of a server's life (package eventloop).
//
// The port opens early, so that servers which start together can hear each other. Connections put what
// arrives into the inbox; the loop takes all of it at once. Twice a second the process looks whether its files are still
// there, and ends if they are not.
//
// The configuration gives the server its identity and the founding clusters. Later clusters come
// from the log (placement.go), so a split needs no restart.
//
// Invariants: an error of the log ends the process before anything that depended on the write is
// sent, and no write is tried again; a client's request is admitted by bytes, and over the bound it
// is answered "busy" at once, from its connection's goroutine; a pause of the process does not
// make time jump for the replica.
//
// Read first: Run in daemon.go, then loop.go.
package daemon
