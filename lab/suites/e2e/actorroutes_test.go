//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/client/ownership"
	"raftbank/internal/opsclient"
	"raftbank/internal/serverapi/opsapi"
)

// routes lists the routes of the OpenAPI document, such as "GET /v1/holds/{id}".
func (o *office) routes() (routes []string) {
	_, text := o.send(o.staff[0], "GET /v1/openapi.json", "")
	var document struct{ Paths map[string]map[string]any }
	o.must(json.Unmarshal([]byte(text), &document))
	for path, methods := range document.Paths {
		for method := range methods {
			routes = append(routes, strings.ToUpper(method)+" "+path)
		}
	}
	return routes
}

// rows returns the rows of all clusters, by cluster and position.
func (o *office) rows() map[string]api.Entry {
	_, err := o.Settled()
	o.must(err)
	all, err := opsclient.Wrap(o.Client).Datastore(o.t.Context(), 0, opsapi.DatastoreQuery{Limit: 1000})
	o.must(err)
	rows := map[string]api.Entry{}
	for _, s := range all.Servers {
		for _, e := range s.Entries {
			rows[fmt.Sprint(s.Cluster, " row ", e.Row)] = e
		}
	}
	return rows
}

// wantRowsBy checks that a change writes rows, and that all of them have an actor.
func (o *office) wantRowsBy(want client.Actor, what string, change func()) {
	before := o.rows()
	change()
	after := o.rows()
	if len(after) == len(before) {
		o.t.Errorf("%s has written nothing", what)
	}
	for place, row := range after {
		if _, old := before[place]; !old && row.Kind != "actor" && row.Actor != want {
			o.t.Errorf("%s: %s (%s) has the actor %q, want %q", what, place, row.Kind, row.Actor, want)
		}
	}
}

const (
	topUp    = `"reference":"x","parts":[{"from":"@world","to":"mia:eur","amount":"900"}]`
	purchase = `{"reference":"x","parts":[{"from":"mia:eur","to":"shop:eur","amount":"9"}]}`
)

func (o *office) useEveryRoute() {
	expiry := func(hours time.Duration) string {
		return fmt.Sprintf(`"expires_at":%q`, time.Now().Add(hours*time.Hour).Format(time.RFC3339))
	}
	hold := `{"from":"mia:eur","to":"shop:eur","amount":"50","reference":"x",` + expiry(1) + `}`
	requests := [][2]string{
		{"PUT /v1/accounts/mia:eur", `{"currency":"EUR","metadata":{"a":"b"}}`},
		{"PUT /v1/accounts/shop:eur", `{"currency":"EUR","metadata":{"a":"b"}}`},
		{"PATCH /v1/accounts/mia:eur", `{"version":1,"credit_line":"5"}`},
		{"DELETE /v1/accounts/mia:eur/metadata"},
		{"POST /v1/erasures", `{"accounts":["shop:eur"]}`},
		{"POST /v1/batches", `{"transfers":[{"id":"a",` + topUp + `},{"id":"b",` + topUp + `}]}`},
		{"POST /v1/batches", `{"ordered":true,"transfers":[{"id":"c",` + topUp + `}]}`},
		{"DELETE /v1/transfers/a/text"},
		{"DELETE /v1/accounts/mia:eur/text"},
		{"PUT /v1/transfers/order", purchase},
		{"PUT /v1/transfers/order/refunds/back", `{"amount":"1"}`},
		{"DELETE /v1/transfers/unsent"},
		{"PUT /v1/holds/active", hold},
		{"PUT /v1/holds/order", hold},
		{"PUT /v1/holds/order/adjustments/more", `{"increase":"1"}`},
		{"PUT /v1/holds/order/captures/some", `{"amount":"1"}`},
		{"PUT /v1/holds/order/expiry", "{" + expiry(2) + "}"},
		{"PUT /v1/holds/order/release"},
		{"DELETE /v1/holds/order/text"},
		{"DELETE /v1/holds/unsent?from=mia:eur"},
		{"POST /v1/books/accounts", `{"name":"@vat","type":"revenue"}`},
		{"PATCH /v1/books/accounts/@vat", `{"type":"liability","refundable":false}`},
		{"PUT /v1/books/groups/*:loan", `{"type":"asset"}`},
		{"DELETE /v1/books/groups/*:loan"},
		{"PUT /v1/books/time-zone", `{"time_zone":"Asia/Tokyo"}`},
		{"POST /v1/books/close", `{"through":"2020-01-31"}`},
		{"POST /v1/books/reopen", `{"from":"2020-01-01"}`},
	}
	for i, r := range requests {
		c := o.staff[i%len(o.staff)]
		o.wantRowsBy(c.Actor, r[0], func() {
			if status, body := o.send(c, r[0], r[1]); status >= 300 {
				o.t.Fatalf("%s: %d %s", r[0], status, body)
			}
		})
	}
	for _, route := range o.routes() {
		pattern := regexp.MustCompile("^" + regexp.MustCompile(`{\w+}`).ReplaceAllString(route, "[^/]+") + "$")
		writesRows := !strings.HasPrefix(route, "GET") && route != "POST /v1/audits"
		if writesRows && !slices.ContainsFunc(requests, func(r [2]string) bool { return pattern.MatchString(r[0]) }) {
			o.t.Errorf("add a request for %s, to check that it records its actor", route)
		}
	}
}

// readAsStaffAndAsOwner checks that staff see the actors of useEveryRoute, and that an owner sees none.
func (o *office) readAsStaffAndAsOwner() {
	order, _ := client.TransferID("order") // both are valid
	hold, _ := client.HoldID("order")
	lists := []string{
		"transfers?", "transfers?refund_of=" + order.String(), "holds?", "books/journal?",
		"accounts/mia:eur/entries?", "accounts/mia:eur/entries?effective_from=2020-01-01", "accounts/@world/entries?currency=EUR",
		"accounts/mia:eur/changes?", "accounts/mia:eur/holds?", "accounts/shop:eur/incoming-holds?",
	}
	for t := range strings.FieldsSeq("committed hold_placed hold_extended hold_adjusted hold_ended account_opened account_changed text_erased") {
		lists = append(lists, "events/page?types="+t)
	}
	paths := []string{"transfers/" + order.String(), "holds/" + hold.String(), "transfers/unsent", "books", "transfers?related=true", "holds?related=true"}
	for _, list := range lists {
		paths = append(paths, list, list+"&format=csv")
	}
	owners := make([]clerk, 2)
	for i, name := range []string{"mia", "shop"} {
		created := o.want(0, "token create app -q --rights transfer --owner "+name+" --key-file "+o.keyFile)
		owners[i] = clerk{client.Actor{By: ownership.ActorName, Via: o.staff[0].Via}, strings.TrimSpace(created.Out), o.staff[0].url}
	}
	for _, path := range paths {
		if _, body := o.send(o.staff[0], "GET /v1/"+path, ""); !strings.Contains(body, "staff-") || !strings.Contains(body, "web-") {
			o.t.Errorf("%s has no actor: %s", path, body)
		}
		for _, owner := range owners {
			if status, body := o.send(owner, "GET /v1/"+path, ""); status == http.StatusUnauthorized || strings.Contains(body, "web-") {
				o.t.Errorf("an owner reads %s: %s", path, body)
			}
		}
	}
	if status, body := o.send(owners[0], "GET /v1/transfers?actor=staff-1", ""); status != http.StatusForbidden {
		o.t.Errorf("an owner searches by actor: %d %s", status, body)
	}
	page, err := o.Client.Search(o.t.Context(), client.SearchQuery{Actor: "web-1", Limit: 1})
	o.must(err)
	if status, body := o.send(owners[0], "GET /v1/transfers?after="+page.Next, ""); status != http.StatusBadRequest {
		o.t.Errorf("an owner continues a search by actor: %d %s", status, body)
	}
	o.wantRowsBy(owners[0].Actor, "an owner's payment", func() { o.send(owners[0], "PUT /v1/transfers/own", purchase) })

	for _, line := range []string{"get-transfer order", "hold show order", "find --actor web-0", "find --holds", "history mia:eur",
		"account changes mia:eur", "events", "books journal", "datastore"} {
		for _, format := range []string{"table", "csv", "json"} {
			o.admin(line+" -o "+format, "staff-", "web-")
		}
	}
	o.admin("hold show order -o csv", "staff-13,web-1,staff-1,web-1") // placed, and released
}

// actDirectly makes changes without a client server.
func (o *office) actDirectly() {
	ctx, err := client.ActingFor(o.t.Context(), "staff-1")
	o.must(err)
	o.wantRowsBy(client.Actor{By: "staff-1", Via: "admin"}, "a payment in another's name", func() {
		_, err := o.Client.Transfer(ctx, client.Transfer{From: 5, To: 1005, Amount: client.Units(1)})
		o.must(err)
	})
	o.wantRowsBy(client.Actor{By: "admin", Via: "admin"}, "a freeze", func() { o.admin("account set 7 --state frozen") })
	o.wantRowsBy(client.Actor{By: "admin", Via: "token-revoke"}, "a revocation with the key", func() {
		o.admin("token revoke app --all --no-wait --key-file " + o.keyFile)
	})
	o.admin("datastore -o table", "all tokens of a name") // these tokens have owners
}
