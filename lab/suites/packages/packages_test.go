//go:build packages

package packages

import (
	"bufio"
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
)

// lineBound is how long one line may take on a machine.
const lineBound = time.Minute

// oneServer is the configuration of a bank with one server.
const oneServer = `opening_balance = 10
[[cluster]]
shard = 1
accounts = "1-1000"
  [[cluster.server]]
  id = 1
  addr = "127.0.0.1:9001"
`

// machine is a copy of this machine.
type machine struct {
	t     *testing.T
	files string   // directory that it has as /packages
	pid   string   // of its first process
	root  []string // command that makes another one run as root
	burn  func()   // ends it
}

// boot starts a machine that ends with the test.
func boot(t *testing.T) *machine {
	t.Helper()
	var sudo []string
	if os.Getuid() != 0 {
		sudo = []string{"sudo", "-n"}
	}
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "files"), 0o755); err != nil { // this user writes there
		t.Fatal(err)
	}
	args := append(sudo, "unshare", "--mount", "sh", "machine.sh", dir)
	cmd := exec.Command(args[0], args[1:]...)
	var errs bytes.Buffer
	cmd.Stderr = &errs
	stdin, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	pid, err := bufio.NewReader(stdout).ReadString('\n')
	m := &machine{t: t, files: filepath.Join(dir, "files"), pid: strings.TrimSpace(pid), root: sudo}
	m.burn = sync.OnceFunc(func() {
		_ = stdin.Close() // ends it
		if err := cmd.Wait(); err != nil {
			t.Errorf("the copy of this machine: %v\n%s", err, &errs)
		}
	})
	t.Cleanup(m.burn)
	if err != nil {
		t.Fatal("no copy of this machine can be started: it takes Linux, systemd, and root or a sudo that asks for no password")
	}
	if _, err := process.Await(lineBound, "systemd starts", func() (bool, string) {
		out, err := m.run("systemctl start basic.target")
		return err == nil, out
	}); err != nil {
		t.Fatal(err)
	}
	return m
}

// command is one that runs on the machine, as root.
func (m *machine) command(ctx context.Context, args ...string) *exec.Cmd {
	args = slices.Concat(m.root, []string{"nsenter", "--all", "--root", "--wd", "--target", m.pid,
		"env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root"}, args)
	return exec.CommandContext(ctx, args[0], args[1:]...)
}

// run types lines on the machine. Error: the last one failed.
func (m *machine) run(lines string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), lineBound)
	defer cancel()
	out, err := m.command(ctx, "sh", "-euc", lines).CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

// want runs lines that must end well and print all of the texts.
func (m *machine) want(lines string, texts ...string) string {
	m.t.Helper()
	out, err := m.run(lines)
	m.t.Logf("# %s\n%s", lines, out)
	for _, text := range append(texts, "") {
		if err != nil || !strings.Contains(out, text) {
			journal, _ := m.run("journalctl --no-pager --lines 40")
			m.t.Fatalf("%v; want %q. The machine's journal:\n%s", err, text, journal)
		}
	}
	return out
}

// packaging runs a script of the repository, and returns what it prints.
func packaging(t *testing.T, line string) string {
	t.Helper()
	cmd := exec.Command("sh", "-euc", line)
	cmd.Dir = "../../.."
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", line, err, out)
	}
	return strings.TrimSpace(string(out))
}

// debianPackage puts this machine's package into dir. It builds one unless $RELEASE_DIR has the
// files of packaging/release.sh.
func debianPackage(t *testing.T, dir string) {
	t.Helper()
	if os.Getenv("RELEASE_DIR") == "" {
		packaging(t, "packaging/deb.sh '' "+dir)
		return
	}
	packaging(t, `cp "$RELEASE_DIR"/*_"$(dpkg --print-architecture)".deb `+dir)
}

func needDebian(t *testing.T) {
	if _, err := exec.LookPath("dpkg"); err != nil {
		t.Skip("this system has no Debian packages")
	}
}

func TestDebianPackage(t *testing.T) {
	needDebian(t)
	m := boot(t)
	debianPackage(t, m.files)
	m.want("if command -v lintian; then lintian --allow-root --fail-on error,warning /packages/*.deb; fi")

	// The package replaces that of the first packaged release, and starts nothing.
	m.want(`rm -rf /var/lib/apt/lists /var/lib/man-db/auto-update # they only take time
		mkdir -p /old/DEBIAN; dpkg-deb --field /packages/*.deb | sed 's/^Version:.*/Version: 0.2.0/' >/old/DEBIAN/control
		dpkg-deb --build /old /old.deb; dpkg --install /old.deb; rm -r /old /old.deb`)
	m.want("cd /packages; "+onPage(t, "install.md", `(?m)^sudo (apt install .*)$`), "1 upgraded")
	m.want("dpkg-query --show --showformat '${Depends}' raftbank", "ca-certificates", "tzdata")
	version := m.want("dpkg-query --show --showformat '${Version}' raftbank")
	m.want("raftbank version", "raftbank "+version+" (")
	m.want("raftlab version", "raftlab "+version)
	m.want("systemctl list-units --all 'raftbank*'", "0 loaded units")
	m.want("systemd-analyze verify raftbank@1.service raftbank-client.service raftbank-webhook.service raftbank-backup.service " +
		"raftbank-renew.service raftbank-renew.timer raftbank-prune.service raftbank-prune.timer")
	m.want("gzip -dc /usr/share/man/man1/raftbank.1.gz | grep -e ^.SH -e '^raftbank server'", "raftbank server ID [PORT]", ".SH USAGE")
	// The documentation keeps its folders, so that its relative links work.
	m.want("cd /usr/share/doc/raftbank/operate; ls deploy.md ../README.md ../guide/accounts.md ../reference/commands.md " +
		"../releases/README.md ../internals/protocol.md ../internals/protocol/*.md ../internals/formats/*.md " +
		"../alerts.yml ../openapi.json ../pictures/payment.png")
	m.want("bash -c '. /usr/share/bash-completion/completions/raftbank'")

	startFromPackage(m)

	// An operator makes a bank. The units run it.
	m.want("cat >/etc/raftbank/bank.toml <<END\n" + oneServer + "END")
	m.want("raftbank init --config /etc/raftbank/bank.toml --key-file /etc/raftbank/bank.key")
	m.want("umask 077; raftbank token create http --rights transfer --key-file /etc/raftbank/bank.key >/etc/raftbank/client.token")
	m.want("systemctl enable --now raftbank@1 raftbank-client")
	const transfer = "raftbank transfer 1 2 3 --config /etc/raftbank/bank.toml --token-file /etc/raftbank/client.token --id "
	m.want(transfer + "first")
	m.want("curl --silent --show-error --fail --retry 30 --retry-delay 1 --insecure https://127.0.0.1:9000/readyz", "ok")
	m.want("raftbank status -o json --config /etc/raftbank/bank.toml --token-file /etc/raftbank/client.token", `"version":"`+version+`"`)
	m.want("curl --silent --show-error --fail 127.0.0.1:9101/metrics | grep build_info", `version="`+version+`"`)
	m.want("stat --format %U /proc/$(systemctl show --value --property MainPID raftbank@1)", "raftbank")

	// The webhook service reads the bank's events. The client server, which expects TLS, is its failing receiver.
	m.want(`cd /etc/raftbank; cp client.token webhook.token
		printf '[[endpoint]]\nname="a"\nurl="http://127.0.0.1:9000/"\nstart="beginning"\nsecret="whsec_%s"\n' "$(head -c 32 /dev/urandom | base64)" >webhooks.toml
		systemctl start raftbank-webhook
		until curl --silent 127.0.0.1:9098/metrics | grep '^raftbank_webhook_failures_total.* [1-9]'; do sleep 0.1; done`)
	// It reads its own token, and no credential that can move money.
	m.want(`cd /etc/raftbank; pid=$(systemctl show --value --property MainPID raftbank-webhook)
		reads() { nsenter --mount --root --target $pid setpriv --reuid $(stat --format %u /proc/$pid) --clear-groups --regid nogroup cat "$1" >/dev/null; }
		reads $PWD/webhook.token
		for secret in $PWD/client.token $PWD/bank.key /proc/$(systemctl show --value --property MainPID raftbank-client)/root$PWD/client.token; do
		  if reads $secret; then echo "the webhook service can read $secret"; exit 1; fi
		done
		systemctl stop raftbank-webhook; rm -r /var/lib/raftbank-webhook webhooks.toml webhook.token`)

	// An upgrade lets the server run. The operator restarts it.
	const running = "systemctl show --value --property MainPID raftbank@1 raftbank-client"
	before := m.want(running)
	m.want("dpkg --no-triggers --install /packages/*.deb")
	if after := m.want(running); after != before {
		t.Errorf("an upgrade of the package restarted servers: processes %q became %q", before, after)
	}
	m.want("systemctl restart raftbank@1; until curl --silent --fail 127.0.0.1:9101/readyz; do sleep 0.1; done", "ok")
	m.want(transfer + "second")

	// Without the package nothing runs, and the bank's data and key are there.
	m.want("systemctl enable --now raftbank-renew.timer raftbank-prune.timer")
	m.want("dpkg --no-triggers --remove raftbank")
	m.want("! systemctl is-active raftbank-renew.timer raftbank-prune.timer")
	m.want("! grep -qs raftbank /proc/[0-9]*/comm && ! command -v raftbank")
	m.want("dpkg --no-triggers --purge raftbank", "/etc/raftbank was kept", "/var/lib/raftbank was kept")
	const left = "/etc/raftbank\n/var/lib/raftbank"
	if found := m.want("find /etc /usr /var/lib /run -name '*raftbank*' | sort"); found != left {
		t.Errorf("a purge left\n%s\nwant\n%s", found, left)
	}
	m.want("dpkg --no-triggers --install /packages/*.deb && systemctl start raftbank@1")
	m.want("raftbank balance 1 --config /etc/raftbank/bank.toml --token-file /etc/raftbank/client.token | grep -w 4")
}
