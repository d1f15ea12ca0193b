package httpapi

import (
	"bytes"
	"encoding/json/jsontext"
	strict "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
)

// order is the body of a request to send a transfer.
type order struct {
	_         struct{}          `additionalProperties:"false"`
	Parts     []bank.Part       `json:"parts" minItems:"1" maxItems:"16" doc:"The movements of money, 1 to 16. They are applied atomically: all or none."`
	Reference string            `json:"reference,omitempty" maxLength:"140" doc:"Free text shown in statements, such as an order number."`
	Date      string            `json:"date,omitempty" pattern:"^([0-9]{4}-[0-9]{2}-[0-9]{2})?$" doc:"The value date, as YYYY-MM-DD. It is stored but does not affect when the money moves."`
	Metadata  map[string]string `json:"metadata,omitempty" doc:"Your own string keys and values. The id, reference, date and metadata together may take up to 1,024 bytes as JSON."`

	Conditions []bank.Condition `json:"conditions,omitempty" maxItems:"4"`

	EffectiveDate string `json:"effective_date,omitempty"`
	Overdraw      bool   `json:"overdraw,omitempty"`
	Force         bool   `json:"force,omitempty"`
}

// line is a transfer of a batch.
type line struct {
	_         struct{}          `additionalProperties:"false"`
	ID        string            `json:"id" maxLength:"64" example:"order-4711:1" doc:"Your id for this transfer, which is its idempotency key."`
	Parts     []bank.Part       `json:"parts" minItems:"1" maxItems:"16"`
	Reference string            `json:"reference,omitempty" maxLength:"140"`
	Date      string            `json:"date,omitempty" pattern:"^([0-9]{4}-[0-9]{2}-[0-9]{2})?$"`
	Metadata  map[string]string `json:"metadata,omitempty"`

	Conditions []bank.Condition `json:"conditions,omitempty" maxItems:"4"`

	EffectiveDate string `json:"effective_date,omitempty"`
	Overdraw      bool   `json:"overdraw,omitempty"`
	Force         bool   `json:"force,omitempty"`
}

// Limits that are enforced before a text is decoded.
const (
	// A text shorter than smallTextBytes cannot take much memory. It skips checkCounts, so ordinary
	// payments are parsed only once.
	smallTextBytes = 1024
	// Every member of metadata takes more than 4 bytes of the note.
	maxMembers = client.MaxNote / 4
)

// checkCounts refuses a text at the first element that makes an array or an object too long. It
// keeps no values, whereas decoding takes about 80 bytes for each "{},". Syntax errors are left to
// the decoder, which stops at the same place.
func checkCounts(text []byte) error {
	d := jsontext.NewDecoder(bytes.NewBuffer(text))
	for {
		if _, err := d.ReadToken(); err != nil {
			return nil
		}
		switch kind, length := d.StackIndex(d.StackDepth()); {
		case kind == '[' && length > client.MaxParts && d.StackPointer().Parent() == "/conditions":
			return fmt.Errorf("conditions: a payment can have at most %d, but this one has more", client.MaxConditions)
		case kind == '[' && length > client.MaxParts: // the other arrays of a payment have one item for each part
			return fmt.Errorf("parts: a transfer can have at most %d parts, but this one has more", client.MaxParts)
		case kind == '{' && length > 2*maxMembers: // names and values count separately
			return fmt.Errorf("an object has more than %d fields; id, reference, date and metadata may take %d bytes together", maxMembers, client.MaxNote)
		}
	}
}

// decode parses JSON strictly. Unknown fields, duplicate fields and null are errors, and names are
// case-sensitive: "AMOUNT" is not "amount".
func decode(text []byte, v any) error {
	_, erasure := v.(*erasureRequest) // it lists accounts, not parts, and maxBodyBytes bounds its memory
	if len(text) > smallTextBytes && !erasure {
		if err := checkCounts(text); err != nil {
			return err
		}
	}
	err := strict.Unmarshal(text, v, strict.RejectUnknownMembers(true))
	if err == nil && bytes.Contains(text, []byte("null")) {
		err = noNull(text)
	}
	return explain(err)
}

// mustBeTime is the message for an invalid time, in a body or a query parameter.
const mustBeTime = "must be an RFC 3339 time such as 2026-12-19T21:00:00Z"

// explain rewords an error of the JSON library, and names the place of the mistake.
func explain(err error) error {
	if err == nil {
		return nil // return early: the variables below are allocated on the heap
	}
	var wrong *strict.SemanticError
	var syntax *jsontext.SyntacticError
	at := ""
	switch {
	case errors.As(err, &wrong):
		at = string(wrong.JSONPointer)
		switch {
		case errors.Is(err, strict.ErrUnknownName):
			err = fmt.Errorf("unknown field %q", at[strings.LastIndexByte(at, '/')+1:])
			at = at[:strings.LastIndexByte(at, '/')]
		case wrong.GoType == reflect.TypeFor[time.Time]():
			err = errors.New(mustBeTime)
		case wrong.GoType == reflect.TypeFor[bank.Bound]():
			err = errors.New(`must be a whole number of minor units in quotes, such as "1250" or "-1250"`)
		case wrong.Err != nil:
			err = wrong.Err
		default:
			err = fmt.Errorf("must not be %s", kindNames[wrong.JSONKind])
		}
	case errors.As(err, &syntax):
		at = string(syntax.JSONPointer)
		if err = syntax.Err; errors.Is(err, jsontext.ErrDuplicateName) {
			return fmt.Errorf("%s: given more than once", strings.ReplaceAll(strings.Trim(at, "/"), "/", "."))
		}
		if errors.Is(err, io.ErrUnexpectedEOF) {
			err = errors.New("unexpected end of JSON")
		}
	}
	if strings.HasSuffix(at, "amount") || strings.HasPrefix(at, "/amounts/") || strings.HasSuffix(at, "credit_line") || at == "/max_balance" || at == "/increase" || at == "/decrease" {
		err = errors.New("must be a whole number of minor units in quotes, such as \"1250\", not negative and below 2^127")
	}
	if at = strings.ReplaceAll(strings.Trim(at, "/"), "/", "."); at != "" {
		return fmt.Errorf("%s: %w", at, err)
	}
	return err
}

// noNull refuses null, because it is ambiguous: "credit_line": null could mean either to remove the
// credit line or to leave it unchanged.
func noNull(text []byte) error {
	for d := jsontext.NewDecoder(bytes.NewReader(text)); ; {
		token, err := d.ReadToken()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		if token.Kind() == 'n' && d.StackDepth() == 0 {
			return errors.New("must be an object, not null")
		}
		if token.Kind() == 'n' {
			return fmt.Errorf("%s: must not be null; omit the field instead", strings.ReplaceAll(strings.Trim(string(d.StackPointer()), "/"), "/", "."))
		}
	}
}

var kindNames = map[jsontext.Kind]string{'[': "an array", '{': "an object", '0': "a number", '"': "a string", 't': "true", 'f': "false", 'n': "null"}

// checkParts validates the parts of a transfer without contacting the bank.
func checkParts(parts []bank.Part) error {
	if len(parts) == 0 {
		return invalid("parts: a transfer needs at least one part")
	}
	if len(parts) > client.MaxParts {
		return invalid("parts: a transfer can have at most %d parts, but this one has %d", client.MaxParts, len(parts))
	}
	for i := range parts {
		switch p := &parts[i]; {
		case p.From == "":
			return invalid("parts.%d.from is missing", i)
		case p.To == "":
			return invalid("parts.%d.to is missing", i)
		case p.Amount.All && len(parts) > 1:
			return invalid("the amount all must be in the only part of a transfer")
		case p.Amount.All && strings.HasPrefix(p.From, "@"):
			return invalid("parts.%d.amount: a company account has no limit, so it cannot transfer all", i)
		case !p.Amount.All && p.Amount.Units.IsZero():
			return invalid("parts.%d.amount: must be a positive whole number of minor units, such as \"1250\"", i)
		}
		if _, err := client.ParseCurrency(string(parts[i].Currency)); err != nil {
			return invalid("parts.%d.currency: %v", i, err)
		}
	}
	return nil
}
