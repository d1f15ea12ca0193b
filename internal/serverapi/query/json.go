package query

import "encoding/json"

// JSON is an encoded T. The handler decides where it is parsed, which may be outside the event loop.
type JSON[T any] string

// Encode returns a value as an argument.
func Encode[T any](v T) JSON[T] {
	text, err := json.Marshal(&v)
	if err != nil {
		panic("unreachable: numbers and strings always marshal: " + err.Error())
	}
	return JSON[T](text)
}

// Decode returns the value, or an error if the JSON is invalid.
func (j JSON[T]) Decode() (v T, err error) {
	err = json.Unmarshal([]byte(j), &v)
	return v, err
}
