package httpapi

import (
	"context"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/support/requestlog"
)

// This file decides what the request log says about the content of requests. Requests may be
// invalid, so every text is filtered by the function subject or word. References, metadata and
// search terms are never logged.

// loggedBody is the body of a changing request.
type loggedBody interface {
	// describe adds what the body asks for to the open item.
	describe(d details)
}

// details adds the API's values to the details of a line.
type details struct{ *requestlog.Details }

// describing makes the handler of a changing request add its details to the request's line. The
// request's body must implement loggedBody.
func describing[I, O any](serve func(context.Context, *I) (*O, error)) func(context.Context, *I) (*O, error) {
	field, hasBody := reflect.TypeFor[I]().FieldByName("Body")
	if hasBody && !reflect.PointerTo(field.Type).Implements(reflect.TypeFor[loggedBody]()) {
		panic("httpapi: the request log cannot describe " + field.Type.String())
	}
	return func(ctx context.Context, in *I) (*O, error) {
		out, err := serve(ctx, in)
		l := loggedOf(ctx)
		if l == nil || l.entry.Details != nil { // a batch has described itself
			return out, err
		}
		var asked loggedBody
		d := l.newDetails(1, 4)
		d.Begin()
		d.Text("payer", l.payer)
		if hasBody {
			asked = reflect.ValueOf(in).Elem().FieldByIndex(field.Index).Addr().Interface().(loggedBody)
			asked.describe(d)
		}
		if err == nil && !namesEverything(asked) {
			d.result(out)
		}
		d.End()
		return out, err
	}
}

// namesEverything reports whether a request's body states all its accounts and amounts, so that the
// log needs nothing from the response.
func namesEverything(asked loggedBody) bool {
	switch b := asked.(type) {
	case *order:
		return len(b.Parts) != 1 || !b.Parts[0].Amount.All
	case *holdOrder:
		return !b.UpTo
	}
	return false
}

// result adds the accounts and amounts that the bank has found for a request.
func (d details) result(response any) {
	switch r := response.(type) {
	case *body[bank.Payment]:
		d.parts("result", r.Body.Parts)
	case *body[bank.Hold]:
		units, _ := client.ParseAmount(r.Body.Amount) // the bank wrote it
		d.parts("result", []bank.Part{{From: r.Body.From, To: r.Body.To, Amount: bank.Amount{Units: units}}})
	case *body[bank.Adjustment]:
		if sent := r.Body.Result; sent != nil { // names would need another request
			d.parts("result", []bank.Part{{From: sent.Transfer.From.String(), To: sent.Transfer.To.String()}})
		}
	case *body[accountAnswer]:
		d.Digits("account", uint64(r.Body.Account))
		d.Text("name", r.Body.Name)
	}
}

// logOrders adds the transfers of a batch to its line.
func logOrders(ctx context.Context, orders []bank.Order) {
	l := loggedOf(ctx)
	if l == nil {
		return
	}
	parts := 0
	for i := range orders {
		parts += len(orders[i].Parts)
	}
	d := l.newDetails(len(orders), parts)
	for i := range orders {
		o := &orders[i]
		d.Begin()
		d.Key("id", o.ID.Key)
		d.parts("parts", o.Parts)
		d.terms(o.EffectiveDate, o.Overdraw, o.Forced)
		d.conditions(o.Conditions)
		d.End()
	}
}

// export adds the format of an export, and those of its filters that cannot be erasable text.
func (d details) export(format string, query url.Values) {
	d.Begin()
	d.Text("export", word(format))
	for _, name := range []string{"account", "owner", "prefix"} {
		d.Text(name, subject(query.Get(name)))
	}
	for _, name := range []string{"currency", "from", "to", "at", "effective_from", "effective_to", "known_at"} {
		d.Text(name, word(query.Get(name)))
	}
	d.End()
}

func (b *order) describe(d details) {
	d.parts("parts", b.Parts)
	d.terms(b.EffectiveDate, b.Overdraw, b.Force)
	d.conditions(b.Conditions)
}

func (b *holdOrder) describe(d details) {
	d.parts("parts", []bank.Part{{From: b.From, To: b.To, Amount: bank.Amount{Units: b.Amount}}})
	d.Time("expires_at", b.ExpiresAt, time.RFC3339)
	d.Flag("force", b.Force)
	d.Flag("up_to", b.UpTo)
}

func (b *captureOrder) describe(d details) {
	d.part(&bank.Part{From: b.From, To: b.To, Amount: bank.Amount{Units: b.Amount}})
	d.parts("parts", b.Parts)
	d.Flag("release_rest", b.Release)
	d.terms(b.EffectiveDate, false, b.Force)
	d.conditions(b.Conditions)
}

func (b *adjustmentOrder) describe(d details) {
	d.optionalAmount("increase", b.Increase)
	d.optionalAmount("decrease", b.Decrease)
	d.Flag("force", b.Force)
}

func (b *holdExtension) describe(d details) { d.Time("expires_at", b.ExpiresAt, time.RFC3339) }

func (b *refundOrder) describe(d details) {
	if b.Amount != nil {
		d.amount(*b.Amount)
	}
	d.optionalAmount("total", b.Total)
	var parts []bank.Part
	for _, units := range b.Amounts {
		parts = append(parts, bank.Part{Amount: bank.Amount{Units: units}})
	}
	d.parts("parts", parts)
	d.Flag("all", b.All)
	d.Flag("company_parts", b.CompanyParts != nil && *b.CompanyParts)
	d.terms(b.EffectiveDate, b.Overdraw, b.Force)
	d.conditions(b.Conditions)
}

func (b *opening) describe(d details) {
	d.Text("currency", optionalWord(b.Currency))
	d.optionalAmount("credit_line", &b.CreditLine)
	d.optionalAmount("max_balance", b.MaxBalance)
	d.metadata(b.Metadata != nil)
}

func (b *settings) describe(d details) {
	p := b.merge
	if p == nil {
		p = &client.AccountPatch{CreditLine: b.CreditLine, State: b.State, ClearMetadata: b.Metadata != nil}
	}
	d.optionalAmount("credit_line", p.CreditLine)
	d.Text("state", optionalWord(p.State))
	d.Text("max_balance", optionalWord(b.MaxBalance))
	d.metadata(p.ClearMetadata || len(p.SetMetadata)+len(p.RemoveMetadata) > 0)
}

// describe makes an item of each account, so that they can be divided among lines.
func (b *erasureRequest) describe(d details) {
	for _, account := range b.Accounts[:min(len(b.Accounts), maxErasedAccounts)] {
		d.Text("subject", subject(account))
		d.End()
		d.Begin()
	}
}

func (b *companyOpening) describe(d details) {
	(&companySettings{Type: b.Type, Refundable: b.Refundable, Payout: b.Payout}).describe(d)
}

func (b *companySettings) describe(d details) {
	d.Text("type", word(string(b.Type)))
	if b.Refundable != nil {
		d.Text("refundable", strconv.FormatBool(*b.Refundable))
	}
	if b.Payout != nil {
		d.Text("payout", strconv.FormatBool(*b.Payout))
	}
}

func (b *groupSettings) describe(d details)   { d.Text("type", word(string(b.Type))) }
func (b *zoneSetting) describe(d details)     { d.Text("time_zone", word(b.TimeZone)) }
func (b *periodClosing) describe(d details)   { d.Text("through", subject(b.Through)) }
func (b *periodReopening) describe(d details) { d.Text("from", subject(b.From)) }

func (d details) parts(name string, parts []bank.Part) {
	if len(parts) == 0 {
		return
	}
	d.BeginList(name)
	for i := range min(len(parts), client.MaxParts) {
		d.Begin()
		d.part(&parts[i])
		d.End()
	}
	d.EndList()
}

func (d details) part(p *bank.Part) {
	d.Text("from", subject(p.From))
	d.Text("to", subject(p.To))
	d.amount(p.Amount)
	d.Text("currency", word(string(p.Currency)))
}

func (d details) amount(a bank.Amount) {
	switch {
	case a.All:
		d.Text("amount", "all")
	case a.Units.Hi == 0:
		d.Digits("amount", a.Units.Lo)
	default:
		d.Text("amount", a.Units.String())
	}
}

func (d details) optionalAmount(name string, a *client.Amount) {
	if a != nil {
		d.Text(name, a.String())
	}
}

func (d details) terms(effectiveDate string, overdraw, force bool) {
	d.Text("effective_date", subject(effectiveDate))
	d.Flag("overdraw", overdraw)
	d.Flag("force", force)
}

func (d details) conditions(conditions []bank.Condition) {
	if len(conditions) == 0 {
		return
	}
	d.BeginList("conditions")
	for _, c := range conditions[:min(len(conditions), client.MaxConditions)] {
		d.Begin()
		d.Text("account", subject(c.Account))
		d.Text("min", word(string(c.Min)))
		d.Text("max", word(string(c.Max)))
		d.End()
	}
	d.EndList()
}

// metadata logs only the fact that metadata changes. Even its keys are left out, because they can
// be erased.
func (d details) metadata(changes bool) {
	if changes {
		d.Text("metadata", "changed")
	}
}

// subject returns a text if it can be an account's name or number, a pattern or a date. None is erasable.
func subject(text string) string {
	if !consistsOf(strings.TrimPrefix(text, "@"), ":-._*") {
		return ""
	}
	return text
}

// word returns a text if it can be a code, a time or the name of a time zone.
func word(text string) string {
	if !consistsOf(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ:-._+/") {
		return ""
	}
	return text
}

func optionalWord[T ~string](text *T) string {
	if text == nil {
		return ""
	}
	return word(string(*text))
}

// consistsOf reports whether text has at most 64 bytes, and contains only lower-case letters,
// digits and the characters in others.
func consistsOf(text, others string) bool {
	const maxBytes = 64
	for _, c := range []byte(text) {
		if (c < 'a' || c > 'z') && (c < '0' || c > '9') && strings.IndexByte(others, c) < 0 {
			return false
		}
	}
	return len(text) <= maxBytes
}
