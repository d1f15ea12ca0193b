package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"reflect"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"raftbank/client"
)

// Bounds of batches.
const (
	maxLines         = 10_000
	maxBatchBytes    = 4 << 20
	maxBatches       = 8 // at once
	maxUploads       = 64
	batchReadTimeout = 30 * time.Second
	maxLinesNamed    = 10 // in the answer to a batch with mistakes
	linesContentType = "application/x-ndjson"
)

type batchRequest struct {
	ContentType string `header:"Content-Type" hidden:"true"`
	RawBody     []byte `contentType:"application/x-ndjson"`
}

type batchAnswer struct {
	ContentType string `header:"Content-Type" hidden:"true"`
	Body        []byte
}

func (a *API) batchRoute(api huma.API) {
	route(api, huma.Operation{
		OperationID: "batch", Method: http.MethodPost, Path: "/v1/batches", Summary: "Send a batch of transfers",
		Description: "Takes up to 10,000 transfers as newline-delimited JSON, each with its own id. The batch is not atomic: each transfer commits or is refused on its own. " +
			"The response has one line per transfer, in the same order. If any line is invalid or names an unknown account, no transfer is sent. " +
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
	}, []string{codeTooLarge, codeMediaType, codeSlow, codeBusy, codeUnavailable}, a.postBatch)
	// The library knows no type for lines of JSON. The documentation shows one line.
	schemas, op := api.OpenAPI().Components.Schemas, api.OpenAPI().Paths["/v1/batches"].Post
	op.RequestBody.Content[linesContentType] = &huma.MediaType{Schema: schemas.Schema(reflect.TypeFor[line](), true, "")}
	op.Responses["200"].Content = map[string]*huma.MediaType{
		linesContentType: {Schema: schemas.Schema(reflect.TypeFor[transferAnswer](), true, "")}}
}

func (a *API) postBatch(ctx context.Context, in *batchRequest) (*batchAnswer, error) {
	switch kind, _, _ := mime.ParseMediaType(in.ContentType); kind {
	case "", linesContentType, "application/jsonl", "application/json":
	default:
		return nil, newProblem(codeMediaType, "send one JSON object per line, with the header Content-Type: %s", linesContentType)
	}
	select {
	case a.batches <- struct{}{}:
		defer func() { <-a.batches }()
	default:
		return nil, newProblem(codeBusy, "too many concurrent batches: the limit is %d; retry later", maxBatches)
	}
	lines, ts, err := readBatch(ctx, in.RawBody)
	if err != nil {
		return nil, err
	}
	ctx = context.WithoutCancel(ctx)
	parts := make([][]part, len(lines))
	for i := range lines {
		parts[i] = lines[i].Parts
	}
	if err := a.resolve(ctx, ts, parts); isNoAccount(err) {
		p := invalid("no transfer was sent: %v", err)
		p.Applied = appliedUnknown // the account may be opened, and a copy of this batch be on its way
		return nil, p
	} else if err != nil {
		return nil, problemOf(err)
	}
	results, err := a.bank.TransferBatch(ctx, ts)
	if results == nil && err != nil {
		return nil, problemOf(err)
	}
	untold := a.recall(ctx, results)
	var out bytes.Buffer
	out.Grow(200 * len(results))
	write := json.NewEncoder(&out)
	for i := range results {
		r := &results[i]
		if r.Outcome != "" {
			a.observe(*r)
		}
		l := answerOf(lines[i].ID, lines[i].Parts, r)
		if err := r.Err(); err != nil {
			p := a.problemOf(ctx, err)
			if untold != nil && r.Kind == "" {
				*p = *untold
			}
			l.Problem = named(p, lines[i].ID)
			if r.Outcome != client.Aborted {
				l.Status = client.Unknown // an earlier copy of this line may have moved the money
			}
		}
		if err := write.Encode(l); err != nil {
			return nil, newProblem(codeInternal, "%v", err)
		}
	}
	return &batchAnswer{ContentType: linesContentType, Body: out.Bytes()}, nil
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
		var asked line
		var id client.ID
		err := decode(l, &asked)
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
			if wrong = append(wrong, fmt.Sprintf("line %d: %v", number, err)); len(wrong) == maxLinesNamed {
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
		return nil, nil, invalid("no transfer was sent: %s", strings.Join(wrong, "; "))
	case ts == nil:
		return nil, nil, invalid("the batch contains no transfers")
	}
	return lines, ts, nil
}
