package memory

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// The test runs itself in a mount namespace, where it replaces /proc with made-up cgroups.
func TestMemoryLimitComesFromTheOwnCgroup(t *testing.T) {
	const inside = "RAFTBANK_TEST_IN_NAMESPACE"
	if os.Getenv(inside) == "" {
		cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
		cmd.Env = append(os.Environ(), inside+"=1")
		cmd.SysProcAttr = &syscall.SysProcAttr{
			Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS,
			UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
			GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
		}
		switch out, err := cmd.CombinedOutput(); {
		case cmd.ProcessState == nil || strings.Contains(string(out), "--- SKIP"):
			t.Skipf("no mount namespace: %v %s", err, out)
		case err != nil:
			t.Fatalf("the child process failed: %v\n%s", err, out)
		}
		return
	}
	if err := syscall.Mount("tmpfs", "/proc", "tmpfs", 0, ""); err != nil {
		t.Skip(err)
	}
	const v2, v1, unit = "cgroup2 cgroup2 rw", "cgroup cgroup rw,memory", "system.slice/bank.service/"
	for _, x := range []struct {
		name, entry, mount string
		files              map[string]string
		want               uint64
	}{
		{"the unit's", "0::", v2, map[string]string{unit + "memory.max": "1000000", "system.slice/memory.max": "max"}, 1_000_000},
		{"an ancestor's", "0::", v2, map[string]string{unit + "memory.max": "3000000", "system.slice/memory.max": "2000000"}, 2_000_000},
		{"none", "0::", v2, map[string]string{unit + "memory.max": "max"}, 0},
		{"version 1", "4:memory:", v1, map[string]string{unit + "memory.limit_in_bytes": "5000000", unit + "memory.stat": "hierarchical_memory_limit 4000000"}, 4_000_000},
	} {
		root := t.TempDir()
		files := map[string]string{"/proc/self/cgroup": x.entry + "/" + filepath.Clean(unit), "/proc/self/mountinfo": "36 27 0:32 / " + root + " rw - " + x.mount}
		for name, text := range x.files {
			files[filepath.Join(root, name)] = text
		}
		for path, text := range files {
			if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(text+"\n"), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if got := Limit(); got != x.want {
			t.Errorf("%s: the limit is %d, want %d", x.name, got, x.want)
		}
	}
}
