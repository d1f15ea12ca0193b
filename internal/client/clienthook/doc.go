// Package clienthook gives tests, the demo and the command line access to parts of package client
// that are not public: opening it with a configuration, crashing it at a chosen point, and sending
// raw or forged requests.
//
// A Hook is passed in the context of client.Open, so that it does not appear in the public API.
//
// Read first: Hook, then Ask in ask.go.
package clienthook
