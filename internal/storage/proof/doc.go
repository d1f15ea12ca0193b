// Package proof lets an auditor check that a bank's history has only grown. Each cluster has one
// Merkle tree (RFC 6962) over its rows, including those that it inherited in a split. A backup signs
// the roots as checkpoints (c2sp.org/tlog-checkpoint), and Verify compares a later backup with them.
// docs/internals/formats/signed-checkpoints.md defines the formats.
//
// The operator holds the signing key and is not trusted. The evidence is that the auditor received a
// checkpoint earlier, so nothing in a backup, such as the record of a restore, excuses a mismatch.
//
// Read first: Tree, Signer, then Verify.
package proof
