// Package install runs the commands of docs/guide/first-payment.md, docs/guide/testing.md and
// docs/reference/builds.md outside the checkout.
//
// TestInstall starts from a git URL: a build, the first payment, a module that imports the Go
// client, and the Debian package. It also checks that every kind of build reports its commit's
// version, and that apt accepts a later commit as an upgrade.
//
// The tests named TestRelease start from packaging/release.sh, and need its tools. They use the
// files in $RELEASE_DIR, or else build them for this machine.
//
// The page's example URL is redirected to a temporary repository that holds a copy of the working
// tree, so the tests need neither a git host, nor this repository's history, nor root. The commands
// that need root are run by lab/suites/packages.
//
//	go test -tags install ./lab/suites/install
package install
