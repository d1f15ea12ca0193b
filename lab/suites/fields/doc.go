// Package fields tests that every field of a payment, hold, capture and refund reaches every output
// that programs read, in Go, over HTTP and on the command line.
//
// The test finds the fields by reflection over the client's request types, so a new field fails it
// until each output has the field or the table of omissions gives a reason. An output must have the
// value under the field's name, in the record of that operation. The command line's table format is
// a summary for people, and is not checked.
//
// Read first: fields_test.go, which has the omissions. Add a new output to outputs_test.go.
package fields
