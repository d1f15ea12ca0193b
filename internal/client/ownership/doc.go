// Package ownership decides what a caller that is restricted to one owner may see of transfers, holds,
// refusals and actors. Package client applies it to searches and refunds, and package bank to the rest.
//
// A caller names a transfer or a hold either by the text that it sent as the id (see client.TextID),
// or by its key. The key is the ID derived from that text, and is what other owners see in their
// statements.
//
// Read first: VisibleParts in parts.go, then Viewer in viewer.go.
//
// # Where to find things
//
//   - Deciding which parts of a transfer an owner sees: VisibleParts in parts.go.
//   - Deciding which reason for a refusal an owner sees: VisibleReason in reason.go.
package ownership
