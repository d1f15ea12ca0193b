//go:build kube && linux

package kube

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// launcher is the name under which the test program turns itself into a container.
const launcher = "launch-container"

// launch is what a container runtime needs to know to start a process.
type launch struct {
	Root, Dir         string
	Network, Hostname string
	Mounts            []mount
	User, Group       int
	Groups            []int
	Args, Env         []string
}

type mount struct {
	Source, Target string
	ReadOnly       bool
}

// command returns a command whose process becomes process 1 of the container.
func (l launch) command() *exec.Cmd {
	encoded, _ := json.Marshal(l) // strings and numbers cannot fail
	return &exec.Cmd{
		Path:        "/proc/self/exe",
		Args:        []string{launcher, string(encoded)},
		SysProcAttr: &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWNS | unix.CLONE_NEWPID | unix.CLONE_NEWUTS},
	}
}

// launchContainer replaces this process with the container's. It returns only if that fails.
func launchContainer(encoded string) error {
	var l launch
	if err := json.Unmarshal([]byte(encoded), &l); err != nil {
		return err
	}
	runtime.LockOSThread() // only this thread changes its network
	unix.Umask(0o022)
	network, err := unix.Open("/run/netns/"+l.Network, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open the pod's network: %w", err)
	}
	if err := l.changeRoot(); err != nil {
		return fmt.Errorf("mount the file systems: %w", err)
	}
	err = errors.Join(
		unix.Setns(network, unix.CLONE_NEWNET),
		unix.Sethostname([]byte(l.Hostname)),
		syscall.Setgroups(l.Groups),
		syscall.Setgid(l.Group),
		syscall.Setuid(l.User), // also drops all capabilities
		unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0),
		os.Chdir(l.Dir),
		os.Setenv("PATH", "/usr/local/bin:/usr/bin:/bin"),
	)
	if err != nil {
		return err
	}
	program, err := exec.LookPath(l.Args[0])
	if err != nil {
		return err
	}
	return syscall.Exec(program, l.Args, l.Env)
}

// changeRoot enters a read-only view of the image. An overlay keeps the mount points out of the
// image itself.
func (l launch) changeRoot() error {
	const dir, root = "/run/container", "/run/container/root"
	err := errors.Join(
		os.MkdirAll(dir, 0o755),
		unix.Mount("tmpfs", dir, "tmpfs", 0, ""),
		os.MkdirAll(dir+"/changes/proc", 0o755),
		os.Mkdir(dir+"/work", 0o755),
		os.Mkdir(root, 0o755),
		unix.Mount("overlay", root, "overlay", 0, "lowerdir="+l.Root+",upperdir="+dir+"/changes,workdir="+dir+"/work"),
		unix.Mount("proc", root+"/proc", "proc", unix.MS_RDONLY, ""),
	)
	if err != nil {
		return err
	}
	for _, m := range l.Mounts {
		if err := m.bind(root); err != nil {
			return fmt.Errorf("%s: %w", m.Target, err)
		}
	}
	return errors.Join(makeReadOnly(root), unix.Chroot(root))
}

func (m mount) bind(root string) error {
	source, err := os.Stat(m.Source)
	if err != nil {
		return err
	}
	target := filepath.Join(root, m.Target)
	if source.IsDir() {
		err = os.MkdirAll(target, 0o755)
	} else {
		err = errors.Join(os.MkdirAll(filepath.Dir(target), 0o755), os.WriteFile(target, nil, 0o644))
	}
	if err != nil {
		return err
	}
	if err := unix.Mount(m.Source, target, "", unix.MS_BIND, ""); err != nil {
		return err
	}
	if m.ReadOnly {
		return makeReadOnly(target)
	}
	return nil
}

func makeReadOnly(mountPoint string) error {
	return unix.Mount("", mountPoint, "", unix.MS_REMOUNT|unix.MS_BIND|unix.MS_RDONLY, "")
}
