//go:build packages

package packages

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
)

// blockBound is how long a block of commands may take.
const blockBound = 2 * time.Minute

// site is the operator's own machine, with a shell, and the machines that it reaches by name. They reach nothing else.
type site struct {
	t        *testing.T
	operator *machine
	machines map[string]*machine // by name
	key      string              // with which the operator comes in
	cards    int                 // network cards made so far
	shell    *os.File            // the operator's end of its terminal
	said     chan string         // what the shell prints
	served   func()              // ends the customer of an upgrade, who must have noticed nothing
}

// The machines' addresses are 192.0.2.1 and up, in the order of allHosts.
var (
	allHosts = []string{"a.example", "b.example", "c.example", "d.example", "e.example", "f.example", "g.example"}
	hosts    = allHosts[:3]  // on which the bank is founded
	newHosts = allHosts[3:6] // onto which it grows
)

// newSite starts all machines. The operator has the package.
func newSite(t *testing.T, deb string) *site {
	s := &site{t: t, machines: map[string]*machine{}, said: make(chan string, 1<<10)}
	s.operator = boot(t)
	s.net(s.operator, "link add net type bridge", "addr add 192.0.2.100/24 dev net", "link set net up")
	s.operator.want(`mkdir -p ~/.ssh; rm -f ~/.ssh/*; ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519
		echo 'StrictHostKeyChecking accept-new' >~/.ssh/config # who comes first says yes
		[ -e /usr/bin/sudo ] || printf '#!/bin/sh\nexec "$@"\n' >/usr/bin/sudo && chmod +x /usr/bin/sudo`)
	s.key = s.operator.want("cat ~/.ssh/id_ed25519.pub")
	if err := exec.Command("cp", deb, s.operator.files).Run(); err != nil {
		t.Fatal(err)
	}
	s.operator.want("cp /packages/raftbank.deb ~")
	s.name(s.operator, "operator")
	s.boot(hosts...)
	s.open()
	return s
}

// boot starts new machines of these names, in place of those that were there. Their ssh opens no sessions of systemd, which take time.
func (s *site) boot(names ...string) {
	s.t.Helper()
	for _, name := range names {
		if m := s.machines[name]; m != nil {
			m.burn()
		}
	}
	fresh := make([]*machine, len(names))
	var wait sync.WaitGroup
	for i := range names {
		wait.Go(func() { fresh[i] = boot(s.t) })
	}
	wait.Wait()
	if s.t.Failed() {
		s.t.FailNow()
	}
	for i, name := range names {
		m, card, number := fresh[i], fmt.Sprint("card", s.cards), slices.Index(allHosts, name)+1
		s.cards++
		s.net(s.operator, "link add "+card+" type veth peer name eth0 netns "+m.pid, "link set "+card+" master net up")
		// A new machine has the old one's hardware address, too, else the others would look for that for up to a minute.
		s.net(m, fmt.Sprintf("link set eth0 address 02:00:00:00:00:%02x", number), fmt.Sprintf("addr add 192.0.2.%d/24 dev eth0", number), "link set eth0 up")
		// An ARP lookup that began while the address was unused would also fail the next connection.
		s.net(s.operator, "neigh flush dev net")
		s.name(m, name)
		m.want(`rm -f /etc/ssh/ssh_host_*; ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
			mkdir -p ~/.ssh; echo '` + s.key + `' >~/.ssh/authorized_keys
			echo 'UsePAM no' >/etc/ssh/sshd_config.d/test.conf; systemctl start ssh`)
		s.machines[name] = m
	}
}

// net sets up a machine's network, from outside.
func (s *site) net(m *machine, lines ...string) {
	s.t.Helper()
	for _, line := range lines {
		args := slices.Concat(m.root, []string{"nsenter", "--net", "--target", m.pid, "ip"}, strings.Fields(line))
		if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
			s.t.Fatalf("ip %s: %v: %s", line, err, out)
		}
	}
}

// name tells a machine its own name and the others'. It finds its own at 127.0.1.1, as Debian writes it. What only takes time goes: lists
// of packages, and the index of the manual.
func (s *site) name(m *machine, own string) {
	text := "127.0.0.1 localhost\n127.0.1.1 " + own + "\n"
	for i, name := range allHosts {
		if name != own {
			text += fmt.Sprintf("192.0.2.%d %s\n", i+1, name)
		}
	}
	m.want("hostname " + own + "; cat >/etc/hosts <<END\n" + text + "END\nrm -rf /var/lib/apt/lists /var/lib/man-db/auto-update")
}

// open opens the operator's shell, on a terminal. It ends at the first command that fails.
func (s *site) open() {
	user, program, err := process.Terminal()
	if err != nil {
		s.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	cmd := s.operator.command(ctx, "TERM=dumb", "NO_COLOR=1", "bash", "--norc", "-e")
	process.OnTerminal(cmd, program)
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	_ = program.Close()
	go func() {
		defer close(s.said)
		for {
			text := make([]byte, 1<<12)
			n, err := user.Read(text)
			if err != nil {
				return // the shell has ended
			}
			s.said <- string(text[:n])
		}
	}()
	s.t.Cleanup(func() {
		cancel()
		_ = user.Close()
		_ = cmd.Wait() // it was killed
	})
	s.shell = user
	s.enter("cd")
}

// enter types a line.
func (s *site) enter(line string) {
	s.t.Helper()
	if _, err := s.shell.WriteString(line + "\n"); err != nil {
		s.t.Fatal(err)
	}
}

// question is what raftbank restore asks, and theBank what the answer is.
const question = "type the old bank's id: "

var theBank = regexp.MustCompile(`Bank ([0-9a-f]+)`)

// want lets the operator's shell run commands that must print all of the texts.
func (s *site) want(commands string, texts ...string) {
	s.t.Helper()
	said := s.run(commands)
	for _, text := range texts {
		if !strings.Contains(said, text) {
			s.t.Fatalf("%s printed no %q", commands, text)
		}
	}
}

// run lets the operator's shell run commands, and returns what it prints.
func (s *site) run(commands string) string {
	s.t.Helper()
	const end = "\x1e"
	if err := os.WriteFile(filepath.Join(s.operator.files, "commands"), []byte(commands), 0o644); err != nil {
		s.t.Fatal(err)
	}
	s.enter(`. /packages/commands; printf '\036'`)
	var said bytes.Buffer
	began, late := time.Now(), time.After(blockBound)
	for {
		select {
		case text, running := <-s.said:
			said.WriteString(text)
			if out, _, done := strings.Cut(said.String(), end); done {
				out = strings.ReplaceAll(out, "\r\n", "\n")
				s.t.Logf("%s\n%s--- %.1f s", commands, out, time.Since(began).Seconds())
				return out
			}
			if id := theBank.FindStringSubmatch(said.String()); id != nil && strings.HasSuffix(said.String(), question) {
				s.enter(id[1])
			}
			if strings.HasSuffix(said.String(), "Split C1? [y/N] ") {
				s.enter("y")
			}
			if running {
				continue
			}
		case <-late:
			s.t.Errorf("not done within %s", blockBound)
		}
		s.t.Fatalf("it failed:\n%s\n%s", commands, &said)
	}
}
