//go:build e2e

package e2e

import (
	"crypto/tls"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/lab/fixtures/certs"
	"raftbank/lab/fixtures/process"
)

// office is a protected bank whose staff share two client servers.
type office struct {
	*protectedBank
	web   *http.Client
	staff []clerk

	mu      sync.Mutex
	senders map[client.ID][]client.Actor // of each committed payment: one, or two who raced
}

type clerk struct {
	client.Actor
	token, url string
}

// officeAccounts are on each cluster, also after C1 has been split.
var officeAccounts = []client.Account{1, 900, 1001, 2001}

func TestActors(t *testing.T) {
	t.Parallel()
	o := openOffice(t)
	o.useEveryRoute()
	o.readAsStaffAndAsOwner()
	o.actDirectly()

	for cluster := range o.Topology.Clusters {
		o.payWhileALeaderDies(cluster)
	}
	o.checkPayments("at first")

	o.admin("erase --account 1")
	split, err := o.NextSplit(1)
	o.must(err)
	grow := "grow C1 --yes --hosts " + process.Hosts(split)
	o.admin(grow + " --prepare")
	o.must(o.Start(10, 11, 12))
	o.admin(grow)
	o.checkPayments("after an erasure and a split")

	o.restore()
	o.checkPayments("after a restore")
	o.admin("books -o table", "reopened from 2020-01-01, by staff-")
	o.admin("account changes mia:eur", "staff-")
}

func openOffice(t *testing.T) *office {
	ca := certs.New(t)
	o := &office{protectedBank: newProtectedBank(t), senders: map[client.ID][]client.Actor{}}
	o.web = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: ca.Roots}, ForceAttemptHTTP2: true}}
	for i, port := range o.Ports {
		name := fmt.Sprint("web-", i)
		o.tokenFile = o.write(name+".token", o.token(name))
		o.serve(port, "", "--tls-cert", ca.CertFile, "--tls-key", ca.KeyFile)
	}
	for i := range 16 {
		actor := client.Actor{By: fmt.Sprint("staff-", i), Via: fmt.Sprint("web-", i%2)}
		o.staff = append(o.staff, clerk{actor, o.token(actor.By), fmt.Sprint("https://localhost:", o.Ports[i%2])})
	}
	o.connect()
	return o
}

// connect gives the test's client and its commands the token admin.
func (o *office) connect() {
	token := o.token("admin")
	o.tokenFile = o.write("admin.token", token)
	o.must(o.Client.Close())
	var err error
	o.Client, err = client.OpenWith(clienthook.Topology(o.Topology), "", client.Options{Token: token, Deadline: runBound})
	o.must(err)
	o.serving(o.All()...)
}

func (o *office) admin(line string, texts ...string) process.Output {
	o.t.Helper()
	return o.want(0, line+" --token-file "+o.tokenFile, texts...)
}

// send repeats a request such as "GET /v1/holds" until it has an answer.
func (o *office) send(c clerk, request, body string) (status int, text string) {
	method, path, _ := strings.Cut(request, " ")
	_, err := process.Await(runBound, request+" is answered", func() (bool, string) {
		status, text = call(o.web, c.token, method, c.url+path, body)
		return status != 0 && status < 500 && status != http.StatusTooManyRequests, text
	})
	if err != nil {
		o.t.Error(err)
	}
	return status, text
}

func (o *office) payWhileALeaderDies(cluster int) {
	leader, err := o.Leader(o.Topology.Clusters[cluster].Shard, 0)
	o.must(err)
	var working sync.WaitGroup
	begun := make(chan bool, len(o.staff))
	for i, c := range o.staff {
		working.Go(func() {
			colleague := o.staff[i^1] // uses the other client server
			ids := make([]string, 4)
			var lines []string
			for n := range ids {
				ids[n] = fmt.Sprintf("%s-%d-%d", c.By, cluster, n)
				lines = append(lines, fmt.Sprintf(`{"id":%q,%s}`, ids[n], officePayment(i+n)))
			}
			o.pay(c, fmt.Sprintf("race-%d-%d", cluster, i/2), i/2, c.Actor, colleague.Actor)
			begun <- true
			o.send(c, "POST /v1/batches", `{"transfers":[`+strings.Join(lines[1:], ",")+`]}`)
			for n, id := range ids {
				o.pay(c, id, i+n, c.Actor)
				o.pay(colleague, id, i+n, c.Actor)
			}
		})
	}
	<-begun
	err = o.Kill(leader)
	working.Wait()
	o.must(err)
	o.must(o.Start(leader))
	o.serving(leader)
}

// officePayment returns the fields of a payment. Two of three have no reference.
func officePayment(n int) string {
	from, to := officeAccounts[n%4], officeAccounts[(n+1+n%3)%4]
	fields := fmt.Sprintf(`"overdraw":true,"parts":[{"from":"%s","to":"%s","amount":"1"}]`, from, to)
	if n%3 == 0 {
		fields += `,"reference":"rent"`
	}
	return fields
}

func (o *office) pay(c clerk, text string, n int, actors ...client.Actor) {
	status, body := o.send(c, "PUT /v1/transfers/"+text, "{"+officePayment(n)+"}")
	if status != http.StatusOK {
		if !strings.Contains(body, "timed_out") {
			o.t.Errorf("%s: %d %s", text, status, body)
		}
		return
	}
	id, _ := client.TransferID(text) // it is valid
	o.mu.Lock()
	defer o.mu.Unlock()
	o.senders[id] = actors
}

// checkPayments checks that each payment has one of its senders, and the same one in every output.
func (o *office) checkPayments(when string) {
	_, err := o.Settled()
	o.must(err)
	for id, senders := range o.senders {
		r, err := o.Client.GetTransfer(o.t.Context(), id)
		o.must(err)
		if !slices.Contains(senders, r.Actor) {
			o.t.Fatalf("%s: %s has the actor %q, want one of %q", when, id, r.Actor, senders)
		}
		o.senders[id] = []client.Actor{r.Actor}
	}
	outputs := o.actorsInOutputs()
	for id, senders := range o.senders {
		a := senders[0]
		want := map[string]client.Actor{"payer": a, "payee": a, "events": a, "journal": a, "search " + a.By: a, "search " + a.Via: a}
		if got := outputs[id.String()]; !maps.Equal(got, want) {
			o.t.Fatalf("%s: %s has the actors %q, want %q", when, id, got, want)
		}
	}
	o.t.Logf("%s: %d payments", when, len(o.senders))
}

// actorsInOutputs returns the actor of each payment by its key and the output.
func (o *office) actorsInOutputs() map[string]map[string]client.Actor {
	ctx, all := o.t.Context(), map[string]map[string]client.Actor{}
	add := func(key, output string, a client.Actor) {
		if all[key] == nil {
			all[key] = map[string]client.Actor{}
		}
		all[key][output] = a
	}
	for _, account := range officeAccounts {
		h, err := o.Client.History(ctx, account, client.HistoryOptions{Limit: 1000})
		o.must(err)
		for _, l := range h.Lines {
			add(l.ID, map[bool]string{true: "payer", false: "payee"}[strings.HasPrefix(l.Amount, "-")], l.Actor)
		}
	}
	for page := (client.Events{More: true}); page.More || page.Silent != nil; {
		var err error
		page, err = o.Client.Events(ctx, page.Next)
		o.must(err)
		for _, e := range page.Events {
			add(e.ID.String(), "events", e.Actor)
		}
	}
	for _, p := range decode[struct{ Payments []client.JournalPayment }](o.t, o.admin("books journal --limit 1000 -o json")).Payments {
		add(p.Key, "journal", p.Actor)
	}
	for _, c := range o.staff {
		for _, name := range []string{c.By, c.Via} {
			_, err := process.Await(runBound, "the search is complete", func() (bool, string) {
				page, err := o.Client.Search(ctx, client.SearchQuery{Actor: name, Limit: 1000})
				for _, t := range page.Transfers {
					add(t.Key.String(), "search "+name, t.Actor)
				}
				return err == nil && page.Behind == nil && page.Silent == nil, fmt.Sprint(page.Coverage, err)
			})
			o.must(err)
		}
	}
	return all
}

// restore replaces the bank with one that is restored from its backup.
func (o *office) restore() {
	backups, dir := o.t.TempDir(), filepath.Join(o.t.TempDir(), "restored")
	o.admin("backup " + backups)
	o.must(o.Close())
	o.want(0, "restore "+backups+" --to "+dir)
	var err error
	o.Bank, err = process.NewBank(binary, dir, o.Topology)
	o.must(err)
	o.keyFile = filepath.Join(dir, "bank.key")
	o.must(o.Start(o.All()...))
	o.connect()
}
