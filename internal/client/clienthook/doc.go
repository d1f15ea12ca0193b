// Package clienthook gives tests, the demo and the command line access to parts of package client
// that are not public: opening it with a configuration, crashing it at a chosen point, and sending
// raw or forged requests.
//
// A Hook travels in the context of client.Open, so that nothing of it shows in the public package.
//
// Read first: Hook, then Ask in ask.go.
package clienthook
