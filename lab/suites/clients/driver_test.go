//go:build clients

package clients

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"slices"
	"sync"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
)

const maxReportBytes = 16 << 20

// call is a line of a driver's input. The driver answers with a line that has the same number, and
// either "result" or "error".
type call struct {
	Number     int             `json:"number"`
	URL        string          `json:"url"`
	Token      string          `json:"token"`
	CAFile     string          `json:"ca_file,omitempty"`
	DeadlineMs int64           `json:"deadline_ms"`
	Method     string          `json:"method"`
	Arguments  []string        `json:"arguments"`
	Fields     json.RawMessage `json:"fields"`
	Take       int             `json:"take,omitempty"`

	NoWaitForHold bool `json:"no_wait_for_hold,omitempty"`
	Combine       bool `json:"combine,omitempty"`

	Transfers []transferCall `json:"transfers,omitempty"` // of the method payTogether

	// Callers makes that many callers share the transfers. Each begins its next call as soon as the
	// last one ends, and adds "elapsed" to the report.
	Callers int `json:"callers,omitempty"`
}

// driver is a process that makes concurrent calls through an SDK. It knows no scenario.
type driver struct {
	ended   chan struct{}
	combine bool // its scenarios run with combining on

	mu      sync.Mutex // guards input and reports
	input   io.Writer
	reports []chan string // by the number of the call
}

func (s sdks) pythonDriver(t *testing.T, mode string) *driver {
	// Each call has a new client, which would be slow to load the system's authorities.
	w := workspace{env: s.python(t)}.with("SSL_CERT_FILE=" + os.DevNull)
	return startDriver(t, w, "python", "testdata/sdk/driver.py", mode)
}

func (s sdks) typescriptDriver(t *testing.T) *driver {
	return startDriver(t, s.typescript(t), "node", "driver/dist/driver.mjs")
}

func startDriver(t *testing.T, w workspace, command ...string) *driver {
	cmd := exec.CommandContext(t.Context(), "env", slices.Concat(w.env, command)...)
	cmd.Dir = w.dir
	cmd.Env = process.CleanEnviron()
	cmd.Stderr = os.Stderr
	input, err := cmd.StdinPipe()
	check(t, err)
	output, err := cmd.StdoutPipe()
	check(t, err)
	check(t, cmd.Start())
	d := &driver{input: input, ended: make(chan struct{})}
	go d.read(t, output)
	t.Cleanup(func() {
		<-d.ended
		_ = cmd.Wait() // the end of the test has killed it
	})
	return d
}

func (d *driver) read(t *testing.T, output io.Reader) {
	defer close(d.ended)
	lines := bufio.NewScanner(output)
	lines.Buffer(nil, maxReportBytes)
	for lines.Scan() {
		var report struct{ Number int }
		if err := json.Unmarshal(lines.Bytes(), &report); err != nil {
			t.Errorf("the driver printed %q: %v", lines.Text(), err)
			return
		}
		d.mu.Lock()
		d.reports[report.Number] <- lines.Text()
		d.mu.Unlock()
	}
}

// call returns the driver's report.
func (d *driver) call(t *testing.T, c call) string {
	answer := make(chan string, 1)
	d.mu.Lock()
	c.Number = len(d.reports)
	d.reports = append(d.reports, answer)
	err := json.NewEncoder(d.input).Encode(c)
	d.mu.Unlock()
	check(t, err)
	select {
	case report := <-answer:
		return report
	case <-d.ended:
		return `{"error":"the driver has ended"}`
	case <-time.After(time.Duration(c.DeadlineMs)*time.Millisecond + time.Minute):
		return `{"error":"the call has outlasted its deadline"}`
	}
}
