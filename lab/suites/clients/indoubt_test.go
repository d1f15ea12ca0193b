//go:build clients

package clients

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/process"
)

// openOn opens an account with 100.00 EUR on a cluster, and returns its name.
func (b bank) openOn(t *testing.T, cluster shard.ID, prefix string) string {
	for i := 0; ; i++ {
		owner := fmt.Sprint(prefix, "-", i)
		if home, _ := b.Topology.ShardOf(shard.InSeries(shard.SeriesOf(owner), 1)); home == cluster {
			name := owner + ":eur"
			b.must(t, "PUT", "/v1/accounts/"+name, `{"currency":"EUR"}`)
			b.must(t, "PUT", "/v1/transfers/deposit-"+owner, paymentBody("@world", name, openingCents))
			return name
		}
	}
}

const openingCents = 10000

func paymentBody(from, to string, cents int) string {
	return fmt.Sprintf(`{"parts":[{"from":%q,"to":%q,"amount":"%d"}]}`, from, to, cents)
}

func (b bank) signal(t *testing.T, s syscall.Signal, servers []int) {
	for _, n := range servers {
		check(t, b.Server(n).Signal(s))
		if s == syscall.SIGSTOP { // wait until all of its threads have stopped
			_, err := syscall.Wait4(b.Server(n).Pid(), nil, syscall.WUNTRACED, nil)
			check(t, err)
		}
	}
}

// anotherClientServer returns the bank behind a client server that has cached no name.
func (b bank) anotherClientServer(t *testing.T, flags ...string) bank {
	port := freePort(t)
	args := append([]string{"client", "--serve", "--plain-http", "--config", b.Config, "--port", port}, flags...)
	server, err := process.Start(b.Program, filepath.Join(b.Dir, port+".log"), []string{"RAFTBANK_TOKEN=" + b.token}, args...)
	check(t, err)
	t.Cleanup(server.Kill)
	b.url = "http://127.0.0.1:" + port
	b.awaitText(t, "/v1/accounts/2001", `"balance"`)
	return b
}

// awaitText repeats a GET until its response has a text.
func (b bank) awaitText(t *testing.T, path, want string) {
	t.Helper()
	_, err := process.Await(bound, path+" says "+want, func() (bool, string) {
		_, text := b.send("GET", path, "")
		return strings.Contains(text, want), text
	})
	check(t, err)
}

// failedFast is in the detail of a request that did not wait for a cluster.
const failedFast = "this has lasted"

// doubt is a bank whose cluster C3 froze while a customer there was paying 5.00 to a shop on C1.
type doubt struct {
	bank
	shop, local, remote string // local is on C1, and has paid remote, on C3
}

// The client servers skip the id check, so that payments on the other clusters go on.
func TestTransferInDoubt(t *testing.T) {
	b := startBank(t, builtProgram(t), "--skip-id-check")
	d := doubt{bank: b.anotherClientServer(t, "--skip-id-check"), shop: b.openOn(t, 1, "shop"), local: b.openOn(t, 1, "local"), remote: b.openOn(t, 3, "remote")}
	b.must(t, "PUT", "/v1/transfers/before", paymentBody(d.local, d.remote, 100))
	b.must(t, "GET", "/v1/accounts/"+d.local, "") // finishes that transfer
	defer b.signal(t, syscall.SIGCONT, process.ServersOf(3))
	text := d.freezeDuringPayment(t, b)
	wantJSON(t, "the payment", text, `{"code":"outcome_unknown"}`)
	if !strings.Contains(text, "C3 ") {
		t.Errorf("the payment does not name the cluster: %s", text)
	}
	b.must(t, "PUT", "/v1/transfers/later", paymentBody(d.local, "@fees", 1))
	d.awaitText(t, "/v1/accounts/"+d.shop, failedFast)

	t.Run("reads name the cluster that is down", d.checkReads)
	t.Run("payments that need the money in doubt", d.checkDependentPayments)
	t.Run("the shop can be frozen", d.checkFreeze)
	t.Run("the feed says what it waits for", d.checkFeed)
	t.Run("statements warn of missing names", d.checkStatements)
	t.Run("commands", d.checkCommands)
}

// freezeDuringPayment pauses C3 just before a payment through b, and returns its response. The payment
// is sent only if C3 has answered a moment ago, so it is repeated if this machine was too slow for that.
func (d doubt) freezeDuringPayment(t *testing.T, b bank) string {
	var text string
	_, err := process.Await(bound, "a payment is in flight when C3 freezes", func() (bool, string) {
		b.signal(t, syscall.SIGCONT, process.ServersOf(3))
		b.awaitText(t, "/v1/accounts/"+d.remote, `"balance"`)
		b.signal(t, syscall.SIGSTOP, process.ServersOf(3))
		_, text = b.send("PUT", "/v1/transfers/in-doubt", paymentBody(d.remote, d.shop, 500))
		return !strings.Contains(text, `"code":"unavailable"`), text
	})
	check(t, err)
	return text
}

func (d doubt) checkReads(t *testing.T) {
	for _, path := range []string{"", "/entries"} {
		_, text := d.send("GET", "/v1/accounts/"+d.shop+path, "")
		wantJSON(t, "a strong read", text, `{"status":503,"code":"unavailable","retry":"same_id"}`)
		if !strings.Contains(text, "an unfinished transfer waits for C3") || strings.Contains(text, "C1") {
			t.Error(text)
		}
	}
	wantJSON(t, "the shop", d.must(t, "GET", "/v1/accounts/"+d.shop+"?allow_provisional=true", ""),
		`{"balance":"10000","pending_in":"500","provisional":true,"waits_for":"C3"}`)
	wantJSON(t, "another account", d.must(t, "GET", "/v1/accounts/"+d.local+"?allow_provisional=true", ""), `{"balance":"9899","provisional":null}`)
	d.awaitText(t, "/metrics", `raftbank_client_cluster_down{shard="C3"} 1`)
	d.awaitText(t, "/metrics", `raftbank_client_cluster_down{shard="C1"} 0`)
	d.must(t, "GET", "/readyz", "")
}

func (d doubt) checkDependentPayments(t *testing.T) {
	// A payee's cluster votes at once, so that payment cannot end with its id unused.
	for code, payee := range map[string]string{"unavailable": d.local, "timed_out": d.openOn(t, 2, "supplier")} {
		_, text := d.send("PUT", "/v1/transfers/dependent-"+code, paymentBody(d.shop, payee, openingCents+1))
		if !strings.Contains(text, `"code":"`+code+`"`) || !strings.Contains(text, "an unfinished transfer waits for C3") {
			t.Errorf("to %s: %s", payee, text)
		}
	}
}

func (d doubt) checkFreeze(t *testing.T) {
	support := d.bank
	support.token = d.createToken(t, "--rights", "support")
	path := "/v1/accounts/" + d.shop
	wantJSON(t, "a change", d.must(t, "PATCH", path, `{"version":0,"credit_line":"7","metadata":{"case":"12"}}`),
		`{"credit_line":"7","metadata":{"case":"12"},"balance":"10000","provisional":true}`)
	wantJSON(t, "a freeze", support.must(t, "PATCH", path, `{"version":1,"state":"no_debits"}`), `{"state":"no_debits","waits_for":"C3"}`)
	_, text := d.send("PUT", "/v1/transfers/payout", paymentBody(d.shop, "@world", 4000))
	wantJSON(t, "a payout", text, `{"code":"no_debits"}`)
	_, text = d.send("PATCH", path, `{"version":2,"state":"closed"}`)
	wantJSON(t, "closing, which needs the balance", text, `{"code":"unavailable"}`)
}

// asOwner returns the bank as the owner of an account sees it.
func (d doubt) asOwner(t *testing.T, account string) bank {
	b := d.bank
	b.token = d.createToken(t, "--rights", "read", "--owner", shard.OwnerOf(account))
	return b
}

func (d doubt) checkFeed(t *testing.T) {
	const waits = `{"silent":["C3"],"waiting":[{"cluster":"C1","waits_for":"C3","needs":"name"}]}`
	for _, reader := range []bank{d.bank, d.asOwner(t, d.local)} {
		page := reader.must(t, "GET", "/v1/events/page", "")
		wantJSON(t, "the feed", page, waits)
		all := reader.must(t, "GET", "/v1/events/page?allow_unnamed=true", "")
		wantJSON(t, "with allow_unnamed", all, `{"silent":["C3"],"waiting":null}`)
		if strings.Contains(page, "@fees") || !strings.Contains(all, "@fees") || strings.Count(all, `"unnamed"`) != 1 {
			t.Errorf("only allow_unnamed must pass the payment to C3, and mark it:\n%s\n%s", page, all)
		}
	}
	wantJSON(t, "the unnamed account's owner", d.asOwner(t, d.remote).must(t, "GET", "/v1/events/page?allow_unnamed=true", ""), waits)
}

func (d doubt) checkStatements(t *testing.T) {
	path := "/v1/accounts/" + d.local + "/entries"
	for _, reader := range []bank{d.bank, d.asOwner(t, d.local)} {
		wantJSON(t, "the statement", reader.must(t, "GET", path, ""), `{"names_missing":["C3"]}`)
	}
	r, err := http.NewRequest("GET", d.url+path+"?format=csv", nil)
	check(t, err)
	r.Header.Set("Authorization", "Bearer "+d.token)
	export, err := http.DefaultClient.Do(r)
	check(t, err)
	check(t, export.Body.Close())
	if export.StatusCode != http.StatusOK || export.Header.Get("Raftbank-Names-Missing") != "C3" {
		t.Errorf("the export: %s, %v", export.Status, export.Header)
	}
}

func (d doubt) checkCommands(t *testing.T) {
	admin := filepath.Join(d.Dir, "token")
	support := writeFile(t, "support", []byte(d.createToken(t, "--rights", "support")))
	for _, c := range []struct {
		line, tokenFile string
		code            int
		want            string
	}{
		{"account set " + d.shop + " --state frozen", support, 0, "the balance is not final: an unfinished transfer waits for C3"},
		{"balance " + d.shop, admin, 4, "an unfinished transfer waits for C3"},
		{"history " + d.local + " -o csv", admin, 0, "C3 did not respond, so some accounts appear by number"},
		{"events", admin, 4, "the events of C1 wait for an account's name from C3"},
		{"events --allow-unnamed", admin, 4, "@fees"},
		{"find -o json", admin, 4, `"retryable":true`},
		{"totals -o json", admin, 4, `"retryable":true`},
		{"upgrade", admin, 0, "no answer from servers 7"},
	} {
		t.Run(c.line, func(t *testing.T) {
			t.Parallel()
			o, err := process.Command(d.Program, "", bound, append(strings.Fields(c.line), "--config", d.Config, "--token-file", c.tokenFile)...)
			if err != nil || o.Code != c.code || !strings.Contains(o.Out+o.Err, c.want) {
				t.Errorf("want exit %d and %q: %v, %s", c.code, c.want, err, o)
			}
		})
	}
}
