// Package install runs the commands of docs/manual/01-install.md outside the checkout: a build from
// a git URL, the first payment, a module that imports the Go client, the example tests in Go and
// Python, and the Debian package. It also checks that every kind of build reports its commit's
// version, and that apt accepts a later commit as an upgrade.
//
// The page's example URL is redirected to a temporary repository that holds a copy of the working
// tree, so the tests need neither a git host, nor this repository's history, nor root. The commands
// that need root are run by lab/packages.
//
//	go test -tags install ./lab/install
package install
