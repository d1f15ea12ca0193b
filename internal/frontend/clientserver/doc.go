// Package clientserver puts together a client server: the HTTP API, the console and the metrics over
// one client, with its token, certificate and readiness.
//
// It knows no command, and needs neither a listener nor signals. The commands client, start, demo
// and bench, and the tests of lab/stack, therefore all run the same code.
//
// Read first: Options in options.go, and Start in server.go.
package clientserver
