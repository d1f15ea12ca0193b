//go:build kube && linux

package kube

import (
	"flag"
	"strconv"
	"testing"
)

var imageFlag = flag.String("image", "", "test this archive from packaging/oci.sh instead of building one")

// lastRelease is the commit of 0.11.0, from which the guide's test upgrades.
const lastRelease = "416ee980"

// What buildReleases has made, as the tests see it in the cluster.
const (
	repository = "localhost/raftbank"
	oldChart   = "/mnt/old.tgz"
	newChart   = "/mnt/new.tgz"
	programDir = "/mnt/bin"
)

// buildReleases fills dir with the images, the charts and the workstation's raftbank. With -short,
// the old release is the new one.
func buildReleases(dir string) error {
	return run("testdata/build.sh", dir, lastRelease, strconv.FormatBool(testing.Short()), *imageFlag)
}
