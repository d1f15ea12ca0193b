package query

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// This file has the arguments that travel as text. The handler decides where they are parsed, which
// may be outside the event loop.

// JSON is an encoded T.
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

// Time is an encoded time.
type Time string

// At returns Unix nanoseconds as an argument.
func At(ns int64) Time { return Time(strconv.FormatInt(ns, 10)) }

// Ns returns the time in Unix nanoseconds, or an error if it is empty or invalid.
func (t Time) Ns() (int64, error) {
	ns, err := strconv.ParseInt(string(t), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("invalid time %.40q: must be Unix nanoseconds", t)
	}
	return ns, nil
}

// Interval is an encoded period, which excludes its end.
type Interval string

// Between returns a period in Unix nanoseconds as an argument.
func Between(fromNs, toNs int64) Interval { return Interval(At(fromNs) + " " + At(toNs)) }

// Ns returns the start and the end, or an error if either is invalid. The end is above
// math.MinInt64, so subtracting 1 cannot overflow.
func (i Interval) Ns() (fromNs, toNs int64, err error) {
	from, to, _ := strings.Cut(string(i), " ")
	fromNs, fromErr := Time(from).Ns()
	toNs, toErr := Time(to).Ns()
	return fromNs, max(toNs, math.MinInt64+1), cmp.Or(fromErr, toErr)
}
