package wire

import "math"

// Reserved request numbers. A Reply with such a number answers no request: its Body is a message
// from one server to another. This adds a protocol without a new frame version, because servers
// ignore a reply to an unknown request, but close the link at an unknown message type.
// The numbers are wire format.
const (
	// RequestRepair carries the messages of package repair.
	RequestRepair uint64 = math.MaxUint64
	// RequestRestorePoint carries the messages of package restorepoint.
	RequestRestorePoint uint64 = math.MaxUint64 - 16
)
