// Package upgrade tests what a newer version must do with an older one's bank.
//
// TestKept opens data directories that earlier versions have written; it is part of go test ./...
// The tests with the tag upgrade start from each release in lab/suites/compat/testdata/releases.txt except
// 0.1.0. TestUpgrade upgrades a bank of nine server processes under load, server by server.
// TestCompanyPartsOfAReleaseAreReversed shows a release's client the refunds that it cannot route.
// TestControlsWaitForTheUpgrade sends what format level 5 decides differently, before and after.
// TestSafeguardsWaitForTheUpgrade does the same for the payouts and expired holds of level 6, and
// TestBlocksWaitForTheUpgrade for the blocked accounts of level 7.
// TestRefundsUnderKill refunds payments of both versions twice at once while processes are killed.
// TestOldClientKeepsCommitTimes also reports on the release's history, and lets the release use a bank
// with company accounts and effective dates.
// TestUpgradeThenGrow splits a cluster that the release has written. TestUpgradeThenPack packs the
// history of a release of format level 2 under load. With -short, the tests start from the newest
// release. TestUpgrade and the tests of format levels 4 and 5 then also start from 0.3.0 and 0.4.0,
// and the tests that need an older release are skipped.
//
//	go test -tags upgrade -count=1 -v ./lab/suites/upgrade
//	go test -tags upgrade -count=1 -v -timeout 0 ./lab/suites/upgrade -pace 1m
//	go test -tags upgrade -count=1 -v -timeout 0 ./lab/suites/upgrade -run Refunds -refunds 1000
//	go test -tags upgrade -count=1 -v -timeout 0 ./lab/suites/upgrade -run Pack -pack-payments 5000000 -pack-replicas 3 -pace 5s
package upgrade
