//go:build clients

package clients

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// scenario is one call of an SDK. It begins with two accounts: $a:eur, which has a credit line of
// 1000, and $b:eur. In all its texts, $ stands for a prefix of its own, and the JSON string "5n" for
// the int or bigint 5. Expected JSON lists only the fields that matter.
type scenario struct {
	name  string
	given []string // requests that go directly to the bank first, as "METHOD PATH BODY"
	alone bool     // it changes the books of the whole bank
	after string   // the commit of the last release, if its SDKs fail the scenario

	call          string // "METHOD ARGUMENT... FIELDS"
	take          int    // the most items to take from an iterator, or 0 for all
	owner         string // to which the token is restricted, if any
	noWaitForHold bool
	front         frontName
	trustCA       bool
	faults        []fault // one for each request; the last one repeats
	batchFault    fault   // if it is set, the call is combined with another one
	expires       bool    // the call has a short deadline, which it reaches

	want     string        // the driver's report
	requests int           // how many reach the proxy; the minimum if the call expires
	pause    time.Duration // the minimum between the first two requests
	state    string        // "PATH JSON": what the bank itself reports afterwards
}

const (
	parts     = `"parts":[{"from":"$a:eur","to":"$b:eur","amount":"100n"}]`
	tooMuch   = `"parts":[{"from":"$a:eur","to":"$b:eur","amount":"5000n"}]`
	holdTerms = `{"from":"$a:eur","to":"$b:eur","amount":"300n","expires_at":"2099-01-01T00:00:00Z","reference":"r"}`
	pay       = `transfer $t {` + parts + `}`
	payTwo    = `batch {"transfers":[{"id":"$1",` + parts + `},{"id":"$2",` + parts + `}]}`

	payment = `PUT transfers/$p {"reference":"r",` + parts + `}`
	hold    = `PUT holds/$h ` + holdTerms

	committed  = `{"result":{"id":"$t","status":"committed"}}`
	unknown    = `{"error":"unknown","id":"$t"}`
	unverified = `{"error":"unverified"}`

	unpaid   = `accounts/$b:eur {"balance":"0"}`
	paidOnce = `accounts/$b:eur {"balance":"100"}`
	paidTwo  = `accounts/$b:eur {"balance":"200"}`

	jsonHeader    = "Content-Type: application/json"
	problemHeader = "Content-Type: application/problem+json"
	htmlHeader    = "Content-Type: text/html"
)

// release0110 is the commit of 0.11.0, whose SDKs have neither conditions nor groups.
const release0110 = "416ee98"

// scenarios is the table that every SDK runs.
func scenarios() []scenario {
	return slices.Concat(lostResponses(), proxyFailures(), foreignResponses(), refusals(), conditions(), changesBetweenCopies(),
		batches(), values(), lists(), amountSearches(), certificates())
}

// write is an operation that changes the bank.
type write struct {
	given  string
	call   string
	id     string // that an unknown outcome reports, if the operation has an idempotency key
	result string
	state  string
	alone  bool
	after  string // as in scenario
}

// writes has every operation of the OpenAPI document that is not a GET.
var writes = []write{
	{call: pay, id: "$t", result: `{"status":"committed"}`, state: paidOnce},
	{call: payTwo, result: `{"results":[{"status":"committed"},{"status":"committed"}]}`, state: paidTwo},
	{call: `cancelTransfer $t`, id: "$t", result: `{"reason":"cancelled"}`, state: `transfers/$t {"reason":"cancelled"}`},
	{given: payment, call: `refund $p $t {"amount":"30n"}`, id: "$t",
		result: `{"parts":[{"amount":"30n"}]}`, state: `accounts/$b:eur {"balance":"70"}`},
	{call: `hold $h ` + holdTerms, id: "$h", result: `{"rest":"300n"}`, state: `accounts/$a:eur {"held":"300"}`},
	{given: hold, call: `capture $h $t {"amount":"100n","release_rest":true}`, id: "$t",
		result: `{"status":"committed"}`, state: `accounts/$a:eur {"balance":"-100","held":"0"}`},
	{given: hold, call: `adjustHold $h $t {"increase":"5n"}`, id: "$t",
		result: `{"increase":"5n"}`, state: `accounts/$a:eur {"held":"305"}`},
	{given: hold, call: `extendHold $h {"expires_at":"2099-02-01T00:00:00Z"}`,
		result: `{"status":"held"}`, state: `holds/$h {"expires_at":"2099-02-01T00:00:00Z"}`},
	{given: hold, call: `releaseHold $h`, result: `{"status":"ended"}`, state: `holds/$h {"ended_by":"released"}`},
	{call: `cancelHold $h {"from":"$a:eur"}`, result: `{"status":"cancelled"}`, state: `holds/$h?from=$a:eur {"status":"cancelled"}`},
	{call: `openAccount $c:eur {"currency":"EUR","credit_line":"7n"}`,
		result: `{"available":"7n"}`, state: `accounts/$c:eur {"credit_line":"7"}`},
	{call: `changeAccount $b:eur {"version":0,"state":"closed"}`,
		result: `{"state":"closed"}`, state: `accounts/$b:eur {"state":"closed","version":1}`},
	{given: `PATCH accounts/$b:eur {"version":0,"metadata":{"k":"v"}}`, call: `eraseAccountMetadata $b:eur`,
		result: `{"name":"$b:eur"}`, state: `accounts/$b:eur {"metadata":null}`},
	{given: payment, call: `eraseAccountText $b:eur`, result: `{}`, state: `transfers/$p {"id":"$p","reference":null}`},
	{given: payment, call: `eraseAccounts {"accounts":["$b:eur"]}`, result: `{}`, state: `transfers/$p {"id":"$p","reference":null}`},
	{given: payment, call: `eraseTransferText $p`, result: `{"id":"$p"}`, state: `transfers/$p {"id":"$p","reference":null}`},
	{given: hold, call: `eraseHoldText $h`, result: `{"id":"$h"}`, state: `holds/$h {"id":"$h","reference":null}`},
	{call: `openCompanyAccount {"name":"@$c","type":"asset"}`, result: `{"type":"asset"}`, state: `accounts/@$c {"name":"@$c"}`},
	{given: `POST books/accounts {"name":"@$c","type":"revenue"}`, call: `changeCompanyAccount @$c {"type":"expense"}`,
		result: `{"type":"expense"}`, state: `books {"accounts":["...",{"name":"@$c","type":"expense"}]}`},
	{given: `DELETE books/groups/*:loan`, call: `setGroup *:loan {"type":"asset"}`, alone: true, after: release0110,
		result: `{"groups":[{"pattern":"*:loan","type":"asset"}]}`, state: `books {"groups":[{"pattern":"*:loan","type":"asset"}]}`},
	{given: `PUT books/groups/*:loan {"type":"asset"}`, call: `removeGroup *:loan`, alone: true, after: release0110,
		result: `{"groups":null}`, state: `books {"groups":null}`},
	{call: `setTimeZone {"time_zone":"Europe/Paris"}`, alone: true,
		result: `{"time_zone":"Europe/Paris"}`, state: `books {"time_zone":"Europe/Paris"}`},
	{given: `POST books/reopen {"from":"2020-01-01"}`, call: `closePeriod {"through":"2020-01-31"}`, alone: true,
		result: `{"closed_through":"2020-01-31"}`, state: `books {"closed_through":"2020-01-31"}`},
	{given: `POST books/close {"through":"2020-01-31"}`, call: `reopenPeriod {"from":"2020-01-15"}`, alone: true,
		result: `{"closed_through":"2020-01-14"}`, state: `books {"closed_through":"2020-01-14"}`},
	{call: `audit`, result: `{"ok":true}`, state: unpaid},
}

func (w write) operation() string { return strings.Fields(w.call)[0] }

func lostResponses() (all []scenario) {
	for _, w := range writes {
		once := scenario{call: w.call, state: w.state, alone: w.alone, after: w.after}
		if w.given != "" {
			once.given = []string{w.given}
		}
		always := once

		once.name = w.operation() + " succeeds after a lost response"
		once.faults = []fault{drop, pass}
		once.want = `{"result":` + w.result + `}`
		once.requests = 2

		always.name = w.operation() + " is unknown if all responses are lost"
		always.faults = []fault{drop}
		always.expires = true
		always.want = `{"error":"unknown"}`
		if w.id != "" {
			always.want = `{"error":"unknown","id":"` + w.id + `"}`
		}
		always.requests = 1
		all = append(all, once, always)
	}
	return all
}

// proxyFailures are payments that commit, whatever the SDK gets to see.
func proxyFailures() []scenario {
	const busy = `{"title":"Busy","status":429,"code":"too_many_requests","applied":"unknown","retry":"same_id"}`
	all := []scenario{
		{name: "a 502 page is retried", faults: []fault{applied(respond(502, "<html>", htmlHeader)), pass}, want: committed, requests: 2},
		{name: "a gateway's JSON is retried", faults: []fault{applied(respond(503, `{"code":5}`, jsonHeader)), pass}, want: committed, requests: 2},
		{name: "a truncated body is retried", faults: []fault{truncate, pass}, want: committed, requests: 2},
		{name: "Retry-After is obeyed", faults: []fault{respond(429, busy, problemHeader, "Retry-After: 1"), pass},
			want: committed, requests: 2, pause: 990 * time.Millisecond},
		{name: "a malformed Retry-After is ignored", faults: []fault{respond(429, busy, problemHeader, "Retry-After: nan"), pass},
			want: committed, requests: 2},
		{name: "Retry-After does not extend the deadline", faults: []fault{applied(respond(429, busy, problemHeader, "Retry-After: 86400"))},
			expires: true, want: unknown, requests: 1},
		{name: "a stalled response ends at the deadline", faults: []fault{applied(stall)}, expires: true, want: unknown, requests: 1},
		{name: "an endless response ends at the deadline", faults: []fault{applied(trickle)}, expires: true, want: unknown, requests: 1},

		{name: "a loss and then 401 is unknown", faults: []fault{drop, badToken},
			want: `{"error":"unknown","id":"$t","problem":{"code":"unauthorized"}}`, requests: 2},
		{name: "a loss and then 403 is unknown", faults: []fault{drop, weakToken},
			want: `{"error":"unknown","id":"$t","problem":{"code":"forbidden"}}`, requests: 2},
		{name: "a loss and then a wrong route is unknown", faults: []fault{drop, misroute}, want: unknown, requests: 2},
		{name: "a loss and then an older server's 400 is unknown", faults: []fault{drop, unknownOption}, want: unknown, requests: 2},
		{name: "a loss and then a proxy's 400 is unknown", faults: []fault{drop, respond(400, `{"status":400,"code":"bad"}`, problemHeader)},
			want: unknown, requests: 2},
		{name: "a loss and then a bad certificate is unknown", faults: []fault{applied(become(proxyWithOtherBankKey), hangUp)},
			want: unknown, requests: 1},
		{name: "a loss and then a closed port is unknown", faults: []fault{applied(stopListening, hangUp)},
			expires: true, want: unknown, requests: 1},
	}
	for name, response := range map[string]fault{
		"a proxy's 404":       respond(404, "<html>", htmlHeader),
		"a redirect with 303": respond(303, "", "Location: "+prefix+"/v1/transfers/other"),
		"a redirect with 307": respond(307, "", "Location: "+prefix+"/v1/transfers/other"),
		"a sign-in page":      respond(200, "<html>", htmlHeader),
		"an empty response":   respond(204, ""),
		"an empty object":     respond(200, "{}", jsonHeader),
		"JSON null":           respond(200, "null", jsonHeader),
		"invalid compression": respond(200, "not gzip", jsonHeader, "Content-Encoding: gzip"),
		"another id's result": respond(200, `{"id":"other","key":"5D2M7Q0XW3T9H4RZK8B6N1VCEA","status":"committed"}`, jsonHeader),
	} {
		all = append(all, scenario{name: name + " is unknown", faults: []fault{applied(response)}, expires: true, want: unknown, requests: 1})
	}
	for i := range all {
		all[i].call = pay
		all[i].state = paidOnce
	}
	return all
}

// foreignResponses are the bank's own responses to other requests, as on a socket that two processes
// share. Each counts as lost. The last scenarios look similar, but are not foreign.
func foreignResponses() []scenario {
	const otherRefusal = `{"title":"No funds","status":422,"code":"insufficient_funds","applied":"no","retry":"new_id","id":"$h"}`
	refusal := applied(respond(422, otherRefusal, problemHeader))
	lost := func(name, call string, foreign fault, want, state string) scenario {
		return scenario{name: name + " counts as lost", given: []string{payment, hold}, call: call,
			faults: []fault{foreign, pass}, want: want, requests: 2, state: state}
	}
	const ownAccount = `{"result":{"name":"$b:eur"}}`
	return []scenario{
		lost("another id's refusal", pay, refusal, committed, paidTwo),
		lost("the hold's refusal for its capture", `capture $h $t {"amount":"100n"}`, refusal, committed, paidTwo),
		lost("an id's refusal for a batch", payTwo, refusal, `{"result":{}}`, `accounts/$b:eur {"balance":"300"}`),
		lost("an id's refusal for an account", `getAccount $b:eur`, refusal, ownAccount, paidOnce),
		lost("another transfer", `getTransfer $t`, answerWith("transfers/$p"), `{"error":"refused"}`, paidOnce),
		lost("another hold", `getHold $t`, answerWith("holds/$h"), `{"error":"refused"}`, paidOnce),
		lost("another account", `getAccount $b:eur`, answerWith("accounts/$a:eur"), ownAccount, paidOnce),
		lost("an account without a name", `getAccount $b:eur`, answerWith("accounts/7"), ownAccount, paidOnce),
		lost("another account for an opening", `openAccount $b:eur {"currency":"EUR"}`, answerWith("accounts/$a:eur"), ownAccount, paidOnce),
		lost("another account number", `getAccount 70`, answerWith("accounts/7"), `{"result":{"account":"70"}}`, paidOnce),
		lost("another number's statement", `listEntries 70`, answerWith("accounts/7/entries"), `{"result":{"account":"70"}}`, paidOnce),
		lost("another currency", `getCurrency EUR`, answerWith("currencies/JPY"), `{"result":{"currency":"EUR"}}`, paidOnce),

		{name: "an account number matches by its value", call: `getAccount 007`, want: `{"result":{"account":"7"}}`, requests: 1, state: unpaid},
		{name: "a problem may name another account", call: `getAccount $c:eur`, faults: []fault{rewrite(`"code"`, `"account":"7","code"`)},
			want: `{"error":"refused","problem":{"account":"7"}}`, requests: 1, state: unpaid},
	}
}

func refusals() []scenario {
	const noFunds = `{"error":"refused","problem":{"code":"insufficient_funds","id":"$t","available":"1000n"}}`
	const adjust = `adjustHold $h $t {"increase":"5n","from":"$a:eur"}`
	return []scenario{
		{name: "a refusal is not retried", call: `transfer $t {` + tooMuch + `}`, want: noFunds, requests: 1, state: unpaid},
		{name: "a lost refusal stays a refusal when the funds arrive", call: `transfer $t {` + tooMuch + `}`,
			faults: []fault{applied(otherCaller(`PATCH accounts/$a:eur {"version":0,"credit_line":"9000"}`), hangUp), pass},
			want:   `{"error":"refused","problem":{"code":"insufficient_funds"}}`, requests: 2, state: unpaid},
		{name: "a reused id is refused", given: []string{payment}, call: `transfer $p {` + tooMuch + `}`,
			want: `{"error":"refused","problem":{"code":"id_conflict"}}`, requests: 1, state: paidOnce},
		{name: "a stale version is refused", call: `changeAccount $b:eur {"version":7,"state":"frozen"}`,
			want: `{"error":"refused","problem":{"code":"other_settings"}}`, requests: 1, state: `accounts/$b:eur {"state":"open"}`},
		{name: "a first 401 is unknown, because an earlier process may have paid", given: []string{`PUT transfers/$t {` + parts + `}`},
			call: pay, faults: []fault{badToken}, want: unknown, requests: 1, state: paidOnce},
		{name: "a late cancellation is no refusal", given: []string{payment}, call: `cancelTransfer $p`,
			want: `{"error":"committed","problem":{"applied":"yes"}}`, requests: 1, state: paidOnce},
		{name: "a missing account is a definite answer", call: `getAccount $c:eur`,
			want: `{"error":"refused","problem":{"code":"account_not_found"}}`, requests: 1, state: unpaid},
		{name: "an early adjustment waits for its hold", call: adjust,
			faults: []fault{pass, func(x exchange) {
				otherCaller(hold)(x)
				pass(x)
			}},
			want: `{"result":{"increase":"5n"}}`, requests: 2, state: `accounts/$a:eur {"held":"305"}`},
		{name: "an early adjustment can be reported at once", call: adjust, noWaitForHold: true, faults: []fault{drop, pass},
			want: `{"error":"unknown","id":"$t","problem":{"code":"hold_not_placed"}}`, requests: 2, state: `accounts/$a:eur {"held":"0"}`},
		{name: "an adjustment whose hold never arrives is unknown", call: adjust, expires: true,
			want: unknown, requests: 1, state: `accounts/$a:eur {"held":"0"}`},
	}
}

// conditions are payments that depend on the balance of $a:eur, which payment makes -100.
func conditions() []scenario {
	const (
		holds    = `"conditions":[{"account":"$a:eur","min":"-100n","max":"-100n"}]`
		fails    = `"conditions":[{"account":"$a:eur","min":"0n"}]`
		refused  = `{"error":"refused","problem":{"code":"condition_failed","account":"$a:eur"}}`
		transfer = `transfer $t {` + parts + `,`
	)
	all := []scenario{
		{name: "a retry does not check its condition again", call: transfer + holds + `}`, faults: []fault{drop, pass},
			want: committed, requests: 2, state: paidTwo},
		{name: "a failed condition is a refusal", call: transfer + fails + `}`, want: refused, requests: 1, state: paidOnce},
		{name: "a capture has conditions", given: []string{hold}, call: `capture $h $t {"amount":"1n",` + fails + `}`,
			want: refused, requests: 1, state: paidOnce},
		{name: "a refund has conditions", call: `refund $p $t {"amount":"1n",` + fails + `}`, want: refused, requests: 1, state: paidOnce},
		{name: "stored bounds are integers", given: []string{`PUT transfers/$t {` + parts + `,` + holds + `}`}, call: `getTransfer $t`,
			want: `{"result":{` + holds + `}}`, requests: 1, state: paidTwo},
	}
	for i := range all {
		all[i].given = append([]string{payment}, all[i].given...)
		all[i].after = release0110
	}
	return all
}

// changesBetweenCopies are writes that are applied, and whose retries find the bank changed.
func changesBetweenCopies() []scenario {
	between := func(request string) []fault { return []fault{applied(otherCaller(request), hangUp), pass} }
	return []scenario{
		{name: "a payment succeeds although its payer was then frozen", call: pay,
			faults: between(`PATCH accounts/$a:eur {"version":0,"state":"frozen"}`), want: committed, requests: 2, state: paidOnce},
		{name: "a payment of all does not take a later deposit", given: []string{payment},
			call:   `transfer $t {"parts":[{"from":"$b:eur","to":"@world","amount":"all"}]}`,
			faults: between(`PUT transfers/$q {` + parts + `}`), want: `{"result":{"parts":[{"amount":"100n"}]}}`, requests: 2, state: paidOnce},
		{name: "a capture succeeds although its hold was then released", given: []string{hold}, call: `capture $h $t {"amount":"100n"}`,
			faults: between(`PUT holds/$h/release`), want: committed, requests: 2, state: paidOnce},
		{name: "a refund succeeds although the rest was then refunded", given: []string{payment}, call: `refund $p $t {"amount":"30n"}`,
			faults: between(`PUT transfers/$p/refunds/$r {"all":true}`), want: committed, requests: 2, state: unpaid},
		{name: "an overtaken change is unknown", call: `changeAccount $b:eur {"version":0,"credit_line":"5n"}`,
			faults: between(`PATCH accounts/$b:eur {"version":1,"state":"frozen"}`),
			want:   `{"error":"unknown"}`, requests: 2, state: `accounts/$b:eur {"credit_line":"5","version":2}`},
		{name: "an overtaken extension is unknown", given: []string{hold}, call: `extendHold $h {"expires_at":"2099-02-01T00:00:00Z"}`,
			faults: between(`PUT holds/$h/expiry {"expires_at":"2099-03-01T00:00:00Z"}`),
			want:   `{"error":"unknown"}`, requests: 2, state: `holds/$h {"expires_at":"2099-03-01T00:00:00Z"}`},
		{name: "an overtaken opening is unknown", call: `openCompanyAccount {"name":"@$c","type":"revenue"}`,
			faults: between(`PATCH books/accounts/@$c {"type":"expense"}`),
			want:   `{"error":"unknown"}`, requests: 2, state: `accounts/@$c {"name":"@$c"}`},
	}
}

func batches() []scenario {
	const (
		mixed     = `batch {"transfers":[{"id":"$1",` + parts + `},{"id":"$2",` + tooMuch + `}]}`
		first     = `{"id":"$1","key":"5D2M7Q0XW3T9H4RZK8B6N1VCEA","status":"committed"}`
		undecided = `{"id":"$2","key":"5D2M7Q0XW3T9H4RZK8B6N1VCEB","status":"unknown","problem":` +
			`{"title":"Unknown","status":504,"code":"outcome_unknown","applied":"unknown","retry":"same_id"}}`
	)
	halfKnown := applied(respond(200, `{"results":[`+first+`,`+undecided+`]}`, jsonHeader))
	return []scenario{
		{name: "a refused item fails the batch", call: mixed, faults: []fault{drop, pass},
			want: `{"error":"batch","committed":["$1"],"refused":["$2"],"unknown":[]}`, requests: 2, state: paidOnce},
		{name: "an unknown item is retried", call: payTwo, faults: []fault{halfKnown, pass},
			want: `{"result":{"results":[{"id":"$1","status":"committed"},{"id":"$2","status":"committed"}]}}`, requests: 2, state: paidTwo},
		{name: "an item that stays unknown is not refused", call: payTwo, faults: []fault{halfKnown, badToken},
			want: `{"error":"batch","committed":["$1"],"refused":[],"unknown":["$2"]}`, requests: 2, state: paidTwo},
		{name: "a missing item is unknown", call: payTwo, faults: []fault{applied(respond(200, `{"results":[`+first+`]}`, jsonHeader))},
			expires: true, want: `{"error":"unknown"}`, requests: 1, state: paidTwo},
	}
}

func values() []scenario {
	const huge = "36893488147419103233" // 2^65 + 1
	deposit := func(amount string) string {
		return `transfer $t {"metadata":{"amount":"5"},"reference":"Zoë 💶","parts":[{"from":"@world","to":"$b:eur","amount":` + amount + `}]}`
	}
	all := []scenario{
		{name: "large amounts are exact, and text stays text", call: deposit(`"` + huge + `n"`),
			want:     `{"result":{"total":[{"amount":"` + huge + `n"}],"metadata":{"amount":"5"},"reference":"Zoë 💶"}}`,
			requests: 1, state: `accounts/$b:eur {"balance":"` + huge + `"}`},
		{name: "lists of amounts are integers", given: []string{payment}, call: `getTransfer $p`,
			want: `{"result":{"refundable":["100n"]}}`, requests: 1, state: paidOnce},
		{name: "maps of amounts are integers", call: `getAccount @$c`, given: []string{
			`POST books/accounts {"name":"@$c","type":"asset"}`,
			`PUT transfers/$p {"parts":[{"from":"@$c","to":"$b:eur","amount":"100"}]}`},
			want: `{"result":{"balances":{"EUR":"-100n"}}}`, requests: 1, state: paidOnce},
		{name: "new fields and values are kept", call: `getAccount $b:eur`, faults: []fault{rewrite(`"open"`, `"dormant","tax":{"amount":"5"}`)},
			want: `{"result":{"state":"dormant","tax":{"amount":"5"},"balance":"0n"}}`, requests: 1, state: unpaid},
		{name: "a new refusal is a refusal", call: `transfer $t {` + tooMuch + `}`, faults: []fault{rewrite(`"insufficient_funds"`, `"embargo","law":"x"`)},
			want: `{"error":"refused","problem":{"code":"embargo","law":"x"}}`, requests: 1, state: unpaid},
	}
	for _, amount := range []string{`12.5`, `100.0`, `"12.50"`, `true`} {
		all = append(all, scenario{name: "the amount " + amount + " is not sent", call: deposit(amount), want: `{"error":"invalid"}`, state: unpaid})
	}
	for _, id := range []string{".", "..", "$p/text"} {
		all = append(all, scenario{name: "the id " + id + " is not sent", call: "cancelTransfer " + id, want: `{"error":"invalid"}`, state: unpaid})
	}
	return all
}

func lists() []scenario {
	var payments []string
	for n := 1; n <= 3; n++ {
		payments = append(payments, fmt.Sprintf(`PUT transfers/$%d {"parts":[{"from":"@world","to":"$b:eur","amount":"%[1]d"}]}`, n))
	}
	const state = `accounts/$b:eur {"balance":"6"}`
	faults := []fault{pass, drop, pass, truncate, pass}
	return []scenario{
		{name: "pages continue across lost responses", given: payments, call: `iterEntries $b:eur {"limit":1}`, faults: faults,
			want: `{"result":[{"amount":"3n"},{"amount":"2n"},{"amount":"1n"},{"result":"opening"}]}`, state: state},
		{name: "an empty page is not the last", call: `iterHolds $a:eur`, given: []string{hold},
			faults: []fault{respond(200, `{"holds":[],"next":"999999999"}`, jsonHeader), pass}, want: `{"result":[{"id":"$h"}]}`, state: unpaid},
		{name: "a failed page does not end the list silently", given: payments, call: `iterEntries $b:eur {"limit":1}`, faults: []fault{pass, badToken},
			want: `{"problem":{"code":"unauthorized"}}`, state: state},
		{name: "events continue across lost responses", given: payments, call: `iterEvents {"limit":1,"follow":true}`, take: 3, faults: faults, owner: "$b",
			want: `{"result":[{"transfer":{"parts":[{"amount":"1n"}]}},{"transfer":{"parts":[{"amount":"2n"}]}},{"transfer":{"parts":[{"amount":"3n"}]}}]}`, state: state},
	}
}

func amountSearches() []scenario {
	given := []string{payment, hold, `PUT transfers/$q {"parts":[{"from":"$a:eur","to":"$b:eur","amount":"7"}]}`, `PUT transfers/$t {` + parts + `}`}
	all := []scenario{
		{name: "payments are found by their amount", call: `iterSearchTransfers {"account":"$a:eur","amount":"100n","limit":1}`,
			want: `{"result":[{"id":"$t"},{"id":"$p"}]}`, requests: 2},
		{name: "holds are found by their amount", call: `searchHolds {"owner":"$a","amount":"300n","currency":"EUR"}`,
			want: `{"result":{"holds":[{"id":"$h"}]}}`, requests: 1},
		{name: "a search for the amount 0 is refused", call: `searchTransfers {"account":"$a:eur","amount":"0n"}`,
			want: `{"error":"refused","problem":{"code":"invalid_request"}}`, requests: 1},
	}
	for _, amount := range []string{`12.5`, `"100"`} {
		all = append(all, scenario{name: "a search for the amount " + amount + " is not sent",
			call: `searchTransfers {"account":"$a:eur","amount":` + amount + `}`, want: `{"error":"invalid"}`})
	}
	for i := range all {
		all[i].given = given
		all[i].state = `accounts/$b:eur {"balance":"207"}`
	}
	return all
}

func certificates() []scenario {
	all := []scenario{
		{name: "the token's pin suffices", front: serverWithBankKey, want: committed},
		{name: "the pin selects its key during a rotation", front: serverWithRotatedKey, want: committed},
		{name: "the pin selects its key beside an own certificate", front: serverWithCAAndBankKey, want: committed},
		{name: "an own certificate is verified by its authority", front: serverWithCA, trustCA: true, want: committed},
		{name: "a TLS proxy is verified by its authority", front: proxyWithCA, trustCA: true, want: committed, requests: 1},
		{name: "a TLS proxy may reject unknown names", front: proxyWithCAAndStrictNames, trustCA: true, want: committed, requests: 1},
		{name: "the pin passes a router that rejects unknown names", front: routerWithStrictNames, want: committed, requests: 1},
		{name: "the pin passes a router with a default certificate", front: routerWithDefault, want: committed, requests: 1},
		{name: "a retry may reach a TLS proxy instead of the bank", faults: []fault{applied(become(proxyWithCA), hangUp), pass},
			trustCA: true, want: committed, requests: 2},

		{name: "an own certificate needs a trusted authority", front: serverWithCA, want: unverified},
		{name: "another bank gets nothing", front: proxyWithOtherBankKey, want: unverified},
		{name: "a copy of the bank's certificate gets nothing", front: proxyWithCopiedCertificate, want: unverified},
		{name: "a chain that only includes the bank's certificate gets nothing", front: proxyWithAppendedCertificate, want: unverified},
		{name: "another authority's certificate gets nothing", front: proxyWithOtherCA, trustCA: true, want: unverified},
		{name: "another host's certificate gets nothing", front: proxyWithWrongHost, trustCA: true, want: unverified},
		{name: "an expired certificate gets nothing", front: proxyWithExpiredCertificate, trustCA: true, want: unverified},
		{name: "a closed port is unavailable", front: closedPort, expires: true, want: `{"error":"unavailable"}`},
	}
	for i := range all {
		all[i].call = pay
		all[i].state = unpaid
		if all[i].want == committed {
			all[i].state = paidOnce
		}
	}
	return all
}
