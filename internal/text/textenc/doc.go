// Package textenc decodes the text that users supply into UTF-8. It is the one decoding step for
// tables, shell scripts, TOML files, tokens and HTTP bodies.
//
// It reads UTF-8, and UTF-16 with a byte-order mark, and removes the mark. It guesses no other
// encoding. The output is always valid UTF-8 without NUL characters. Line endings are unchanged.
// The output can be longer than the input, so callers apply their size limits to the output.
//
// Start with reader.go.
package textenc
