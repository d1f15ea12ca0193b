// Package precheck checks a transfer between numbered accounts against the configuration, without
// contacting a server.
package precheck
