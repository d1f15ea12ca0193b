// Package upgrade tests what this version must do with an older one's bank.
//
// The tests of commit times and decimal places are part of go test ./... The others need the tag
// upgrade, and are of two kinds.
//
// Some build the last release of lab/suites/compat/testdata/releases.txt. TestUpgrade upgrades its
// nine servers one by one under load, and rolls them back. Others pass checkpoints between the two
// versions, split a cluster of both, or refund its payments twice at once while processes are killed.
//
// The rest start this version on a stopped bank of a lower format level, from testdata/levels. They
// check that each level's rules begin only with upgrade finish, and that earlier decisions stay.
//
//	go test -tags upgrade -count=1 -v ./lab/suites/upgrade
//	go test -tags upgrade -count=1 -v -timeout 0 ./lab/suites/upgrade -pace 1m
//	go test -tags upgrade -count=1 -v -timeout 0 ./lab/suites/upgrade -run Refunds -refunds 1000
//	go test -tags upgrade -count=1 -v -timeout 0 ./lab/suites/upgrade -run Pack -pack-payments 5000000 -pace 5s
package upgrade
