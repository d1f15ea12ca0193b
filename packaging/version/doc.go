// Command version prints its own version, for packaging/version.sh.
package main
