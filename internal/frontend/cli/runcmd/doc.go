// Package runcmd has the commands that set up and run a bank's processes: init, config, start, server,
// client, webhook and demo. They turn flags into the options of the packages daemon, clientserver and
// webhook, which do the work.
//
// Read first: server.go and client.go.
package runcmd
