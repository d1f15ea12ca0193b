// Package buildinfo gives every build a version, which the programs, the Debian package and the
// image all report as the same string:
//
//	0.3.0                                    a release
//	0.3.1-dev.20270104093000.g1a2b3c4        a later commit: its time in UTC, and its hash
//	0.3.1-dev.20270104093000.g1a2b3c4.dirty  that commit with uncommitted changes
//	0.3.1-dev                                a build that does not know its commit
//
// Versions sort in the same order by the rules of dpkg and of semantic versioning: above the last
// release, below the next one, and by commit time in between. The form 0.4.0-dev would not do,
// because dpkg sorts it above 0.4.0. For the same reason the release after 0.3.1-dev is never
// 0.3.1. Commits made within the same second have different versions in no particular order.
//
// A version depends on the commit alone, never on tags or on the number of commits, so a shallow
// clone and a source archive agree with a full clone. The package runs no program and reads no
// file. Start with version.go.
package buildinfo
