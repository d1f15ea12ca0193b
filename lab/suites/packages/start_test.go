//go:build packages

package packages

import (
	"os"
	"regexp"
	"testing"
)

// installPage returns what the pattern's group matches in docs/operate/install.md.
func installPage(t *testing.T, pattern string) string {
	t.Helper()
	page, err := os.ReadFile("../../../docs/operate/install.md")
	if err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile(pattern).FindSubmatch(page)
	if found == nil {
		t.Fatalf("nothing in docs/operate/install.md matches %s", pattern)
	}
	return string(found[1])
}

// start runs a command line that ends in raftbank start, without a terminal, and waits until the
// bank is ready. It returns what was printed. The command must exec raftbank, or fork it as its
// only child if forks is true. stop sends it SIGTERM, after which it must exit with 0 and leave no
// server running.
func (m *machine) start(command string, forks bool) (printed string, stop func()) {
	m.t.Helper()
	printed = m.want(`rm -f /start.*; touch /start.log
		(set +e; ` + command + ` & echo $! >/start.pid; wait $!; echo $? >/start.exit) </dev/null >>/start.log 2>&1 &
		until grep -q ' is ready at ' /start.log || [ -e /start.exit ]; do sleep 0.1; done
		cat /start.log; [ ! -e /start.exit ]`)
	pid := "$(cat /start.pid)"
	if forks {
		pid = "$(grep -ls \"^PPid:.$(cat /start.pid)$\" /proc/[0-9]*/status | cut -d / -f 3)"
	}
	return printed, func() {
		m.t.Helper()
		m.want("kill -TERM " + pid + "; until [ -s /start.exit ]; do sleep 0.1; done; cat /start.log; grep -x 0 /start.exit")
		m.want("! grep -qs raftbank /proc/[0-9]*/comm")
	}
}

// payAndRestart opens an account and pays into it over HTTP, restarts the bank, and expects the
// same balance, also after the payment is sent again. curl is a command line that ends in the
// bank's URL.
func (m *machine) payAndRestart(curl string, restart func()) {
	m.t.Helper()
	const balance = `"balance":"10000"`
	deposit := curl + `/v1/transfers/deposit-1 -X PUT --json '{"parts":[{"from":"@world","to":"alice:eur","amount":"10000"}]}'`
	m.want(curl + `/v1/accounts/alice:eur -X PUT --json '{"currency":"EUR"}'`)
	m.want(deposit, `"status":"committed"`)
	m.want(curl+"/v1/accounts/alice:eur", balance)
	restart()
	m.want(curl+"/v1/accounts/alice:eur", balance)
	m.want(deposit, `"status":"committed"`)
	m.want(curl+"/v1/accounts/alice:eur", balance)
}

// startFromPackage runs raftbank start as an ordinary user in an empty directory.
func startFromPackage(m *machine) {
	m.t.Helper()
	const command = "setpriv --reuid nobody --regid nogroup --clear-groups env -C /empty raftbank start"
	m.want("install -d -o nobody /empty")
	_, stop := m.start(command, false)
	m.payAndRestart("curl -sS --fail-with-body http://localhost:9000", func() {
		stop()
		_, stop = m.start(command, false)
	})
	stop()
	m.want("rm -r /empty")
}

// startFromImage runs the page's docker run command for raftbank start. run is a command line that
// runs the image's entry point as process 1, and execute one that runs any program in the image.
func startFromImage(m *machine, run, execute string) {
	m.t.Helper()
	command := run + " " + installPage(m.t, `(?m)^docker run .* raftbank (start.*)$`)
	token := "/image" + installPage(m.t, `(?m)^docker cp bank:(\S+) `)
	printed, stop := m.start(command, true)
	pin := regexp.MustCompile(`sha256//[A-Za-z0-9+/=]+`).FindString(printed)
	if pin == "" {
		m.t.Fatal("start printed no fingerprint")
	}
	// The machine has a network of its own. This address stands for the container's.
	m.want("ip address add 192.0.2.1/32 dev lo")
	const url = "https://192.0.2.1:9000"
	m.want("curl -sS -k -o /dev/null -w 'status %{http_code}' "+url+"/v1/accounts/1", "status 401")
	m.want("! curl -sS --fail http://192.0.2.1:9000/v1/accounts/1")
	m.payAndRestart(`curl -sS --fail-with-body -k --pinnedpubkey `+pin+` -H "Authorization: Bearer $(cat `+token+`)" `+url, func() {
		stop()
		_, stop = m.start(command, true)
	})
	m.want(execute+" "+installPage(m.t, `(?m)^docker exec bank (raftbank status.*)$`), "leader")
	m.want(execute + " " + installPage(m.t, `(?m)^docker exec bank (raftbank token .*)$`) + "; [ -s shop.token ]")
	stop()
}
