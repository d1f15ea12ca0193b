package httpapi

import (
	"bytes"
	"encoding/json/jsontext"
	"io"
)

// batchDocument describes the JSON form of a batch. It is never decoded as a whole: eachListed
// finds the transfers, so that every limit applies before they take memory.
type batchDocument struct {
	_         struct{} `additionalProperties:"false"`
	Transfers []line   `json:"transfers" minItems:"1" maxItems:"10000" doc:"The transfers, each with a different id."`
	Ordered   bool     `json:"ordered,omitempty" doc:"If true, the results are those of sending each transfer after the previous one has ended. A refusal does not stop the others."`
}

// batchResults describes the response to a batchDocument.
type batchResults struct {
	Results []transferAnswer `json:"results" doc:"One result per transfer, in the order of the request. Check the status of each."`
}

// batchForm is one of the two encodings of a batch. The response has the form of the request.
type batchForm struct {
	contentType string
	// each calls do with the text and the position of every transfer, until do returns false. It
	// returns the field ordered, or nil if the body has none.
	// Errors: *Problem.
	each func(text []byte, do func(item []byte, position int) bool) (ordered *bool, err error)
	// place is the format of a position in an error message.
	place string
	// The response consists of the text in open, the results joined by separator, and the text in
	// end.
	open, separator, end string
}

var (
	linesForm    = &batchForm{contentType: linesContentType, each: eachLine, place: "line %d"}
	documentForm = &batchForm{contentType: jsonContentType, each: eachListed, place: "transfers.%d", open: `{"results":[`, separator: ",", end: "]}\n"}
)

// formOf recognizes the form of a batch by its first value. The Content-Type cannot decide,
// because callers also send lines as application/json.
func formOf(text []byte) *batchForm {
	d := scanner(text)
	first, _ := d.ReadToken() // the reader of lines reports syntax errors
	if first.Kind() == '[' {
		return documentForm // its error message names the expected form
	}
	for inObject := first.Kind() == '{'; inObject && d.PeekKind() == '"'; {
		name, err := d.ReadValue()
		if isName(name, "transfers") {
			return documentForm
		}
		inObject = err == nil && d.SkipValue() == nil
	}
	return linesForm
}

// scanner reads JSON without copying it or remembering names. decode finds duplicate names later.
func scanner(text []byte) *jsontext.Decoder {
	return jsontext.NewDecoder(bytes.NewBuffer(text), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
}

func isName(name jsontext.Value, want string) bool {
	if len(name) > 2+len(`\u0000`)*len(want) {
		return false
	}
	text, _ := jsontext.AppendUnquote(nil, name) // an invalid name matches no known field
	return string(text) == want
}

func eachLine(text []byte, do func([]byte, int) bool) (ordered *bool, err error) {
	number := 0
	for l := range bytes.Lines(text) {
		if number++; len(bytes.TrimSpace(l)) > 0 && !do(l, number) {
			break
		}
	}
	return nil, nil
}

func eachListed(text []byte, do func([]byte, int) bool) (ordered *bool, err error) {
	d := scanner(text)
	if first, _ := d.ReadToken(); first.Kind() != '{' {
		return nil, malformedBatch([]string{`the body must be an object: {"transfers": [...]}`})
	}
	for seen := false; d.PeekKind() != '}'; {
		more := true
		switch name, failed := d.ReadValue(); {
		case failed != nil:
			err = malformedBatch([]string{explain(failed).Error()})
		case isName(name, "ordered") && ordered == nil:
			ordered, err = readOrdered(d)
		case isName(name, "transfers") && !seen:
			seen = true
			more, err = eachElement(d, do)
		case isName(name, "ordered"):
			err = malformedBatch([]string{"ordered: given more than once"})
		case isName(name, "transfers"):
			err = malformedBatch([]string{"transfers: given more than once"})
		default:
			err = invalid("no transfer was sent: unknown field %.100s", []byte(name))
		}
		if err != nil || !more {
			return nil, err
		}
	}
	if _, err = d.ReadToken(); err != nil {
		return nil, malformedBatch([]string{explain(err).Error()})
	}
	if _, err = d.ReadToken(); err != io.EOF {
		return nil, malformedBatch([]string{"unexpected text after the JSON object"})
	}
	return ordered, nil
}

func readOrdered(d *jsontext.Decoder) (*bool, error) {
	token, err := d.ReadToken()
	if err != nil || token.Kind() != 't' && token.Kind() != 'f' {
		return nil, malformedBatch([]string{"ordered: must be true or false"})
	}
	return new(token.Bool()), nil
}

// eachElement reads the array of transfers. more is false if do has stopped it.
func eachElement(d *jsontext.Decoder, do func([]byte, int) bool) (more bool, err error) {
	token, err := d.ReadToken()
	if err == nil && token.Kind() != '[' {
		return false, malformedBatch([]string{"transfers: must be an array"})
	}
	for i := 0; err == nil && d.PeekKind() != ']'; i++ {
		var item jsontext.Value
		if item, err = d.ReadValue(); err == nil && !do(item, i) {
			return false, nil
		}
	}
	if err == nil {
		_, err = d.ReadToken()
	}
	if err != nil {
		return false, malformedBatch([]string{explain(err).Error()})
	}
	return true, nil
}
