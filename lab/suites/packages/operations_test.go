//go:build packages

package packages

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// order has every title in docs/operate that has commands under it. The titles of one page keep
// their order, and each page comes where the bank is in the state that it needs.
var order = []string{
	"Create the configuration and the key",
	"Start the servers",
	"Make a first payment",
	"Start the client server",
	"Take a backup",
	"Start the backup service",
	"Verify the backups in the bucket",
	"Prune every day",
	"Upgrade one machine at a time",
	"Finish the upgrade",
	"Keep the host name",
	"Use another address",
	"Introduce the new key",
	"Sign with the new key",
	"Replace the tokens and drop the old key",
	"Restore the data",
	"Switch to the new bank",
	"Resume webhooks",
	"Rebuild the bank from the remaining machine",
	"Decide whether to split",
	"Start the new servers",
	"Split the cluster",
	"Give each busy shop a sales account",
	"Let a token pay from one account",
	"Set a daily budget",
	"Move a bank from one machine to three",
}

// block is a block of commands on a page.
type block struct{ title, commands string }

// blocksOf finds the blocks of a page. The title of a block is the heading above it.
func blocksOf(page string) (all []block) {
	title, open := "", false
	for line := range strings.Lines(page) {
		switch found := regexp.MustCompile(`^#+ (.+)`).FindStringSubmatch(line); {
		case line == "```sh\n":
			all, open = append(all, block{title: title}), true
		case line == "```\n":
			open = false
		case open:
			all[len(all)-1].commands += line
		case found != nil:
			title = found[1]
		}
	}
	return all
}

// printed are the commands that a command has printed for people to type: the lines set in below one that ends with a colon.
func printed(said string) (commands string) {
	below := false
	for line := range strings.Lines(said) {
		switch in := strings.HasPrefix(line, "  "); {
		case !in:
			below = strings.HasSuffix(line, ":\n")
		case below:
			commands += strings.TrimSpace(line) + "\n"
		}
	}
	return commands
}

// occasion is what has happened when people need the commands under a title of the page, and what the page promises of them.
type occasion struct {
	before func(*site)
	says   string                     // the commands must print this
	after  func(s *site, said string) // said is the output of the last block
}

// occasions are by title. Commands under another one are run as they are.
var occasions = map[string]occasion{
	"Make a first payment": {after: func(s *site, _ string) {
		s.want("raftbank balance user-42:eur", "50.00")
		// What init prints makes a bank as well. This one has the numbered accounts that later checks use.
		s.each("systemctl stop 'raftbank@*'; rm -r /etc/raftbank/* /var/lib/raftbank/* /etc/systemd/system/*.wants/raftbank@*")
		s.run(printed(s.run("rm -r raftbank-machines; unset RAFTBANK_CONFIG; raftbank init --clusters 1 --hosts " + strings.Join(hosts, ","))))
		s.want("raftbank balance 102", " 10")
		for _, name := range hosts {
			s.without(name, 1)
		}
	}},
	"Start the client server": {says: `"status":"committed"`, after: func(s *site, _ string) {
		s.want("raftbank balance alice:eur", "100.00")
		s.followGuide()
		a := s.machines["a.example"]
		a.want("curl --silent --show-error --fail --retry 30 --retry-delay 1 --insecure https://localhost:9000/readyz", "ok")
		// It and the servers' figures are opened to others.
		a.want(`cd /etc/systemd/system; mkdir raftbank@.service.d raftbank-client.service.d
			printf '[Service]\nEnvironment=RAFTBANK_METRICS=0.0.0.0\n' >raftbank@.service.d/override.conf
			printf '[Service]\nEnvironment=RAFTBANK_LISTEN=0.0.0.0\n' >raftbank-client.service.d/override.conf
			systemctl daemon-reload; systemctl restart 'raftbank*'`)
		s.operator.want("curl --silent --show-error --fail --retry 30 --retry-delay 1 --insecure https://a.example:9000/readyz http://a.example:9101/metrics", "ok", "raftbank_server_serving")
	}},
	"Take a backup": {
		before: func(s *site) { s.want(early, "COMMITTED") },
		says:   "totals match the audit",
		after:  func(s *site, _ string) { s.want("raftbank status", "Last backup: ") },
	},
	"Start the backup service": {
		before: (*site).createBucket,
		after: func(s *site, _ string) {
			s.machines["b.example"].want(`until curl --silent --fail 127.0.0.1:9097/readyz; do sleep 0.2; done
				journalctl -u raftbank-backup | grep 'took the first backup'
				pid=$(systemctl show --value --property MainPID raftbank-backup)
				reads() { nsenter --mount --root --target $pid setpriv --reuid $(stat --format %u /proc/$pid) --clear-groups --regid nogroup cat "$1" >/dev/null; }
				reads /etc/raftbank/backup.token
				if reads /etc/raftbank/bank.key; then echo "the backup service can read bank.key"; exit 1; fi
				# The restore must find no later backup.
				systemctl disable --now raftbank-backup; rm -r /var/lib/raftbank-backup /etc/raftbank/backup.*`)
		},
	},
	"Verify the backups in the bucket": {says: "totals match the audit", after: func(s *site, _ string) { s.want(late, "COMMITTED") }},
	"Prune every day": {
		before: func(s *site) { s.run("cp backup.env prune.env") },
		after: func(s *site, _ string) {
			s.machines["c.example"].want("systemctl is-active raftbank-prune.timer")
			s.machines["a.example"].want("systemctl is-active raftbank-renew.timer; systemctl start --wait raftbank-renew")
		},
	},
	"Upgrade one machine at a time": {
		before: func(s *site) {
			s.giveNext()
			s.served = s.customer()
		},
	},
	"Finish the upgrade": {
		says: "The upgrade is finished",
		after: func(s *site, _ string) {
			s.each("dpkg-query --show raftbank | grep -F " + next)
			s.each("! ls -l /proc/*/exe | grep 'raftbank (deleted)'") // all run it
			s.served()
		},
	},
	"Keep the host name": {
		before: func(s *site) { s.boot("c.example") },
		says:   "Any one machine may be stopped now: yes",
		after:  func(s *site, _ string) { s.without("a.example", 1) },
	},
	"Use another address": {
		before: func(s *site) {
			s.machines["c.example"].burn()
			delete(s.machines, "c.example")
			s.boot("g.example")
			s.run("cp raftbank-machines/bank.toml stale.toml")
			s.served = s.unrestarted("a.example", "b.example")
		},
		says: "Any one machine may be stopped now: yes",
		after: func(s *site, _ string) {
			s.want("raftbank status --wait; raftbank status --wait --config stale.toml -o plain", "g.example:9003")
			s.machines["a.example"].want("journalctl -u raftbank-client", "Loaded a new address for server 3: g.example:9003")
			s.served()
			s.moveBack()
		},
	},
	"Introduce the new key": {
		before: func(s *site) { s.run("cp admin.token old.token") },
		says:   "Step 2 changes the TLS fingerprint to sha256//",
	},
	"Sign with the new key": {says: "Step 2 of 3"},
	"Replace the tokens and drop the old key": {
		after: func(s *site, _ string) {
			s.want("raftbank balance 107", " 13")
			s.followGuide() // with the new tokens
			s.run("code=0; raftbank balance 107 --token-file old.token || code=$?; [ $code = 6 ] # not authorised")
		},
	},
	"Restore the data": {
		before: func(s *site) {
			s.sendWebhooks()
			s.boot(hosts...)
			s.run("unset $(cut -d = -f 1 backup.env)") // as in a new shell
		},
		after: func(s *site, said string) {
			s.run(printed(said))
			s.want("raftbank balance 107", " 12")
			s.want(early, "already COMMITTED")
			s.want(late, "COMMITTED")
			s.want("raftbank balance 107", " 13")
		},
	},
	"Switch to the new bank": {says: "none lost, none added", after: func(s *site, _ string) {
		s.followGuide()
		s.machines["b.example"].want("until curl --silent --fail 127.0.0.1:9097/readyz; do sleep 0.2; done")
		s.want(`echo "$BACKUP_TO."; raftbank backup verify "$BACKUP_TO"`, "-2.", "totals match the audit")
	}},
	"Resume webhooks": {after: (*site).checkWebhooksResumed},
	"Rebuild the bank from the remaining machine": {
		before: func(s *site) {
			s.want("raftbank check conservation", "OK") // so all servers have all that was paid
			s.boot("a.example", "b.example")
		},
		after: func(s *site, said string) {
			s.install("a.example", "b.example")
			s.run(printed(said))
			s.want("raftbank balance 107", " 13")
			s.want("raftbank audit", "none lost, none added")
			s.without("c.example", 1)
		},
	},
	"Move a bank from one machine to three": {before: (*site).runLocalBank, says: "nothing is lost", after: (*site).checkMoved},
	"Decide whether to split": {
		before: func(s *site) {
			s.run("cp rescued/bank.* raftbank-machines; cp $RAFTBANK_TOKEN_FILE new.token; mv new.token admin.token\n" +
				"export RAFTBANK_CONFIG=$PWD/raftbank-machines/bank.toml RAFTBANK_TOKEN_FILE=$PWD/admin.token")
			s.boot(newHosts...)
			s.served = s.customer()
		},
	},
	"Split the cluster": {
		says: "Split C1 into C1 and C2",
		after: func(s *site, _ string) {
			s.served()
			s.machines["d.example"].want("systemctl stop raftbank@4")
			s.want("raftbank transfer 900 107 1 --config rescued/bank.toml", "COMMITTED") // a file without the split
			s.want("raftbank audit", "C2", "none lost, none added")

			// A renewal needs the revocations of the new cluster too.
			const renew = "raftbank token renew admin.token --config rescued/bank.toml"
			s.machines["e.example"].want("systemctl stop raftbank@5")
			s.operator.want("cd; until ! "+renew+"; do sleep 0.2; done", "C2: no leader has answered")
			s.machines["e.example"].want("systemctl start raftbank@5")
			s.want(renew, "is not due")
		},
	},
	"Give each busy shop a sales account": {
		before: func(s *site) {
			s.run("raftbank account open ana:eur --currency EUR; raftbank transfer @world ana:eur 20.00")
		},
		after: func(s *site, _ string) { s.want("raftbank balance @sales:bakery", "9.60") },
	},
	"Set a daily budget": {
		before: func(s *site) { s.want("raftbank transfer goodwill.kim:eur ana:eur 35.00", "COMMITTED") },
		after:  func(s *site, _ string) { s.want("raftbank transfer goodwill.kim:eur ana:eur 200.00", "COMMITTED") },
	},
}

const (
	// Two payments, before and after a backup.
	early = "raftbank transfer 7 107 2 --id early"
	late  = "raftbank transfer 7 107 1 --id late"
	// next is the version of the package to which the bank is upgraded.
	next = "999"
)

// without stops a machine's servers, and checks that every cluster still serves. Each cluster has
// 1,000 numbered accounts and three servers.
func (s *site) without(name string, clusters int) {
	s.t.Helper()
	s.machines[name].want("systemctl stop 'raftbank@*'")
	start := "systemctl start"
	for c := range clusters {
		payer := 1000*c + 1
		payee := 1000*((c+1)%clusters) + 2
		s.want(fmt.Sprintf("raftbank transfer %d %d 1; raftbank transfer %[2]d %[1]d 1", payer, payee), "COMMITTED")
		start += fmt.Sprintf(" raftbank@%d", 3*c+slices.Index(hosts, name)+1)
	}
	s.machines[name].want(start)
	s.run("raftbank status --wait")
}

// unrestarted returns a function that checks that the machines still run the same raftbank processes.
func (s *site) unrestarted(names ...string) (check func()) {
	processes := func() (ids string) {
		for _, name := range names {
			ids += s.machines[name].want("systemctl show --property MainPID 'raftbank*' | sort", "MainPID=")
		}
		return ids
	}
	before := processes()
	return func() {
		if after := processes(); after != before {
			s.t.Errorf("a service was restarted. Before:\n%s\nAfter:\n%s", before, after)
		}
	}
}

// moveBack moves the server of g.example to a new c.example, which the later commands need. It
// keeps its data this time.
func (s *site) moveBack() {
	s.t.Helper()
	s.boot("c.example")
	s.install("c.example")
	s.want(`ssh root@g.example 'systemctl stop "raftbank@*"'
		ssh root@g.example tar -C /var/lib -c raftbank | ssh root@c.example tar -C /var/lib -x
		cp stale.toml raftbank-machines/bank.toml
		scp raftbank-machines/bank.* root@c.example:/etc/raftbank/
		for m in a b; do scp raftbank-machines/bank.toml root@$m.example:/etc/raftbank/; done
		ssh root@c.example systemctl enable --now raftbank@3
		raftbank status --wait`, "Any one machine may be stopped now: yes")
	s.machines["g.example"].burn()
	delete(s.machines, "g.example")
}

// followGuide sends the first requests of docs/guide/payments.md, which open accounts and pay from @world,
// with the application's token to the client server that the page has set up.
func (s *site) followGuide() {
	s.t.Helper()
	guide, err := os.ReadFile("../../../docs/guide/payments.md")
	if err != nil {
		s.t.Fatal(err)
	}
	requests := slices.DeleteFunc(blocksOf(string(guide)), func(b block) bool { return !strings.Contains(b.commands, "$BANK/v1/") })
	if len(requests) < 2 {
		s.t.Fatal("docs/guide/payments.md has fewer than two blocks of requests to $BANK/v1/")
	}
	token := s.operator.want("cat ~/shop.token")
	s.machines["a.example"].want(`BANK=https://localhost:9000
		curl() { command curl -sS --fail-with-body --insecure -H 'Authorization: Bearer `+token+`' "$@"; }
		`+requests[0].commands+requests[1].commands, `"status":"committed"`)
}

// customer pays until the returned function is called, which checks that every payment was made.
func (s *site) customer() (end func()) {
	s.t.Helper()
	s.operator.want("cp ~/raftbank-machines/bank.toml ~/admin.token /tmp; rm -f /tmp/enough")
	cmd := s.operator.command(context.Background(), "RAFTBANK_CONFIG=/tmp/bank.toml", "RAFTBANK_TOKEN_FILE=/tmp/admin.token", "sh", "-euc",
		"while [ ! -e /tmp/enough ]; do raftbank transfer 902 102 1; raftbank transfer 102 202 1; raftbank transfer 202 902 1; sleep 0.2; done")
	var said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &said, &said
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	return func() {
		s.operator.want("touch /tmp/enough")
		if err := cmd.Wait(); err != nil {
			s.t.Errorf("a customer: %v\n%s", err, &said)
		}
		s.t.Logf("the customer paid %d times", strings.Count(said.String(), "committed"))
	}
}

// each runs lines on every machine of the bank.
func (s *site) each(lines string) {
	s.t.Helper()
	for _, name := range hosts {
		s.machines[name].want(lines)
	}
}

// install brings the package to new machines.
func (s *site) install(names ...string) {
	s.t.Helper()
	s.run("for m in " + strings.Join(names, " ") + `; do
  ssh-keygen -R $m
  scp raftbank.deb root@$m:
  ssh root@$m apt install ./raftbank.deb
done
`)
}

// giveNext gives the operator the next version of the package.
func (s *site) giveNext() {
	s.t.Helper()
	packaging(s.t, "cd "+s.operator.files+" && dpkg-deb --raw-extract raftbank.deb next && sed -i 's/^Version:.*/Version: "+next+
		"/' next/DEBIAN/control && dpkg-deb -Zgzip --build next raftbank.deb && rm -r next")
	s.operator.want("cp /packages/raftbank.deb ~")
}

// blocksByTitle reads the commands of the pages in docs/operate, and checks that order has exactly
// their titles. It leaves out install.md, whose commands TestDebianPackage and TestImage run, and
// kubernetes.md, which lab/suites/kube runs.
func blocksByTitle(t *testing.T) map[string][]string {
	t.Helper()
	pages, err := filepath.Glob("../../../docs/operate/*.md")
	if err != nil {
		t.Fatal(err)
	}
	commands := map[string][]string{}
	pageOf := map[string]string{}
	for _, name := range pages {
		base := filepath.Base(name)
		if base == "install.md" || base == "kubernetes.md" {
			continue
		}
		page, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		previous := 0
		for _, b := range blocksOf(string(page)) {
			at := slices.Index(order, b.title)
			if at < previous {
				t.Fatalf("%s: the title %q is missing from order, or out of place", name, b.title)
			}
			if other := pageOf[b.title]; other != "" && other != name {
				t.Fatalf("both %s and %s have commands under %q", other, name, b.title)
			}
			previous = at
			pageOf[b.title] = name
			commands[b.title] = append(commands[b.title], b.commands)
		}
	}
	for _, title := range slices.AppendSeq(slices.Clone(order), maps.Keys(occasions)) {
		if commands[title] == nil {
			t.Fatalf("no page has commands under %q any more", title)
		}
	}
	return commands
}

// TestOperations runs the sh blocks of the pages in docs/operate, in one shell.
func TestOperations(t *testing.T) {
	needDebian(t)
	blocks := blocksByTitle(t)
	dir := t.TempDir()
	debianPackage(t, dir)
	packaging(t, "mv "+dir+"/*.deb "+dir+"/raftbank.deb")
	s := newSite(t, filepath.Join(dir, "raftbank.deb"))
	for _, title := range order {
		o := occasions[title]
		if o.before != nil {
			o.before(s)
		}
		var said []string
		for _, commands := range blocks[title] {
			said = append(said, s.run(commands))
		}
		if !strings.Contains(strings.Join(said, ""), o.says) {
			t.Errorf("%s: the commands did not print %q", title, o.says)
		}
		if o.after != nil {
			o.after(s, said[len(said)-1])
		}
	}
}
