package httpapi

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"raftbank/client"
	"raftbank/internal/text/excerpt"
)

// Bounds of batches.
const (
	maxLines         = 10_000
	maxBatchBytes    = 16 << 20 // maxLines transfers with several parts and the longest text
	batchReadTimeout = time.Minute
	maxLinesNamed    = 10 // in the answer to a batch with mistakes
	linesContentType = "application/x-ndjson"
)

// batchAnswer is written by a function, so that its memory is accounted for until it has been sent.
type batchAnswer struct{ Body func(huma.Context) }

func (a *API) batchRoute(api huma.API) {
	route(api, huma.Operation{
		OperationID: "batch", Method: http.MethodPost, Path: "/v1/batches", Summary: "Send a batch of transfers",
		Description: "Sends up to 10,000 transfers, each with its own id. The batch is not atomic: each transfer commits or is refused on its own, " +
			"so status 200 does not mean that all have committed. " +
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
	turn, full := a.limits.running.take(ctx, "", max(len(text), minRunningBytes))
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
	lines, ts, err := readBatch(ctx, text)
	if err != nil {
		return nil, err
	}
	form := lines[0].form
	out, err := a.runBatch(context.WithoutCancel(ctx), lines, ts)
	if err != nil {
		return nil, problemOf(err)
	}
	response := a.limits.responses.charge(token, out.Cap())
	return &batchAnswer{Body: func(ctx huma.Context) {
		defer response.release()
		_, w := humago.Unwrap(ctx)
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(answerTimeout)) // the upload does not count
		ctx.SetHeader("Content-Type", form.contentType)
		ctx.SetStatus(http.StatusOK)
		_, _ = out.WriteTo(ctx.BodyWriter()) // a caller that has gone away sends the batch again
	}}, nil
}

// runBatch sends the transfers of a batch and returns the body of the response.
func (a *API) runBatch(ctx context.Context, lines []line, ts []client.Transfer) (*bytes.Buffer, error) {
	missing, err := a.resolveLines(ctx, lines, ts)
	if err != nil {
		return nil, err
	}
	refusals := a.refuseMissing(ctx, lines, ts, missing)
	var sent []client.Transfer
	for i := range ts {
		if refusals[i] == nil {
			sent = append(sent, ts[i])
		}
	}
	results, err := a.bank.TransferBatch(ctx, sent)
	if results == nil && err != nil {
		return nil, err
	}
	unconfirmed := a.confirmRefusals(ctx, results)
	all := make([]*client.Result, len(results))
	for i := range results {
		all[i] = &results[i]
	}
	a.gateway(ctx).RestoreNotes(ctx, all...)
	form, out := lines[0].form, bytes.NewBuffer(make([]byte, 0, 200*len(lines)))
	out.WriteString(form.open)
	for i := range lines {
		if i > 0 {
			out.WriteString(form.separator)
		}
		var r *client.Result
		p := refusals[i]
		if p != nil {
			r = resultOf(&ts[i], p)
		} else if r, results = &results[0], results[1:]; r.Err() != nil {
			if p = a.problemOf(ctx, r.Err()); unconfirmed != nil && r.Kind == "" {
				*p = *unconfirmed
			}
		}
		if r.Outcome != "" {
			a.observe(*r)
		}
		l := answerOf(lines[i].ID, lines[i].Parts, r)
		if p != nil {
			if l.Problem = named(p, l.ID); r.Outcome != client.Aborted {
				l.Status = client.Unknown // an earlier copy of this line may have moved the money
			}
		}
		if err := format.Marshal(out, l); err != nil {
			return nil, err
		}
	}
	out.WriteString(form.end)
	return out, nil
}

// readBatch reads a batch in either form. It returns its lines, at least one, and the transfers
// without their accounts. Errors: *Problem, which names the first transfers that are wrong.
func readBatch(ctx context.Context, text []byte) (lines []line, ts []client.Transfer, err error) {
	var wrong []string
	form, positions, tooMany := formOf(text), map[client.ID]int{}, false
	err = form.each(text, func(item []byte, position int) bool {
		if tooMany = len(ts) == maxLines; tooMany {
			return false
		}
		var l line
		t, err := l.read(ctx, item)
		l.form, l.position = form, position // not before: decoding null clears the whole line
		if earlier, used := positions[t.ID]; err == nil && used {
			err = fmt.Errorf("the id is already used in "+form.place, earlier)
		}
		if err != nil {
			wrong = append(wrong, l.mistake(err.Error()))
			return len(wrong) < maxLinesNamed
		}
		positions[t.ID] = position
		lines, ts = append(lines, l), append(ts, t)
		return true
	})
	switch {
	case tooMany:
		return nil, nil, newProblem(codeTooLarge, "a batch can have at most %d transfers; split it into smaller batches", maxLines)
	case wrong != nil:
		return nil, nil, malformedBatch(wrong)
	case err != nil:
		return nil, nil, err
	case ts == nil:
		return nil, nil, invalid("the batch contains no transfers")
	}
	return lines, ts, nil
}

// read decodes and checks one transfer of a batch, and returns it without its accounts.
func (l *line) read(ctx context.Context, text []byte) (t client.Transfer, err error) {
	if len(text) > maxBodyBytes {
		return t, fmt.Errorf("the transfer has %d bytes; the limit is %d", len(text), maxBodyBytes)
	}
	if err := decode(text, l); err != nil {
		return t, err
	}
	if l.ID == "" {
		return t, errors.New("id is missing")
	}
	if p := (*Problem)(nil); errors.As(checkParts(l.Parts), &p) {
		return t, errors.New(p.Detail)
	}
	if t.ID, err = client.TextID(kindTransfer, callerOf(ctx).Owner, l.ID); err != nil {
		return t, err
	}
	t.Note = noteOf(t.ID, l.ID, l.Reference, l.Date, l.Metadata)
	return t, t.Note.Check()
}

// mistake says what is wrong with a line.
func (l *line) mistake(what string) string {
	return fmt.Sprintf(l.form.place+": %s", l.position, excerpt.Message(what))
}

func malformedBatch(mistakes []string) *Problem {
	return invalid("no transfer was sent: %s", strings.Join(mistakes, "; "))
}
