// Package packages tests the Debian package with its units, and the container image in Podman. It
// also runs the pages in docs/operate, block by block, on three machines, later six, and the
// operator's own. All are disposable copies of this machine (machine.sh). That needs root or sudo,
// openssh-server and python3. Podman must be installed, or -podman must name its packages.
//
//	go test -tags packages ./lab/suites/packages
package packages
