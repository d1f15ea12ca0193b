// Package wrap breaks help texts, example commands and lists of terms into lines that fit a
// terminal.
package wrap
