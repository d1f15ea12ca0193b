// Package report has fields that commands print.
package report

// T is a type.
type T struct {
	A int `json:"known_field"`
	B int `json:"unlisted_field,omitempty"` // want command
	C int `json:"-"`
}
