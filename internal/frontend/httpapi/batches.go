package httpapi

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"reflect"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/text/excerpt"
)

// Bounds of batches.
const (
	maxLines         = 10_000
	maxBatchBytes    = 16 << 20 // maxLines transfers with several parts and the longest text
	batchReadTimeout = time.Minute
	maxLinesNamed    = 10  // the most invalid lines that an error lists
	resultBytes      = 192 // by which a usual result is longer than its transfer
	linesContentType = "application/x-ndjson"
)

// batchAnswer is written by a function, so that its memory is accounted for until it has been sent.
type batchAnswer struct{ Body func(huma.Context) }

func (a *API) batchRoute(api huma.API) {
	route(api, huma.Operation{
		OperationID: "batch", Method: http.MethodPost, Path: "/v1/batches", Summary: "Send a batch of transfers",
		Description: "Sends up to 10,000 transfers, each with its own id. The batch is not atomic: each transfer commits or is refused on its own, " +
			"so status 200 does not mean that all have committed. A transfer is paid if its result has neither a problem nor a conflict. Unless the batch is ordered, they may be applied in any order. " +
			"The whole batch is refused, and nothing is sent, if a transfer is malformed, an id is repeated, the token may not pay from one of the accounts, " +
			"or a name cannot be looked up because its cluster is unreachable. " +
			"A transfer that names an unknown account is refused with no_account. It is always safe to retry the same batch. " +
			"The body can also be newline-delimited JSON (application/x-ndjson) with one BatchTransfer per line; the response then has one Transfer per line.",
		MaxBodyBytes: maxBatchBytes, BodyReadTimeout: batchReadTimeout,
	}, []string{codeTooLarge, codeMediaType, codeSlow, codeBusy, codeUnavailable}, a.postBatch)
	schemas, op := api.OpenAPI().Components.Schemas, api.OpenAPI().Paths["/v1/batches"].Post
	op.RequestBody = &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{
		jsonContentType: {Schema: schemas.Schema(reflect.TypeFor[batchDocument](), true, "")}}}
	op.Responses["200"].Content = map[string]*huma.MediaType{
		jsonContentType: {Schema: schemas.Schema(reflect.TypeFor[batchResults](), true, "")}}
}

func (a *API) postBatch(ctx context.Context, in *batchRequest) (*batchAnswer, error) {
	text, upload, err := in.read(a.limits.uploads)
	defer upload.release()
	if err != nil {
		return nil, err
	}
	// Batches take turns in order of arrival, so that a single token can use the whole server. Its
	// share of the uploads bounds how many of its batches are ahead of another token's.
	turn, full := a.limits.running.take(ctx, "", batchCost(len(text), fullRunningBytes))
	if full != nil {
		return nil, full
	}
	defer turn.release()
	// The size of the response is not known yet, and it cannot be refused once money has moved. A
	// cost of 0 checks that earlier responses have not used up the quota.
	token := callerOf(ctx).Name
	if _, full := a.limits.responses.take(ctx, token, 0); full != nil {
		return nil, full
	}
	b, err := readBatch(callerOf(ctx), text)
	if err != nil {
		return nil, err
	}
	logOrders(ctx, b.orders)
	ordered, err := in.isOrdered(b.ordered)
	if err != nil {
		return nil, err
	}
	pay := a.payments.PayAll
	if ordered { // it can keep its turn for minutes, so not all turns may go to such batches
		slot, full := a.limits.ordered.take(ctx, token, 1)
		if full != nil {
			return nil, full
		}
		defer slot.release()
		_, w := humago.Unwrap(in.ctx)
		allowWorkTime(w)
		pay = a.payments.PayInOrder
	}
	out, err := b.run(context.WithoutCancel(ctx), pay)
	if err != nil {
		return nil, problemOf(err)
	}
	response := a.limits.responses.charge(token, out.Cap())
	return &batchAnswer{Body: func(ctx huma.Context) {
		defer response.release()
		_, w := humago.Unwrap(ctx)
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(answerTimeout)) // the upload does not count
		ctx.SetHeader("Content-Type", b.form.contentType)
		ctx.SetStatus(http.StatusOK)
		_, _ = out.WriteTo(ctx.BodyWriter()) // a caller that has gone away sends the batch again
	}}, nil
}

// batch is a request that has been read. It has at least one order.
type batch struct {
	form      *batchForm
	orders    []bank.Order
	positions []int // the positions of the orders in the request's body
	textBytes int   // the size of the orders in the body
	ordered   *bool // the body's field; nil: it has none
}

// batchPayer is bank.Bank.PayAll or PayInOrder.
type batchPayer func(context.Context, bank.Caller, []bank.Order) (iter.Seq2[bank.Payment, error], error)

// run sends the transfers and returns the body of the response.
func (b *batch) run(ctx context.Context, pay batchPayer) (*bytes.Buffer, error) {
	payments, err := pay(ctx, callerOf(ctx), b.orders)
	if invalid, ok := errors.AsType[bank.InvalidOrdersError](err); ok {
		var wrong []string
		for i, err := range invalid {
			if err != nil && len(wrong) < maxLinesNamed {
				wrong = append(wrong, b.form.mistake(b.positions[i], err))
			}
		}
		err = malformedBatch(wrong)
	}
	if err != nil {
		return nil, err
	}
	out := bytes.NewBuffer(make([]byte, 0, b.textBytes+resultBytes*len(b.orders)))
	before := b.form.open
	var line transferAnswer
	logged := logEntry(ctx)
	logged.ID, logged.Items = b.orders[0].ID.Key, len(b.orders)
	for p, err := range payments {
		line = transferAnswer{Payment: p}
		if errors.Is(err, client.ErrReferenceDiffers) {
			line.Conflict = codeReferenceDiffers
		} else if err != nil {
			line.Problem = named(problemOf(err), p.ID)
		}
		countInBatch(logged, line.Problem)
		out.WriteString(before)
		if err := line.appendTo(out); err != nil {
			return nil, err
		}
		before = b.form.separator
	}
	out.WriteString(b.form.end)
	return out, nil
}

// readBatch reads a batch in either form.
// Errors: *Problem, which names the first transfers that are wrong.
func readBatch(who bank.Caller, text []byte) (*batch, error) {
	var wrong []string
	b, used, tooMany := &batch{form: formOf(text)}, map[client.ID]int{}, false
	ordered, err := b.form.each(text, func(item []byte, position int) bool {
		if tooMany = len(b.orders) == maxLines; tooMany {
			return false
		}
		o, err := readLine(who, item)
		if earlier, again := used[o.ID.Key]; err == nil && again {
			err = fmt.Errorf("the id is already used in "+b.form.place, earlier)
		}
		if err != nil {
			wrong = append(wrong, b.form.mistake(position, err))
			return len(wrong) < maxLinesNamed
		}
		used[o.ID.Key] = position
		b.textBytes += min(len(item), smallTextBytes) // the rest may be white space
		b.orders, b.positions = append(b.orders, o), append(b.positions, position)
		return true
	})
	switch {
	case tooMany:
		return nil, newProblem(codeTooLarge, "a batch can have at most %d transfers; split it into smaller batches", maxLines)
	case wrong != nil:
		return nil, malformedBatch(wrong)
	case err != nil:
		return nil, err
	case b.orders == nil:
		return nil, invalid("the batch contains no transfers")
	}
	b.ordered = ordered
	return b, nil
}

// readLine decodes and checks one transfer of a batch.
func readLine(who bank.Caller, text []byte) (o bank.Order, err error) {
	if len(text) > maxBodyBytes {
		return o, fmt.Errorf("the transfer has %d bytes; the limit is %d", len(text), maxBodyBytes)
	}
	l := line{Parts: make([]bank.Part, 0, 2)} // a payment and its fee
	if err := decode(text, &l); err != nil {
		return o, err
	}
	if l.ID == "" {
		return o, errors.New("id is missing")
	}
	if p, wrong := errors.AsType[*Problem](checkParts(l.Parts)); wrong {
		return o, errors.New(p.Detail)
	}
	o = bank.Order{Parts: l.Parts, Note: noteOf(l.Reference, l.Date, l.Metadata), EffectiveDate: l.EffectiveDate, Overdraw: l.Overdraw, Forced: l.Force}
	o.Conditions = l.Conditions
	if o.ID, err = who.TransferID(l.ID); err != nil {
		return o, err
	}
	return o, o.Check()
}

// mistake says what is wrong with the transfer at a position.
func (f *batchForm) mistake(position int, err error) string {
	return fmt.Sprintf(f.place+": %s", position, excerpt.Message(err.Error()))
}

func malformedBatch(mistakes []string) *Problem {
	return invalid("no transfer was sent: %s", strings.Join(mistakes, "; "))
}
