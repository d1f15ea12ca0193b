package httpapi

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"sync/atomic"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"raftbank/client"
	"raftbank/internal/excerpt"
)

// Bounds of batches.
const (
	maxLines         = 10_000
	maxBatchBytes    = 4 << 20
	maxBatches       = 8 // at once
	maxUploads       = 64
	maxUnsentBytes   = 64 << 20 // of answers; beyond it no further batch is started
	batchReadTimeout = 30 * time.Second
	maxLinesNamed    = 10 // in the answer to a batch with mistakes
	linesContentType = "application/x-ndjson"
)

// batchAnswer is written by a function, so that its memory is accounted for until it has been sent.
type batchAnswer struct{ Body func(huma.Context) }

// batchEndpoint serves batches.
type batchEndpoint struct {
	*API
	unsentBytes atomic.Int64 // of answers that their callers have not read yet
}

func (a *API) batchRoute(api huma.API) {
	route(api, huma.Operation{
		OperationID: "batch", Method: http.MethodPost, Path: "/v1/batches", Summary: "Send a batch of transfers",
		Description: "Takes up to 10,000 transfers as newline-delimited JSON, each with its own id. The batch is not atomic: each transfer commits or is refused on its own. " +
			"The response has one line per transfer, in the same order. If any line is malformed, no transfer is sent. " +
			"A line that names an unknown account is refused with no_account. " +
			"It is always safe to retry the same batch.",
		MaxBodyBytes: maxBatchBytes, BodyReadTimeout: batchReadTimeout,
		Middlewares: huma.Middlewares{func(ctx huma.Context, next func(huma.Context)) { // before its bytes take memory
			leave, full := a.uploads.enter(ctx.Context())
			if full != nil {
				_, w := humago.Unwrap(ctx)
				full.write(w)
				return
			}
			defer leave()
			next(ctx)
		}},
	}, []string{codeTooLarge, codeMediaType, codeSlow, codeBusy, codeUnavailable}, (&batchEndpoint{API: a}).post)
	// The library knows no type for lines of JSON. The documentation shows one line.
	schemas, op := api.OpenAPI().Components.Schemas, api.OpenAPI().Paths["/v1/batches"].Post
	op.RequestBody = &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{
		linesContentType: {Schema: schemas.Schema(reflect.TypeFor[line](), true, "")}}}
	op.Responses["200"].Content = map[string]*huma.MediaType{
		linesContentType: {Schema: schemas.Schema(reflect.TypeFor[transferAnswer](), true, "")}}
}

func (e *batchEndpoint) post(ctx context.Context, in *batchRequest) (*batchAnswer, error) {
	text, err := in.read()
	if err != nil {
		return nil, err
	}
	select {
	case e.batches <- struct{}{}:
		defer func() { <-e.batches }()
	default:
		return nil, newProblem(codeBusy, "too many concurrent batches: the limit is %d; retry later", maxBatches)
	}
	if e.unsentBytes.Load() > maxUnsentBytes {
		return nil, newProblem(codeBusy, "more than %d MiB of batch responses are waiting to be read by their callers; retry later", maxUnsentBytes>>20)
	}
	lines, ts, err := readBatch(ctx, text)
	if err != nil {
		return nil, err
	}
	out, err := e.runBatch(context.WithoutCancel(ctx), lines, ts)
	if err != nil {
		return nil, problemOf(err)
	}
	e.unsentBytes.Add(int64(out.Cap()))
	return &batchAnswer{Body: func(ctx huma.Context) {
		defer e.unsentBytes.Add(-int64(out.Cap()))
		ctx.SetHeader("Content-Type", linesContentType)
		ctx.SetStatus(http.StatusOK)
		_, _ = out.WriteTo(ctx.BodyWriter()) // a caller that has gone away sends the batch again
	}}, nil
}

// runBatch sends the transfers of a batch and returns one line of JSON for each.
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
	untold := a.recall(ctx, results)
	out := bytes.NewBuffer(make([]byte, 0, 200*len(lines)))
	for i := range lines {
		var r *client.Result
		p := refusals[i]
		if p != nil {
			r = resultOf(&ts[i], p)
		} else if r, results = &results[0], results[1:]; r.Err() != nil {
			if p = a.problemOf(ctx, r.Err()); untold != nil && r.Kind == "" {
				*p = *untold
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
	return out, nil
}

// readBatch reads all lines. It returns them, and the transfers without their accounts.
// Errors: *Problem, which names the first lines that are wrong.
func readBatch(ctx context.Context, text []byte) (lines []line, ts []client.Transfer, err error) {
	var wrong []string
	lineOf := map[client.ID]int{}
	number := 0
	for l := range bytes.Lines(text) {
		if number++; len(bytes.TrimSpace(l)) == 0 {
			continue
		}
		if len(ts) == maxLines {
			return nil, nil, newProblem(codeTooLarge, "a batch can have at most %d transfers; split it into smaller batches", maxLines)
		}
		asked := line{number: number}
		var id client.ID
		if len(l) > maxBodyBytes {
			err = fmt.Errorf("the line has %d bytes; the limit is %d", len(l), maxBodyBytes)
		} else {
			err = decode(l, &asked)
		}
		if err == nil && asked.ID == "" {
			err = errors.New("id is missing")
		}
		if p := (*Problem)(nil); err == nil && errors.As(checkParts(asked.Parts), &p) {
			err = errors.New(p.Detail)
		}
		if err == nil {
			id, err = client.TextID(kindTransfer, callerOf(ctx).Owner, asked.ID)
		}
		note := noteOf(id, asked.ID, asked.Reference, asked.Date, asked.Metadata)
		if err == nil {
			err = note.Check()
		}
		if err == nil && lineOf[id] != 0 {
			err = fmt.Errorf("the id is already used in line %d", lineOf[id])
		}
		if err != nil {
			if wrong = append(wrong, asked.mistake(err.Error())); len(wrong) == maxLinesNamed {
				break
			}
			continue
		}
		lineOf[id] = number
		lines = append(lines, asked)
		ts = append(ts, client.Transfer{ID: id, Note: note})
	}
	switch {
	case wrong != nil:
		return nil, nil, malformedBatch(wrong)
	case ts == nil:
		return nil, nil, invalid("the batch contains no transfers")
	}
	return lines, ts, nil
}

// mistake says what is wrong with a line.
func (l *line) mistake(what string) string {
	return fmt.Sprintf("line %d: %s", l.number, excerpt.Message(what))
}

func malformedBatch(mistakes []string) *Problem {
	return invalid("no transfer was sent: %s", strings.Join(mistakes, "; "))
}
