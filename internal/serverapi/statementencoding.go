package serverapi

import (
	"encoding/json"
	"unicode/utf8"

	"raftbank/api"
	"raftbank/internal/support/codec"
)

// StatementEncoding says how a page of a statement travels. Any value but CompactStatement means
// JSON, which is all that clients and servers up to 0.8.0 know.
type StatementEncoding string

// CompactStatement is a binary encoding that decodes to the same value as JSON does, in a fraction
// of the time. docs/internals/formats/pages.md has its layout.
//
// Released clients read exactly the fields in this file, so a page that uses a field added later
// must be sent as JSON, or in an encoding with another name.
const CompactStatement StatementEncoding = "c1"

// Estimated sizes in the compact encoding, which spare most pages a second allocation.
const (
	usualHeadBytes = 256
	usualLineBytes = 192
)

// EncodeHistory returns the body of the reply to a query for a statement.
func EncodeHistory(c StatementEncoding, h *History) []byte {
	if c != CompactStatement {
		return mustJSON(h)
	}
	return compactHistory(h)
}

// EncodePeriod returns the body of the reply to a query for the statement of a period.
func EncodePeriod(c StatementEncoding, p *Period) []byte {
	if c != CompactStatement {
		return mustJSON(p)
	}
	b := compactHistory(&p.History)
	b = appendTexts(b, &p.OpeningBalance, &p.ClosingBalance)
	return appendBool(b, p.Provisional)
}

// UnmarshalBinary reads a page in either encoding.
func (h *History) UnmarshalBinary(body []byte) error {
	r := codec.NewReader(body)
	if r.Byte() != compactTag {
		return json.Unmarshal(body, h)
	}
	readHistory(r, h)
	return r.End()
}

// UnmarshalBinary reads a page in either encoding.
func (p *Period) UnmarshalBinary(body []byte) error {
	r := codec.NewReader(body)
	if r.Byte() != compactTag {
		return json.Unmarshal(body, p)
	}
	readHistory(r, &p.History)
	readTexts(r, &p.OpeningBalance, &p.ClosingBalance)
	p.Provisional = r.Bool()
	return r.End()
}

// headTexts lists the strings of a page in their encoded order.
func headTexts(h *History) []*string {
	return []*string{
		&h.Account, &h.Cluster, &h.Role, &h.Name, &h.Currency,
		&h.Balance, &h.Available, &h.Held, &h.PendingIn, &h.PendingOut, &h.Next,
	}
}

// lineTexts lists the strings of a line in their encoded order.
func lineTexts(l *HistoryLine) []*string {
	return []*string{
		&l.ID, &l.Counterparty, &l.Amount, &l.Text, &l.RefundOf, &l.Result, &l.Reason, &l.Balance,
		&l.Available, &l.CreditLine, &l.State, &l.MaxBalance, &l.Hold, &l.EffectiveDate,
		&l.Actor.By, &l.Actor.Via,
	}
}

func compactHistory(h *History) []byte {
	b := make([]byte, 0, usualHeadBytes+usualLineBytes*len(h.Lines))
	b = append(b, compactTag)
	b = appendNumbers(b, uint64(h.Shard), uint64(h.Server), h.Term, h.Applied, h.Behind, uint64(h.Heard))
	b = appendTexts(b, headTexts(h)...)
	b = appendBool(b, h.Strong)
	b = appendBool(b, h.Lines != nil)
	if h.Lines == nil {
		return b
	}
	b = appendNumbers(b, uint64(len(h.Lines)))
	for i := range h.Lines {
		b = appendLine(b, &h.Lines[i])
	}
	return b
}

func readHistory(r *codec.Reader, h *History) {
	h.Shard = int(r.Uvarint())
	h.Server = int(r.Uvarint())
	h.Term = r.Uvarint()
	h.Applied = r.Uvarint()
	h.Behind = r.Uvarint()
	h.Heard = int(r.Uvarint())
	readTexts(r, headTexts(h)...)
	h.Strong = r.Bool()
	h.Lines = nil
	if r.Bool() {
		h.Lines = make([]HistoryLine, readCount(r))
	}
	for i := range h.Lines {
		readLine(r, &h.Lines[i], api.Currency(h.Currency))
	}
}

func appendLine(b []byte, l *HistoryLine) []byte {
	b = appendNumbers(b, l.Row, l.Index, l.Term, uint64(l.TimeNs), uint64(l.CommitNs), uint64(l.TextAt))
	b = appendTexts(b, lineTexts(l)...)
	b = appendBool(b, l.Overdraw)
	b = appendBool(b, l.Forced)
	return appendParts(b, l.Parts)
}

func readLine(r *codec.Reader, l *HistoryLine, likely api.Currency) {
	l.Row = r.Uvarint()
	l.Index = r.Uvarint()
	l.Term = r.Uvarint()
	l.TimeNs = int64(r.Uvarint())
	l.CommitNs = int64(r.Uvarint())
	l.TextAt = int(r.Uvarint())
	readTexts(r, lineTexts(l)...)
	l.Overdraw = r.Bool()
	l.Forced = r.Bool()
	l.Parts = readParts(r, likely)
}

func appendTexts(b []byte, texts ...*string) []byte {
	for _, text := range texts {
		b = appendText(b, *text)
	}
	return b
}

// appendText appends a string. Like JSON, it replaces each byte of invalid UTF-8 with U+FFFD.
func appendText(b []byte, text string) []byte {
	if !utf8.ValidString(text) {
		text = string([]rune(text))
	}
	return appendSized(b, text)
}
