// Package clienthook is what tests, the demo and the command line may do with package client and others may not:
// open it by a configuration, let it die at a crash point, speak to a server past it, and lie.
//
// A Hook travels in the context of client.Open, so that nothing of it shows in the public package.
//
// Read first: Hook, then Ask in ask.go.
package clienthook
