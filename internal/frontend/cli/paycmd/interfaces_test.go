package paycmd_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/httpapi"
	"raftbank/internal/text/human"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/sessiontest"
)

// story is a day of payments. A request is one of
//
//	pay ID PART + PART...          a part is FROM TO CENTS
//	hold ID PART
//	capture ID HOLD CENTS + PART...
//	refund ID PAYMENT CENTS...     or all
//	open NAME
//
// Its outcome is a reason, or the parts that moved, with the total if there are several. Accounts 1-1000
// and 1001-2000 are on different clusters, and have whole units.
var story = []struct{ request, outcome string }{
	{"pay fund @world ann:eur 100000 + @world ann:gift 2000 + @world psp:eur 20000 + @world costs:eur 500 + @world promo:eur 500", "@world ann:eur 100000 + @world ann:gift 2000 + @world psp:eur 20000 + @world costs:eur 500 + @world promo:eur 500 = 123000"},

	// A refund returns what was asked, whichever part is the first.
	{"pay a ann:gift shop:eur 2000 + ann:eur shop:eur 8000", "ann:gift shop:eur 2000 + ann:eur shop:eur 8000 = 10000"},
	{"refund a1 a 1000", "shop:eur ann:gift 200 + shop:eur ann:eur 800 = 1000"},
	{"refund a1 a 1000", "shop:eur ann:gift 200 + shop:eur ann:eur 800 = 1000"},
	{"refund a1 a 1001", "id_conflict"},
	{"refund a2 a 1800 0", "shop:eur ann:gift 1800"},
	{"refund a3 a 500", "shop:eur ann:eur 500"},
	{"refund a4 a 6701", "refund_exceeded"},
	{"refund a4 a 6701", "refund_exceeded"},
	{"refund a5 a all", "shop:eur ann:eur 6700"},

	// A fee that was kept stays kept.
	{"pay b ann:eur shop:eur 10000 + shop:eur @fees 1000", "ann:eur shop:eur 10000 + shop:eur @fees 1000 = 10000"},
	{"refund b1 b 9000 0", "shop:eur ann:eur 9000"},
	{"refund b2 b 500", "insufficient_funds"},
	{"pay float @world shop:eur 1000", "@world shop:eur 1000"},
	{"refund b3 b 500", "shop:eur ann:eur 500 + @fees shop:eur 50 = 500"},

	// A part between company accounts needs a choice. A refund that leaves it says so.
	{"pay tax ann:eur @fees 100 + @fees @world 19", "ann:eur @fees 100 + @fees @world 19 = 100"},
	{"refund tax1 tax all", "amount_ambiguous"},
	{"refund tax1 tax 100", "amount_ambiguous"},
	{"refund tax1 tax 100 leaving the tax", "@fees ann:eur 100 but not @fees @world 19"},

	// An ambiguous amount is refused, and its id stays unused.
	{"pay c promo:eur shop:eur 500 + ann:eur shop:eur 9500", "promo:eur shop:eur 500 + ann:eur shop:eur 9500 = 10000"},
	{"refund c1 c 500", "amount_ambiguous"},
	{"refund c1 c 25 475", "shop:eur promo:eur 25 + shop:eur ann:eur 475 = 500"},
	{"pay d psp:eur ann:eur 10000 + costs:eur psp:eur 175", "psp:eur ann:eur 10000 + costs:eur psp:eur 175 = 10000"},

	// An id pays once, also on clusters that have nothing to do with each other.
	{"pay e 1 2 3", "1 2 3"},
	{"pay e 1001 1002 3", "id_conflict"},
	{"pay e 1 1002 3", "id_conflict"},
	{"pay e 1 2 3", "1 2 3"},
	{"pay f 1001 1002 3", "1001 1002 3"},
	{"refund r e 1", "2 1 1"},
	{"refund r f 1", "id_conflict"},

	// A refusal is final, even when its cause is gone.
	{"pay g ann:eur new:eur 100", "no_account"},
	{"open new:eur", ""},
	{"pay g ann:eur new:eur 100", "no_account"},
	{"pay e ann:eur nobody:eur 100", "id_conflict"},
	{"pay i new:eur ann:eur 100", "insufficient_funds"},
	{"pay j ann:eur new:eur 100", "ann:eur new:eur 100"},
	{"pay i new:eur ann:eur 100", "insufficient_funds"},
	{"pay k ann:eur ann:eur 100", "same_account"},
	{"refund l later 100", "no_payment"},
	{"pay later ann:eur shop:eur 100", "ann:eur shop:eur 100"},
	{"refund l later 100", "no_payment"},
	{"refund m a1 100", "not_refundable"},

	// Holds.
	{"capture h0 h 100", "no_hold"},
	{"hold h ann:eur shop:eur 5000", "held"},
	{"hold h ann:eur shop:eur 5000", "held"},
	{"hold h ann:eur shop:eur 5001", "id_conflict"},
	{"hold gone nobody:eur shop:eur 100", "no_account"},
	{"capture h0 h 100", "no_hold"},
	{"capture h1 h 3000 + shop:eur @fees 60", "ann:eur shop:eur 3000 + shop:eur @fees 60 = 3000"},
	{"capture h1 h 3000 + shop:eur @fees 60", "ann:eur shop:eur 3000 + shop:eur @fees 60 = 3000"},
	{"capture h2 h 2001", "hold_exceeded"},
	{"capture f h 100", "id_conflict"},
	{"refund h3 h1 1500", "shop:eur ann:eur 1500 + @fees shop:eur 30 = 1500"},
}

// storyBalances are the expected balances at the end of the story.
var storyBalances = map[string]string{
	"ann:eur": "98775", "ann:gift": "2000", "shop:eur": "11620", "promo:eur": "25", "psp:eur": "10175", "costs:eur": "325", "new:eur": "100",
	"1": "8", "2": "12", "1001": "7", "1002": "13",
}

// storyRequest is a request of the story.
type storyRequest struct {
	verb, id, of string
	amounts      []string
	parts        []storyPart
	leavesTax    bool // company_parts is false
}

type storyPart struct {
	From     string          `json:"from"`
	To       string          `json:"to"`
	Amount   string          `json:"amount"`
	Currency client.Currency `json:"currency,omitempty"`
}

// storyAnswer has what the JSON of every interface has in common.
type storyAnswer struct {
	storyPart
	Parts                 []storyPart
	NotRefunded           []storyPart `json:"not_refunded"`
	Total                 []client.Money
	Reason, Code, Outcome string
}

var storyExpiry = time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC)

// TestEveryInterfaceHasTheSameOutcomes runs the story on a bank of its own through each interface.
func TestEveryInterfaceHasTheSameOutcomes(t *testing.T) {
	for name, connect := range map[string]func(*testing.T, *clitest.Client) storySender{"bank": throughBank, "HTTP": throughHTTP, "command line": throughCommands} {
		t.Run(name, func(t *testing.T) {
			served, stop := sessiontest.Serve()
			t.Cleanup(stop)
			served.RaiseLevel()
			c := clitest.ClientOf(t, served)
			send := connect(t, c)
			open := func(names ...string) {
				for _, name := range names {
					if _, err := c.OpenAccount(t.Context(), client.Opening{Name: name, Currency: "EUR"}); err != nil {
						t.Fatal(err)
					}
				}
			}
			open("ann:eur", "ann:gift", "shop:eur", "promo:eur", "psp:eur", "costs:eur")
			var balances map[string]string
			for _, row := range story {
				if q := parseStory(row.request); q.verb == "open" {
					open(q.id)
				} else if got := send(q).outcome(q); got != row.outcome {
					t.Errorf("%s: %s, want %s", row.request, got, row.outcome)
				}
				balances = balancesOf(t, c) // which also finishes the request on all its clusters
			}
			if !maps.Equal(balances, storyBalances) {
				t.Errorf("balances %v, want %v", balances, storyBalances)
			}
		})
	}
}

// balancesOf reads the accounts of the story that exist.
func balancesOf(t *testing.T, c *clitest.Client) map[string]string {
	balances := map[string]string{}
	for name := range storyBalances {
		if account, err := c.Find(t.Context(), name); err == nil {
			b, _ := c.Balance(t.Context(), account)
			balances[name] = b.Balance
		}
	}
	return balances
}

type storySender func(storyRequest) storyAnswer

func throughBank(t *testing.T, c *clitest.Client) storySender {
	return func(q storyRequest) storyAnswer { return sendToBank(t, bank.New(c, nil), q) }
}

func throughHTTP(t *testing.T, c *clitest.Client) storySender {
	api := httpapi.New(httpapi.Options{Bank: c, Listen: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}})
	return func(q storyRequest) storyAnswer { return sendOverHTTP(t, api, q) }
}

func throughCommands(t *testing.T, c *clitest.Client) storySender {
	return func(q storyRequest) storyAnswer { return sendAsCommand(t, c, q) }
}

func parseStory(text string) storyRequest {
	text, leavesTax := strings.CutSuffix(text, " leaving the tax")
	pieces := strings.Split(text, " + ")
	words := strings.Fields(pieces[0])
	q := storyRequest{verb: words[0], id: words[1], leavesTax: leavesTax}
	pieces[0] = strings.Join(words[2:], " ")
	if q.verb != "pay" && q.verb != "hold" {
		pieces = pieces[1:]
		if q.verb != "open" {
			q.of, q.amounts = words[2], words[3:]
		}
	}
	for _, piece := range pieces {
		w := strings.Fields(piece)
		p := storyPart{From: w[0], To: w[1], Amount: w[2]}
		if p.From[0] == '@' && p.To[0] == '@' {
			p.Currency = "EUR"
		}
		q.parts = append(q.parts, p)
	}
	return q
}

func (a storyAnswer) outcome(q storyRequest) string {
	if refusal := cmp.Or(a.Reason, a.Code); refusal != "" {
		return refusal
	}
	a.Currency = ""
	if q.verb == "hold" && a.storyPart == q.parts[0] {
		return "held"
	}
	if a.Parts == nil {
		a.Parts = []storyPart{a.storyPart}
	}
	var parts []string
	for _, p := range a.Parts {
		parts = append(parts, p.From+" "+p.To+" "+p.Amount)
	}
	for _, p := range a.NotRefunded {
		parts[len(parts)-1] += " but not " + p.From + " " + p.To + " " + p.Amount
	}
	if len(parts) > 1 && len(a.Total) == 1 {
		return strings.Join(parts, " + ") + " = " + a.Total[0].Amount.String()
	}
	return strings.Join(parts, " + ")
}

func decodeStory(t *testing.T, text []byte) (a storyAnswer) {
	t.Helper()
	if err := json.Unmarshal(text, &a); err != nil {
		t.Fatalf("cannot decode the answer: %v: %s", err, text)
	}
	return a
}

func sendToBank(t *testing.T, b *bank.Bank, q storyRequest) storyAnswer {
	amount := func(text string) (a bank.Amount) {
		if err := a.UnmarshalText([]byte(text)); err != nil {
			t.Fatal(err)
		}
		return a
	}
	var parts []bank.Part
	for _, p := range q.parts {
		parts = append(parts, bank.Part{From: p.From, To: p.To, Amount: amount(p.Amount), Currency: p.Currency})
	}
	ctx := t.Context()
	id, err := app.Operator.TransferID(q.id)
	var answer any
	switch q.verb {
	case "pay":
		answer, err = b.Pay(ctx, app.Operator, bank.Order{ID: id, Parts: parts})
	case "hold":
		id, _ = app.Operator.HoldID(q.id)
		answer, err = b.PlaceHold(ctx, app.Operator, bank.HoldOrder{ID: id, Part: parts[0], End: storyExpiry})
	case "capture":
		answer, err = b.Capture(ctx, app.Operator, bank.CaptureOrder{ID: id, Hold: bank.HoldRef{ID: q.of}, Amount: amount(q.amounts[0]), Parts: parts})
	case "refund":
		o := bank.RefundOrder{ID: id, Payment: q.of}
		for _, text := range q.amounts {
			o.Amounts = append(o.Amounts, amount(text))
		}
		if len(o.Amounts) == 1 {
			o.Amount, o.Amounts = o.Amounts[0], nil
		}
		if q.leavesTax {
			o.CompanyParts = new(false)
		}
		answer, err = b.Refund(ctx, app.Operator, o)
	}
	if e, ok := errors.AsType[*client.Error](err); ok && e.Reason != "" {
		return storyAnswer{Reason: string(e.Reason)}
	} else if err != nil {
		t.Fatal(err)
	}
	text, _ := json.Marshal(answer)
	return decodeStory(t, text)
}

func sendOverHTTP(t *testing.T, api *httpapi.API, q storyRequest) storyAnswer {
	path, body := "/v1/transfers/"+q.id, map[string]any{}
	switch {
	case q.verb == "hold":
		p := q.parts[0]
		path, body = "/v1/holds/"+q.id, map[string]any{"from": p.From, "to": p.To, "amount": p.Amount, "expires_at": storyExpiry}
	case q.parts != nil:
		body["parts"] = q.parts
	}
	switch q.verb {
	case "capture":
		path = "/v1/holds/" + q.of + "/captures/" + q.id
	case "refund":
		path = "/v1/transfers/" + q.of + "/refunds/" + q.id
	}
	if len(q.amounts) == 1 {
		body["amount"] = q.amounts[0]
	} else if q.amounts != nil {
		body["amounts"] = q.amounts
	}
	if q.leavesTax {
		body["company_parts"] = false
	}
	text, _ := json.Marshal(body)
	r, w := httptest.NewRequest("PUT", "http://localhost"+path, strings.NewReader(string(text))), httptest.NewRecorder()
	r.Header.Set("Content-Type", "application/json")
	api.ServeHTTP(w, r)
	return decodeStory(t, w.Body.Bytes())
}

func sendAsCommand(t *testing.T, c *clitest.Client, q storyRequest) storyAnswer {
	euros := len(q.of) != 1 || !strings.Contains("ef", q.of) // payments e and f are between numbered accounts
	if q.verb == "pay" {
		euros = strings.Contains(q.parts[0].From+q.parts[0].To, ":")
	}
	decimal := func(cents string) string {
		if !euros || cents == "all" {
			return cents
		}
		return human.Decimal(cents, 2)
	}
	var parts []string
	for _, p := range q.parts {
		parts = append(parts, p.From+" "+p.To+" "+decimal(p.Amount))
	}
	if q.of != "" {
		first := q.of
		for _, amount := range q.amounts {
			first += " " + decimal(amount)
		}
		parts = append([]string{first}, parts...)
	}
	command := map[string]string{"pay": "transfer", "hold": "hold --until " + storyExpiry.Format(time.RFC3339), "capture": "hold capture", "refund": "refund"}[q.verb]
	command += " "
	if q.verb == "pay" && euros {
		command += "--currency EUR " // for the parts between company accounts
	}
	if q.leavesTax {
		command += "--company-parts=false "
	}
	code, text := clitest.RunLine(t, c, fmt.Sprintf("%s%s --id %s -o json", command, strings.Join(parts, " + "), q.id))
	a := decodeStory(t, []byte(text))
	if (code == 0) != (a.Outcome == "committed") || (code == 3) != (a.Reason != "") {
		t.Errorf("exit code %d; want 0 exactly for a commit, and 3 exactly for a refusal: %s", code, text)
	}
	return a
}
