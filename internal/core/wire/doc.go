// Package wire defines the messages that clients and servers exchange, and encodes them as frames.
//
// # Frame format
//
// A frame has these parts, with their sizes in bytes:
//
//	4  length of everything after the checksum
//	4  CRC32C of everything after the checksum
//	1  format version
//	1  message type (types.go)
//	   the message's fields (messages.go), in the order of their numbers
//
// A field with the zero value is left out. Any other consists of:
//
//	1  its number, plus 128 if the reader must understand it
//	4  the length of its value
//	   its value (values.go)
//
// # Adding a field
//
// Give it a number that its message has never used, as in `wire:"12"`. A release that does not know
// the field then refuses the message, because a filter that is skipped would give a wrong answer.
// If the message means the same without the field, write `wire:"12,skippable"` instead. A field that
// is never sent has `wire:"-"`.
//
// To add a message, declare its struct, and add a Type and a table entry in types.go. Send it only to
// a program whose Protocol knows it.
//
// # Invariants
//
//   - A reader rejects a frame that is too long or truncated, or that has a wrong checksum, an
//     unknown version or type, or a malformed value. The connection cannot be read any further after
//     that.
//   - A reader skips no field unless its sender allows that.
//   - Decoding never panics, and allocates at most a small multiple of the input's size.
//
// Read first: messages.go, then fields.go and frame.go.
//
// # Where to find things
//
//   - Message types: Hello in messages.go, and the types that follow it.
package wire
