package httpapi

import (
	"bytes"
	"encoding/json/jsontext"
	"maps"
	"reflect"
	"slices"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/text/safetext"
)

// This file writes the usual results of a batch without package json, which would be a third of the
// client server's work for a payment. The bytes are the same.

// appendTo adds the answer to a body, as appendJSON does.
func (t *transferAnswer) appendTo(body *bytes.Buffer) error {
	if !t.isUsual() {
		return appendJSON(body, t)
	}
	b := appendString(body.AvailableBuffer(), `{"id":`, t.ID)
	b = appendString(b, `,"key":`, t.Key.String())
	b = append(b, `,"status":"committed","committed_at":"`...)
	b = t.CommittedAt.AppendFormat(b, time.RFC3339Nano)
	before := `","parts":[{"from":`
	for i := range t.Parts {
		p := &t.Parts[i]
		b = appendString(b, before, p.From)
		b = appendString(b, `,"to":`, p.To)
		b = appendString(b, `,"amount":`, p.Amount.String())
		b = appendUnlessEmpty(b, `,"currency":`, string(p.Currency))
		before = `},{"from":`
	}
	b = appendString(b, `}],"total":[{"currency":`, string(t.Total[0].Currency))
	b = appendString(b, `,"amount":`, t.Total[0].Amount.String())
	b = append(b, `}]`...)
	b = appendUnlessEmpty(b, `,"reference":`, t.Reference)
	b = appendUnlessEmpty(b, `,"date":`, t.Date)
	b = appendMetadata(b, t.Metadata)
	b = appendUnlessEmpty(b, `,"effective_date":`, t.EffectiveDate)
	body.Write(append(b, "}\n"...))
	return nil
}

// isUsual reports whether the answer is that of a committed payment in one currency, and has only
// the fields that appendTo writes itself. A field that is added to Payment makes an answer unusual.
func (t *transferAnswer) isUsual() bool {
	if t.Status != client.Committed || t.CommittedAt.IsZero() || len(t.Parts) == 0 || len(t.Total) != 1 || t.Total[0].Currency == "" {
		return false
	}
	rest := *t
	rest.ID = ""
	rest.Key = client.ID{}
	rest.Status = ""
	rest.CommittedAt = time.Time{}
	rest.Parts = nil
	rest.Total = nil
	rest.SenderText = bank.SenderText{}
	rest.EffectiveDate = ""
	rest.Result = nil // it is not sent
	return reflect.ValueOf(&rest).Elem().IsZero()
}

// appendString appends before as it is, and then text as a JSON string.
func appendString(b []byte, before, text string) []byte {
	b = append(b, before...)
	start := len(b)
	b, _ = jsontext.AppendQuote(b, text) // it replaces invalid UTF-8, as appendJSON does
	return append(b[:start], safetext.JSON(b[start:])...)
}

func appendUnlessEmpty(b []byte, before, text string) []byte {
	if text == "" {
		return b
	}
	return appendString(b, before, text)
}

func appendMetadata(b []byte, metadata map[string]string) []byte {
	if len(metadata) == 0 {
		return b
	}
	before := `,"metadata":{`
	for _, key := range slices.Sorted(maps.Keys(metadata)) {
		b = appendString(b, before, key)
		b = appendString(b, ":", metadata[key])
		before = ","
	}
	return append(b, '}')
}
