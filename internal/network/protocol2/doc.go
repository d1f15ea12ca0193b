// Package protocol2 translates between the messages of package wire and the frames of raftbank 0.11.0,
// whose protocol has the number 2. It lets that release's clients and servers work with this one.
//
// Those frames have no field numbers and reject extra bytes, so many values travel in a field that is
// meant for something else. No other package knows about that.
//
// # Invariants
//
//   - A message that is translated and read back is unchanged, except for texts that gain the words
//     by which 0.11.0 recognizes a refusal, and for hints that it does not have. A test fails for a
//     new field that would be lost.
//   - The translation keeps no state, and does not modify the messages that it sends.
//
// # Deleting it
//
// The first release that need not work with 0.11.0 deletes this package, the other files that are
// named protocol2, and its entry in the list transport.dialects. It also raises wire.MinProtocol.
//
// Read first: Dialect in dialect.go, then replies.go.
package protocol2
