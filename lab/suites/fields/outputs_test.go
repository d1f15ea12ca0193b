package fields

import (
	"strings"
	"time"

	"raftbank/client"
)

// output is the response to one read.
type output struct {
	name    string
	content any    // as encoding/json decodes it; a table is a list of objects
	implied record // what the output says once for all of its records
}

const (
	tables   = "json csv xlsx"
	firstDay = "2020-01-01"
)

// outputs reads everything that must have a record of an operation.
func (b *bank) outputs(op *operation) []output {
	r := &reader{bank: b, op: op}
	kind, _, _ := strings.Cut(op.name, " ")
	switch kind {
	case "hold":
		r.holds()
		r.activeHolds()
		r.events(client.EventHoldPlaced)
	case "ended":
		r.holds()
		r.events(client.EventHoldExtended)
		r.events(client.EventHoldEnded)
	case "capture":
		r.payments()
		r.captures()
	case "refund":
		r.payments()
		r.refunds()
	default:
		r.payments()
	}
	return r.outputs
}

// reader collects the outputs of one operation.
type reader struct {
	*bank
	op      *operation
	outputs []output
}

// call adds the result of a call of the Go client.
func (r *reader) call(name string, result any) {
	r.outputs = append(r.outputs, output{name: "Go " + name, content: generic(result)})
}

// request adds the response to an HTTP request or a command in each format.
func (r *reader) request(template, formats string) {
	words := []string{"{key}", r.op.key.String(), "{payer}", r.op.parts[0].From.String(), "{payee}", r.op.parts[0].To.String()}
	if r.op.parent != nil {
		words = append(words, "{parent}", r.op.parent.sentID)
	}
	request := strings.NewReplacer(words...).Replace(template)
	for format := range strings.FieldsSeq(formats) {
		r.outputs = append(r.outputs, output{name: template + " " + format, content: r.read(request, format)})
	}
}

func (r *reader) payments() {
	ctx, c := r.t.Context(), r.client
	r.call("GetTransfer", must(c.GetTransfer(ctx, r.op.key)))
	r.request("GET /v1/transfers/{key}", "json")
	r.request("raftbank get-transfer {key}", tables)

	r.call("Search", must(c.Search(ctx, client.SearchQuery{})))
	r.request("GET /v1/transfers", tables)
	r.request("raftbank find", tables)

	r.call("Books.Journal", must(c.Books().Journal(ctx, client.JournalQuery{})))
	r.request("GET /v1/books/journal", tables+" hledger")
	r.request("raftbank books journal", tables+" hledger")

	r.events(client.EventCommitted)
	r.statements("{payer}", r.op.parts[0].From, tables)
	r.statements("{payee}", r.op.parts[0].To, tables)
	if len(r.op.parts) > 1 {
		r.statements("@fees", client.Fees, "json") // its tables have only the fee
	}
}

func (r *reader) statements(word string, a client.Account, formats string) {
	first := len(r.outputs)
	history := func(o client.HistoryOptions) client.History { return must(r.client.History(r.t.Context(), a, o)) }
	route, command := "GET /v1/accounts/"+word+"/entries", "raftbank history "+word

	r.call("History "+word, history(client.HistoryOptions{}))
	r.request(command, formats)
	if strings.Contains(r.op.name, "hold") { // the other statements are for money that has moved
		r.request(route, "json")
	} else {
		r.request(route, formats)

		r.call("History "+word+" From", history(client.HistoryOptions{From: must(time.Parse(time.DateOnly, firstDay))}))
		r.request(route+"?from="+firstDay+"T00:00:00Z", formats)
		r.request(command+" --from "+firstDay, formats)

		r.call("History "+word+" Effective", history(client.HistoryOptions{Effective: client.Period{From: firstDay}}))
		r.request(route+"?effective_from="+firstDay, formats)
		r.request(command+" --effective-from "+firstDay, formats)
	}
	for i := first; i < len(r.outputs); i++ {
		out := &r.outputs[i]
		out.implied = flatten("account", a.String())
		if head, ok := out.content.(object); ok {
			out.implied = append(out.implied, flatten("currency", head["currency"])...)
		}
	}
}

// events reads the feed. The event stream and webhooks encode the same bank.Event as the page.
func (r *reader) events(t client.EventType) {
	r.call("EventsOf "+string(t), must(r.client.EventsOf(r.t.Context(), client.EventQuery{Types: []client.EventType{t}})))
	r.request("GET /v1/events/page?types="+string(t), tables)
	r.request("raftbank events --types "+string(t), tables)
}

func (r *reader) refunds() {
	ctx, c := r.t.Context(), r.client
	r.call("Refunds {parent}", must(c.Refunds(ctx, client.RefundQuery{Payment: r.op.parent.key})))
	r.request("GET /v1/transfers/{parent}", "json")
	r.request("raftbank get-transfer {parent}", tables)
	r.request("GET /v1/transfers?q={parent}&related=true", "json")
	r.request("raftbank find {parent} --related", "json")

	r.call("Search RefundOf", must(c.Search(ctx, client.SearchQuery{RefundOf: r.op.parent.sentID})))
	r.request("GET /v1/transfers?refund_of={parent}", tables)
	r.request("raftbank find --refund-of {parent}", tables)
}

func (r *reader) captures() {
	r.request("GET /v1/holds?q={parent}&related=true", "json")
	r.request("raftbank find --holds {parent} --related", "json")

	r.call("Search Hold", must(r.client.Search(r.t.Context(), client.SearchQuery{Hold: r.op.parent.sentID})))
	r.request("GET /v1/transfers?hold={parent}", tables)
	r.request("raftbank find --hold {parent}", tables)
}

func (r *reader) holds() {
	r.call("FindHold", must(r.client.FindHold(r.t.Context(), r.op.key)))
	r.request("GET /v1/holds/{key}", "json")
	r.request("raftbank hold show {key}", tables)

	r.call("SearchHolds", must(r.client.SearchHolds(r.t.Context(), client.SearchQuery{})))
	r.request("GET /v1/holds", tables)
	r.request("raftbank find --holds", tables)

	r.statements("{payer}", r.op.parts[0].From, tables)
}

func (r *reader) activeHolds() {
	holds, _, err := r.client.Holds(r.t.Context(), r.op.parts[0].From, 0)
	r.call("Holds", must(holds, err))
	r.request("GET /v1/accounts/{payer}/holds", tables)
	r.request("raftbank hold list {payer}", tables)

	holds, _, err = r.client.IncomingHolds(r.t.Context(), client.IncomingQuery{Payee: r.op.parts[0].To})
	r.call("IncomingHolds", must(holds, err))
	r.request("GET /v1/accounts/{payee}/incoming-holds", tables)
	r.request("raftbank hold list {payee} --incoming", tables)
}
