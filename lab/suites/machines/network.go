//go:build machines && linux

package machines

import (
	"encoding/binary"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	maxFrame = 1600
	// onTheWay is how many frames of one machine may be under way. More are lost.
	onTheWay = 1 << 13
	// inside is the variable of the process that has a network of its own.
	inside = "MACHINES_INSIDE"
)

// hosts are the machines of the bank.
var hosts = []string{"a.example", "b.example", "c.example"}

// machine has a network of its own.
type machine struct {
	name   string
	number int
	card   *os.File
	cut    atomic.Bool
	jobs   chan func()
}

// network joins machines: what one sends arrives after the delay, unless one of both is cut off.
type network struct {
	delay    time.Duration
	dir      string // for the machines' files
	machines []*machine
	// split drops the frames between the bank's machines. The user still reaches each of them.
	split atomic.Bool
	// firewall, if set, silently drops what one machine sends to one port.
	firewall atomic.Pointer[rule]
}

// rule selects the TCP segments that a machine sends to a port, over IPv4.
type rule struct {
	from *machine
	port uint16
}

func (r *rule) matches(from *machine, frame []byte) bool {
	const ipAt, ipv4, tcp = 14, 0x0800, 6
	if r == nil || from != r.from || len(frame) < ipAt+20 || binary.BigEndian.Uint16(frame[ipAt-2:]) != ipv4 || frame[ipAt+9] != tcp {
		return false
	}
	tcpAt := ipAt + 4*int(frame[ipAt]&0x0f)
	return binary.BigEndian.Uint16(frame[tcpAt+2:]) == r.port
}

// frame is on its way until it is due.
type frame struct {
	due  time.Time
	data []byte
}

// newNetwork makes a machine for each host, and one for whoever uses the bank: that is this process.
func newNetwork(dir string, delay time.Duration) (*network, error) {
	n := &network{delay: delay, dir: dir}
	for i, name := range append(hosts, "user") {
		m := &machine{name: name, number: i + 1, jobs: make(chan func())}
		n.machines = append(n.machines, m)
		own := i < len(hosts)
		go func() {
			if own {
				runtime.LockOSThread() // for ever: the thread is the machine
			}
			for job := range m.jobs {
				job()
			}
		}()
		var err error
		m.do(func() { err = n.setUp(m, own) })
		if err != nil {
			return nil, fmt.Errorf("make machine %s: %w", name, err)
		}
	}
	for _, m := range n.machines {
		frames := make(chan frame, onTheWay)
		go n.take(m, frames)
		go n.deliver(m, frames)
	}
	return n, nil
}

// do runs a job on the machine. Processes that it starts are there, too.
func (m *machine) do(job func()) {
	done := make(chan struct{})
	m.jobs <- func() { defer close(done); job() }
	<-done
}

// address is IPv6 for every second machine.
func address(number int) string {
	if number%2 == 0 {
		return fmt.Sprintf("2001:db8::%d", number)
	}
	return fmt.Sprintf("192.0.2.%d", number)
}

// setUp gives the calling thread a network with one card.
func (n *network) setUp(m *machine, own bool) error {
	if own {
		if err := unix.Unshare(unix.CLONE_NEWNET | unix.CLONE_NEWNS); err != nil {
			return err
		}
	}
	if err := n.nameAll(m, own); err != nil {
		return err
	}
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return fmt.Errorf("open /dev/net/tun: %w", err)
	}
	request, err := unix.NewIfreq("eth0")
	if err != nil {
		return err
	}
	request.SetUint16(unix.IFF_TAP | unix.IFF_NO_PI)
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		return err
	}
	m.card = os.NewFile(uintptr(fd), "eth0 of "+m.name)
	for _, line := range []string{
		"link set lo up", fmt.Sprintf("link set eth0 address 02:00:00:00:00:%02x", m.number), "link set eth0 up",
		fmt.Sprintf("addr add 192.0.2.%d/24 dev eth0", m.number), fmt.Sprintf("addr add 2001:db8::%d/64 dev eth0 nodad", m.number),
	} {
		if out, err := exec.Command("ip", strings.Fields(line)...).CombinedOutput(); err != nil {
			return fmt.Errorf("ip %s: %w: %s", line, err, out)
		}
	}
	return nil
}

// nameAll gives the calling thread an /etc/hosts. A machine finds its own name at 127.0.1.1, as Debian writes it.
func (n *network) nameAll(m *machine, own bool) error {
	text := "127.0.0.1 localhost\n"
	for i, name := range hosts {
		at := address(i + 1)
		if own && name == m.name {
			at = "127.0.1.1"
		}
		text += at + " " + name + "\n"
	}
	file := filepath.Join(n.dir, "hosts-"+m.name)
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		return err
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return err
	}
	return unix.Mount(file, "/etc/hosts", "", unix.MS_BIND, "")
}

// take reads what a machine sends.
func (n *network) take(m *machine, frames chan<- frame) {
	for {
		data := make([]byte, maxFrame)
		size, err := m.card.Read(data)
		if err != nil {
			return // the test has ended
		}
		if m.cut.Load() || n.firewall.Load().matches(m, data[:size]) {
			continue
		}
		select {
		case frames <- frame{time.Now().Add(n.delay), data[:size]}:
		default: // lost
		}
	}
}

// deliver hands frames to the machine whose number stands in their address, or to all.
func (n *network) deliver(from *machine, frames <-chan frame) {
	for f := range frames {
		time.Sleep(time.Until(f.due))
		toAll := f.data[0]&1 == 1
		for _, m := range n.machines {
			if n.split.Load() && m != n.user() && from != n.user() {
				continue
			}
			if m != from && !m.cut.Load() && (toAll || int(f.data[5]) == m.number) {
				_, _ = m.card.Write(f.data) // a network loses what it cannot deliver
			}
		}
	}
}

// user returns the machine on which the clients run.
func (n *network) user() *machine { return n.machines[len(hosts)] }

// hold keeps a fault switched on for a duration.
func hold(fault *atomic.Bool, d time.Duration) {
	fault.Store(true)
	time.Sleep(d)
	fault.Store(false)
}

// inOwnNetwork runs this program again, in namespaces of its own, and returns its exit code.
func inOwnNetwork() int {
	cmd := exec.Command(os.Args[0], os.Args[1:]...)
	cmd.Env = append(os.Environ(), inside+"=1")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
	runtime.LockOSThread() // it is this thread whose death would end the program
	err := cmd.Run()
	if cmd.ProcessState == nil {
		fmt.Fprintln(os.Stderr, "machines: it needs root:", err)
		return 1
	}
	return cmd.ProcessState.ExitCode()
}
