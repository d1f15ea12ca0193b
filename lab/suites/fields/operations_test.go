package fields

import (
	"fmt"
	"reflect"
	"strings"
	"time"

	"raftbank/client"
)

// operation is a request that the bank has carried out.
type operation struct {
	name   string // begins with its kind: payment, capture, refund, hold or ended hold
	key    client.ID
	sentID string
	parts  []client.Part
	parent *operation        // the hold of a capture, or the payment of a refund
	fields map[string]record // by a name such as Transfer.Note.Date; nil for a field that is not set
}

// operate sends every kind of request from the first cluster to the one with an index. Requests
// begin with all fields filled, so only those that need a particular value are named here.
func (b *bank) operate(where string, cluster int) (all []*operation) {
	ctx, c := b.t.Context(), b.client
	payer, payee := b.open(0, 1e6), b.open(cluster, 1e6)
	fee := client.Part{From: b.open(0, 1e6), To: client.Fees, Amount: client.Units(70), Currency: currency}
	add := func(name string, request any, parent *operation, parts ...client.Part) *operation {
		op := describe(request, parts)
		op.name, op.parent = name+" "+where, parent
		all = append(all, op)
		return op
	}

	t := filled[client.Transfer](b)
	t.From, t.To = payer, payee
	t.And = []client.Part{fee}
	t.All, t.Code = false, 0 // they exclude And and EffectiveDate
	must(c.Transfer(ctx, t))
	payment := add("payment", t, nil, part(payer, payee, t.Amount), fee)

	t = filled[client.Transfer](b)
	t.From, t.To = b.open(0, 900), payee
	t.Amount = client.Amount{}
	t.EffectiveDate, t.Overdraw = "", false
	t.Force = false
	must(c.Transfer(ctx, t))
	sweep := add("payment of everything", t, nil, part(t.From, payee, client.Units(900)))

	h := filled[client.Hold](b)
	h.From, h.To = payer, payee
	h.Force = false // a statement marks only the line that places a hold
	must(c.PlaceHold(ctx, h))
	h.End = h.End.Add(time.Hour)
	must(c.ExtendHold(ctx, client.Extension{Hold: h.ID, End: h.End}))
	must(c.ReleaseHold(ctx, h.ID))
	add("ended hold", h, nil, part(payer, payee, h.Amount))

	h = filled[client.Hold](b)
	h.From, h.To = payer, payee
	h.Amount = client.Units(800)
	h.UpTo = false
	must(c.PlaceHold(ctx, h))
	hold := add("hold", h, nil, part(payer, payee, h.Amount))

	q := filled[client.Capture](b)
	q.From, q.To = payer, payee
	q.Hold, q.And = h.ID, []client.Part{fee}
	q.Force, q.ReleaseRest = false, false
	must(c.CaptureHold(ctx, q))
	capture := add("capture", q, hold, part(payer, payee, q.Amount), fee)

	h = filled[client.Hold](b)
	must(c.PlaceHold(ctx, client.Hold{ID: h.ID, From: payer, To: payee, Amount: h.Amount, End: h.End, Note: h.Note}))
	forced := filled[client.Capture](b)
	forced.From, forced.To = payer, payee
	forced.Hold, forced.And = h.ID, []client.Part{fee}
	must(c.CaptureHold(ctx, forced))
	add("capture with force", forced, describe(h, hold.parts), part(payer, payee, forced.Amount), fee)

	refund := func(name string, of *operation, size client.Refund, amounts ...client.Amount) {
		r := filled[client.Refund](b)
		r.Payment, r.From = of.key, of.parts[0].From
		r.Amount, r.Amounts = size.Amount, size.Amounts
		r.Total, r.All = size.Total, size.All
		r.Owner = ""
		r.LeaveCompanyParts = false
		must(c.Refund(ctx, r))
		var parts []client.Part
		for i, p := range of.parts {
			parts = append(parts, part(p.To, p.From, amounts[i]))
		}
		op := add(name, r, of, parts...)
		op.fields["Refund.From"] = flatten("to", generic(r.From)) // the payer is paid back
	}
	x, y := client.Units(31), client.Units(32)
	refund("refund by amount", sweep, client.Refund{Amount: x}, x)
	refund("refund by total", sweep, client.Refund{Total: y}, y)
	refund("refund by parts", payment, client.Refund{Amounts: []client.Amount{x, y}}, x, y)
	refund("refund of everything", capture, client.Refund{All: true}, q.Amount, fee.Amount)
	return all
}

func part(from, to client.Account, amount client.Amount) client.Part {
	return client.Part{From: from, To: to, Amount: amount, Currency: currency}
}

// describe returns the operation of a request that has resulted in some parts.
func describe(request any, parts []client.Part) *operation {
	v := reflect.ValueOf(request)
	op := &operation{key: v.FieldByName("ID").Interface().(client.ID), sentID: noteOf(v).ID, parts: parts, fields: map[string]record{}}
	eachField(v.Type().Name(), v, func(path string, field reflect.Value) {
		op.fields[path] = nil
		if !field.IsZero() {
			op.fields[path] = flatten(path[strings.LastIndex(path, ".")+1:], generic(field.Interface()))
		}
	})
	// Outputs must also have what the request left to the bank.
	op.fields[v.Type().Name()+".Amount"] = flatten("amount", generic(parts[0].Amount))
	op.fields[v.Type().Name()+".Currency"] = flatten("currency", currency)
	return op
}

func noteOf(request reflect.Value) client.Note {
	return request.FieldByName("Note").Interface().(client.Note)
}

// eachField visits the exported fields of a struct and of those within it. A struct with a text form,
// such as an amount or a time, is one field.
func eachField(path string, v reflect.Value, visit func(path string, field reflect.Value)) {
	if v.Kind() != reflect.Struct || v.MethodByName("MarshalText").IsValid() {
		visit(path, v)
		return
	}
	for i := range v.NumField() {
		if f := v.Type().Field(i); f.IsExported() {
			eachField(path+"."+f.Name, v.Field(i), visit)
		}
	}
}

// filled returns a request with a distinctive value in every field whose type allows one.
func filled[T any](b *bank) (request T) {
	v := reflect.ValueOf(&request).Elem()
	eachField("", v, func(path string, field reflect.Value) {
		b.serial++
		if value := distinctive(path, field, b.serial); value != nil {
			field.Set(reflect.ValueOf(value).Convert(field.Type()))
		}
	})
	derive := client.TransferID
	if _, ok := any(request).(client.Hold); ok {
		derive = client.HoldID
	}
	v.FieldByName("ID").Set(reflect.ValueOf(must(derive(noteOf(v).ID))))
	return request
}

// distinctive returns the nth value for a field, or nil if it cannot make one.
func distinctive(path string, field reflect.Value, n int) any {
	switch field.Interface().(type) {
	case client.Amount:
		return client.Units(uint64(100 + n))
	case client.Currency:
		return currency
	case time.Time:
		return time.Now().Add(time.Duration(n) * time.Hour).Truncate(time.Second)
	case time.Duration:
		return time.Duration(n) * time.Hour
	case map[string]string:
		return map[string]string{"order": fmt.Sprint("value", n)}
	}
	switch {
	case path == ".Note.HoldSeconds":
		return nil // PlaceHold sets it
	case field.Kind() == reflect.String && strings.HasSuffix(path, "Date"):
		return time.Now().AddDate(0, 0, -n).Format(time.DateOnly)
	case field.Kind() == reflect.String:
		return fmt.Sprint("text", n)
	case field.Kind() == reflect.Bool:
		return true
	case field.CanInt() || field.CanUint():
		return 1000 + n
	}
	return nil
}
