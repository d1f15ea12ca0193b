// Package certs is a certificate authority for tests of the HTTP port. Like a public one, it signs
// with an intermediate certificate, so a server must send the whole chain.
package certs
