// Package wire defines the messages between clients and servers, and encodes them as frames.
//
// # A frame
//
//	4  length of what follows the checksum
//	4  CRC32C of the same
//	1  version of the format
//	1  type of the message (types.go)
//	   its fields, in the order of the struct (messages.go)
//
// Version 8 appends the fields that splits need. A message without them is sent as version 7, which
// release 0.2.0 reads (version8.go).
//
// Numbers are little endian, in their own size. A truth value is one byte, 0 or 1. A text or a list stands behind its length in 4
// bytes, and what may be missing behind a truth value. Four messages differ a little: packed.go.
//
// A reader refuses a frame that is too long, ends early, or has a wrong checksum, another version, an unknown type or a field that no
// encoder writes. Nothing can be read from the connection after that. A message has one encoding: decoders refuse any other, and take
// any input without panic and without much memory.
//
// A few texts inside messages are wire format too: frozen.go.
//
// A new message takes its struct, a Type and a line in types.go. A change of a field takes a new Version.
//
// Read first: Append and ReadFrame in frame.go, then messages.go.
package wire
