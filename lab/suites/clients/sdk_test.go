//go:build clients

package clients

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
)

// scenariosAtOnce is per driver. Scenarios mostly wait, so -parallel would be too low a limit.
const scenariosAtOnce = 6

// sdkBank is the bank that all scenarios share.
type sdkBank struct {
	bank
	fronts    map[frontName]*front
	caFile    string
	readToken string
	runs      atomic.Int64
	books     sync.Mutex // held by a scenario that runs alone
}

func (b bank) createToken(t *testing.T, flags ...string) string {
	args := append([]string{"token", "create", "sdk", "-q", "--key-file", filepath.Join(b.Dir, "bank.key")}, flags...)
	out, err := process.Command(b.Program, "", bound, args...)
	if err != nil || out.Code != 0 {
		t.Fatalf("%v: %s", err, out)
	}
	return strings.TrimSpace(out.Out)
}

// startSDKBank first installs the SDKs, because even idle servers slow an installation down.
func startSDKBank(t *testing.T, version sdks) *sdkBank {
	version.python(t)
	version.typescript(t)
	b := &sdkBank{bank: startBank(t, builtProgram(t))}
	b.fronts, b.caFile = startFronts(t, b.bank)
	b.readToken = b.createToken(t, "--rights", "read")
	b.must(t, "PUT", "/v1/books/time-zone", `{"time_zone":"Europe/Paris"}`) // the first close needs it
	return b
}

func TestSDKScenarios(t *testing.T) {
	t.Parallel()
	b := startSDKBank(t, currentSDKs)
	t.Run("the program in the manual pays once", b.followManual)
	b.runDrivers(t, currentSDKs, scenarios())
}

// runDrivers runs a table through the three clients at once.
func (b *sdkBank) runDrivers(t *testing.T, version sdks, table []scenario) {
	var drivers sync.WaitGroup
	for _, mode := range []string{"sync", "async"} {
		drivers.Go(func() {
			t.Run("python-"+mode, func(t *testing.T) { b.runAll(t, version.pythonDriver(t, mode), table) })
		})
	}
	t.Run("typescript", func(t *testing.T) { b.runAll(t, version.typescriptDriver(t), table) })
	drivers.Wait()
	wantJSON(t, "the last audit", b.must(t, "POST", "/v1/audits", ""), `{"ok":true}`)
}

func (b *sdkBank) runAll(t *testing.T, d *driver, table []scenario) {
	var running sync.WaitGroup
	slots := make(chan struct{}, scenariosAtOnce)
	for _, s := range table {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			t.Run(s.name, func(t *testing.T) { b.run(t, d, s) })
		})
	}
	t.Run("a webhook verifies only unchanged and with its secret", func(t *testing.T) { b.verifyWebhook(t, d) })
	running.Wait()
}

// verifyWebhook gives the SDK a delivery of raftbank webhook.
func (b *sdkBank) verifyWebhook(t *testing.T, d *driver) {
	r := b.newRun(t, scenario{})
	r.direct(`PUT transfers/$t {"reference":"Zoë",` + parts + `}`)
	secret := "whsec_" + strings.Repeat("QUFB", 10)
	got := b.firstDelivery(t, r.own("$b"), secret)
	headers, err := json.Marshal(got.headers)
	check(t, err)
	for _, c := range []struct{ body, secret, want string }{
		{got.body, secret, `{"result":{"type":"committed","transfer":{"reference":"Zoë","parts":[{"amount":"100n"}]}}}`},
		{strings.ReplaceAll(got.body, `"100"`, `"900"`), secret, `{"error":"webhook"}`},
		{got.body, "whsec_" + strings.Repeat("QkJC", 10), `{"error":"webhook"}`},
	} {
		report := d.call(t, call{Method: "verifyWebhook", Arguments: []string{c.body, c.secret}, Fields: headers})
		wantJSON(t, "the SDK", report, c.want)
	}
}

type delivery struct {
	body    string
	headers map[string]string
}

func (b bank) firstDelivery(t *testing.T, owner, secret string) (first delivery) {
	deliveries := make(chan delivery)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // a partial body fails the verification
		headers := map[string]string{}
		for name := range r.Header {
			headers[name] = r.Header.Get(name)
		}
		select {
		case deliveries <- delivery{string(body), headers}:
		case <-r.Context().Done():
		}
	}))
	defer receiver.Close()
	endpoints := writeFile(t, "webhooks.toml", fmt.Appendf(nil,
		"[[endpoint]]\nname = 'sdk'\nstart = 'beginning'\nurl = %q\nowner = %q\nsecret_file = %q\n",
		receiver.URL, owner, writeFile(t, "secret", []byte(secret))))
	sender, err := process.Start(b.Program, endpoints+".log", []string{"RAFTBANK_TOKEN=" + b.token},
		"webhook", endpoints, "--config", b.Config, "--data-dir", endpoints+".positions")
	check(t, err)
	defer sender.Kill()
	select {
	case first = <-deliveries:
	case <-sender.Ended():
		t.Fatal(sender.Log())
	case <-time.After(bound):
		t.Fatal("no webhook has arrived: ", sender.Log())
	}
	return first
}

func TestSDKScenariosCoverEveryWrite(t *testing.T) {
	text, err := os.ReadFile(document)
	check(t, err)
	var doc struct {
		Paths map[string]map[string]struct{ OperationID string }
	}
	check(t, json.Unmarshal(text, &doc))
	for _, methods := range doc.Paths {
		for method, op := range methods {
			covered := slices.ContainsFunc(writes, func(w write) bool { return w.operation() == op.OperationID })
			if method != "get" && !covered {
				t.Errorf("writes in scenarios_test.go lacks %s", op.OperationID)
			}
		}
	}
}
