// Package opsapi declares the requests and reports of the operator's tools: the status of the
// servers, checks, backups, repairs, replacements and upgrades. It also derives a status's warnings.
//
// Their JSON is public, because commands and the HTTP API print it, but their Go names are not.
// Servers use these declarations too, so the package does no I/O and reads no clock.
//
// Read first: Status in status.go, then Health in health.go.
package opsapi
