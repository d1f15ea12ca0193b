//go:build packages

package packages

import (
	"os"
	"regexp"
	"testing"
)

// onPage returns what the pattern's group matches in a page of docs/operate.
func onPage(t *testing.T, name, pattern string) string {
	t.Helper()
	page, err := os.ReadFile("../../../docs/operate/" + name)
	if err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile(pattern).FindSubmatch(page)
	if found == nil {
		t.Fatalf("nothing in docs/operate/%s matches %s", name, pattern)
	}
	return string(found[1])
}

// start runs a command line that ends in raftbank start, without a terminal, and waits until the
// bank is ready. The command must exec raftbank. stop sends it SIGTERM, after which it must exit
// with 0 and leave no server running.
func (m *machine) start(command string) (stop func()) {
	m.t.Helper()
	m.want(`rm -f /start.*; touch /start.log
		(set +e; ` + command + ` & echo $! >/start.pid; wait $!; echo $? >/start.exit) </dev/null >>/start.log 2>&1 &
		until grep -q ' is ready at ' /start.log || [ -e /start.exit ]; do sleep 0.1; done
		cat /start.log; [ ! -e /start.exit ]`)
	return func() {
		m.t.Helper()
		m.want("kill -TERM $(cat /start.pid); until [ -s /start.exit ]; do sleep 0.1; done; cat /start.log; grep -x 0 /start.exit")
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
	stop := m.start(command)
	m.payAndRestart("curl -sS --fail-with-body http://localhost:9000", func() {
		stop()
		stop = m.start(command)
	})
	stop()
	m.want("rm -r /empty")
}
