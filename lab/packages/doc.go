// Package packages tests how raftbank comes to a machine: the Debian package with its units, and the image of the Dockerfile. It also runs
// docs/manual/07-operations.md, block by block, on three machines, later six, and the operator's own. All are copies of this machine that are thrown away
// (machine.sh). That needs root, or sudo, and openssh-server.
//
//	go test -tags packages ./lab/packages
package packages
