// Package holdstate interprets what the clusters report about holds, for package client and package bank.
//
// Read first: IsHold.
package holdstate
