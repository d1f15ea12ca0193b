// Package wire defines the messages that clients and servers exchange, and encodes them as frames.
//
// # Frame format
//
// A frame has these fields, with their sizes in bytes:
//
//	4  length of everything after the checksum
//	4  CRC32C of everything after the checksum
//	1  format version
//	1  message type (types.go)
//	   the message's fields, in the order of its struct (messages.go)
//
// Integers are little endian and have the size of their Go type. A boolean is one byte, 0 or 1. A
// string or a list is preceded by its length in 4 bytes, and an optional value by a boolean. Four
// messages have hand-written encodings that differ slightly (packed.go).
//
// Version 8 appends the fields that splits need (version8.go), version 9 a request's actors
// (version9.go), and version 10 the tickets of the id check (ticket.go). A message is sent in the
// oldest version that can carry it. Which releases may connect at all, and which get tickets, is
// decided by their Protocol (protocol.go).
//
// # Invariants
//
//   - A reader rejects a frame that is too long or truncated, or that has a wrong checksum, an
//     unknown version or type, or a value that no encoder writes. The connection cannot be read any
//     further after that.
//   - A message has exactly one valid encoding.
//   - Decoding never panics, and allocates at most a small multiple of the input's size.
//   - A few strings inside messages are part of the wire format, and must not be reworded
//     (frozen.go).
//
// To add a message, declare its struct, and add a Type and a table entry in types.go. Changing a
// message's fields requires a new Version.
//
// Read first: Append and ReadFrame in frame.go, then messages.go.
//
// # Where to find things
//
//   - Message types: Hello in messages.go, and the types that follow it.
package wire
