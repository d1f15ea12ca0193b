//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"raftbank/internal/config"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

func (b *bank) freePort() int {
	b.t.Helper()
	ports, err := freeport.Take(1)
	b.must(err)
	return ports[0]
}

// restartWithMetrics stops a server, starts it again, and returns the URL of its metrics port.
func (b *bank) restartWithMetrics(server int) string {
	b.t.Helper()
	addr := fmt.Sprint("127.0.0.1:", b.freePort())
	b.Server(server).Stop(syscall.SIGTERM)
	b.Env = []string{"RAFTBANK_METRICS=" + addr}
	b.must(b.Start(server))
	b.Env = nil
	return "http://" + addr
}

func (b *bank) untilReady(url string) {
	b.t.Helper()
	b.until("/readyz succeeds", func() (bool, string) {
		got := fetch(url + "/readyz")
		return strings.TrimSpace(got) == "ok", got
	})
}

func TestLostPaymentIsReported(t *testing.T) {
	t.Parallel()
	b := newAgedBank(t)
	b.pay(1)
	b.must(b.Kill(3))
	b.serving(1, 2)
	b.pay(1)
	b.must(b.Kill(1, 2))
	var urls []string
	for _, server := range []int{1, 2} {
		b.damageLastPayment(server)
		urls = append(urls, b.restartWithMetrics(server))
	}
	b.must(b.Start(3))
	b.want(0, "status -o table --wait=2m", "may be lost", "with the same ids", "Readers of events", "may be stopped now: yes")
	if b.hasLastPayment() {
		t.Fatal("the damaged blocks did not have the payment")
	}
	reporters := 0
	for i, url := range urls {
		b.untilReady(url)
		logged := strings.Contains(b.Server(i+1).Log(), "event=possible_loss")
		metric := fmt.Sprintf(`raftbank_server_possible_loss_since_timestamp_seconds{server="%d",shard="C1"} `, i+1)
		page := fetch(url + "/metrics")
		if !strings.Contains(page, metric) || strings.Contains(page, metric+"0\n") == logged {
			t.Errorf("server %d has logged a loss: %t, and its metrics are:\n%s", i+1, logged, page)
		}
		if logged {
			reporters++
		}
	}
	if reporters == 0 {
		t.Errorf("no server has logged the loss:\n%s\n%s", b.Server(1).Log(), b.Server(2).Log())
	}
}

func TestInvalidConfigurationForbidsARestart(t *testing.T) {
	t.Parallel()
	b := newAgedBank(t)
	valid := config.Format(b.Topology)
	b.Configs = map[int]string{3: b.write("third.toml", valid)}
	url := b.restartWithMetrics(3)
	b.want(0, "status --wait=2m")
	status := func() string { return b.want(0, "status -o table").Out }

	b.write("third.toml", "colour = 1\n"+valid)
	b.untilText("server 3 of C1 would not start again", status)
	b.want(0, "status -o table", "third.toml:1", "may be stopped now: no")
	b.want(4, "status --wait=1s")
	b.untilReady(url)

	b.write("third.toml", valid)
	b.untilText("may be stopped now: yes", status)
}

// Backups, audits and payments add nothing to a log, and a restart does not log them either.
func TestRoutineIsNotLogged(t *testing.T) {
	t.Parallel()
	b := newAgedBankOf(t, 1, "--log-format=json")
	port := b.freePort()
	web, err := process.Start(binary, filepath.Join(b.Dir, "client.log"), nil,
		"client", "--serve", "--port", fmt.Sprint(port), "--config", b.Config, "--log-format=json")
	b.must(err)
	defer web.Kill()
	b.untilText("web console", web.Log)
	b.pay(1)
	before := len(logMessages(t, b.Server(1).Log()))
	for range 3 {
		b.pay(1)
		b.want(0, "backup "+filepath.Join(b.Dir, "backups"))
		b.want(0, "audit")
	}
	if routine := logMessages(t, b.Server(1).Log())[before:]; len(routine) > 0 {
		t.Errorf("routine work has logged %q", routine)
	}
	if messages := logMessages(t, web.Log()); len(messages) != 2 {
		t.Errorf("the client server has logged %q, want only its start and the console's address", messages)
	}

	b.Server(1).Stop(syscall.SIGTERM)
	b.must(b.Start(1))
	b.serving(1)
	for _, message := range logMessages(t, b.Server(1).Log())[before:] {
		if strings.Contains(message, "audit") || message == "bank opened" {
			t.Errorf("the restart has logged %q", message)
		}
	}
}

// logMessages returns the messages of a JSON log, which must have times and only the level INFO. It
// skips the fixture's lines, the one on standard output, and what a busy disk can cause.
func logMessages(t *testing.T, log string) (messages []string) {
	t.Helper()
	for line := range strings.Lines(log) {
		if strings.HasPrefix(line, "--- ") || strings.HasPrefix(line, "server 1 of C1") || strings.Contains(line, "disk") {
			continue
		}
		var record struct{ Time, Level, Msg string }
		if err := json.Unmarshal([]byte(line), &record); err != nil || record.Time == "" || record.Level != "INFO" {
			t.Errorf("unexpected line in the log: %s", line)
		}
		messages = append(messages, record.Msg)
	}
	return messages
}
