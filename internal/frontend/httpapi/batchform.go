package httpapi

import (
	"bytes"
	"io"

	"github.com/go-json-experiment/json/jsontext"
)

// batchDocument describes the JSON form of a batch. It is never decoded as a whole: eachListed
// finds the transfers, so that every limit applies before they take memory.
type batchDocument struct {
	_         struct{} `additionalProperties:"false"`
	Transfers []line   `json:"transfers" minItems:"1" maxItems:"10000" doc:"The transfers, each with a different id."`
}

// batchResults describes the response to a batchDocument.
type batchResults struct {
	Results []transferAnswer `json:"results" doc:"One result per transfer, in the order of the request. Check the status of each."`
}

// batchForm is one of the two encodings of a batch. The response has the form of the request.
type batchForm struct {
	contentType string
	// each calls do with the text and the position of every transfer, until do returns false.
	// Errors: *Problem.
	each func(text []byte, do func(item []byte, position int) bool) error
	// place is the format of a position in an error message.
	place string
	// The response is open, the results with separator between them, and end.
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
		return documentForm // whose error names the expected form
	}
	for inObject := first.Kind() == '{'; inObject && d.PeekKind() == '"'; {
		name, err := d.ReadValue()
		if isTransfers(name) {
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

func isTransfers(name jsontext.Value) bool {
	const want = "transfers"
	if len(name) > 2+len(`\u0000`)*len(want) {
		return false
	}
	text, _ := jsontext.AppendUnquote(nil, name) // an invalid name is another name
	return string(text) == want
}

func eachLine(text []byte, do func([]byte, int) bool) error {
	number := 0
	for l := range bytes.Lines(text) {
		if number++; len(bytes.TrimSpace(l)) > 0 && !do(l, number) {
			break
		}
	}
	return nil
}

func eachListed(text []byte, do func([]byte, int) bool) error {
	d := scanner(text)
	if first, _ := d.ReadToken(); first.Kind() != '{' {
		return malformedBatch([]string{`the body must be an object: {"transfers": [...]}`})
	}
	for seen := false; d.PeekKind() != '}'; seen = true {
		switch name, err := d.ReadValue(); {
		case err != nil:
			return malformedBatch([]string{explain(err).Error()})
		case !isTransfers(name):
			return invalid("no transfer was sent: unknown field %.100s", []byte(name))
		case seen:
			return malformedBatch([]string{"transfers: given more than once"})
		}
		if more, err := eachElement(d, do); err != nil || !more {
			return err
		}
	}
	_, err := d.ReadToken()
	if err != nil {
		return malformedBatch([]string{explain(err).Error()})
	}
	if _, err = d.ReadToken(); err != io.EOF {
		return malformedBatch([]string{"unexpected text after the JSON object"})
	}
	return nil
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
