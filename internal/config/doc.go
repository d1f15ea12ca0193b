// Package config reads and writes the bank's configuration file. The file is TOML, and lists the
// clusters with their account ranges and servers, the opening balance and the storage limits.
// Anything that it omits has the value of the built-in default bank. Package cli handles flags and
// environment variables.
//
// An error names the file, the line if it is known, the field and the expected value. All problems
// of a topology are reported together.
//
// Read first: Parse.
//
// # Where to find things
//
//   - Reloading addresses from the configuration file: Check in watch.go.
package config
