// Package codec reads the little-endian fields of log entries, checkpoints, files and messages.
//
// A Reader is safe on any input. It keeps its first error and returns zeros from then on, so a
// decoder checks for errors once, at its end. Encoders use encoding/binary directly.
package codec
