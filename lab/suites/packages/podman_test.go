//go:build packages

package packages

import (
	"flag"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

var (
	podmanFlag = flag.String("podman", "", "directory with the Debian packages that this machine lacks to run Podman")
	reasonFlag = flag.String("skip-reason", "", "if Podman cannot run here, write the reason to this file")
)

// bootWithPodman starts a machine on which the command docker runs Podman. The machine has no route
// out, so it cannot pull an image. The test is skipped if no container can run there.
func bootWithPodman(t *testing.T) *machine {
	t.Helper()
	needDebian(t)
	m := boot(t)
	if *podmanFlag != "" {
		require.NoError(t, exec.Command("cp", "-r", *podmanFlag, m.files+"/podman").Run())
		m.want("find /packages/podman -name '*.deb' -exec dpkg --no-triggers --install {} +")
	}
	if _, err := m.run("command -v podman"); err != nil {
		skipPodman(t, "it is not installed; .ci/run packages downloads it")
	}
	m.want("ln -sf podman /usr/bin/docker")

	// Podman's overlays cannot be stored on the machine's own overlay.
	m.want("mkdir -p /var/lib/containers; mount -t tmpfs tmpfs /var/lib/containers")
	// Publishing a port sets parameters of the network, which belong to the machine's namespace.
	m.want("mount --bind /proc/sys/net /proc/sys/net; mount -o remount,bind,rw /proc/sys/net")
	// Containers get no cgroups of their own, because a host with cgroup v1 has no controllers to
	// give to the machine. They keep our resource limits, which root may be unable to raise.
	m.want(`cat >/etc/containers/containers.conf <<-END
		[containers]
		cgroups = "disabled"
		default_ulimits = ["nofile=$(ulimit -Hn):$(ulimit -Hn)", "nproc=$(prlimit --nproc -o HARD --noheadings --raw | sed s/unlimited/-1/)"]
		END`)

	// This container has nothing of raftbank, so a fault of the image cannot cause a skip.
	m.want("mkdir /probe; ln -s usr/lib usr/lib64 /probe")
	if out, err := m.run("podman run --rm -p 127.0.0.1:8000:8000 -v /usr:/usr:ro --rootfs /probe /usr/bin/true"); err != nil {
		skipPodman(t, "this machine does not allow its containers: "+out)
	}
	return m
}

// skipPodman skips the test, and leaves the reason where .ci/run reports it.
func skipPodman(t *testing.T, why string) {
	t.Helper()
	reason := "the image in Podman, because " + why
	if *reasonFlag != "" {
		require.NoError(t, os.WriteFile(*reasonFlag, []byte(reason), 0o644))
	}
	t.Skip(reason)
}
