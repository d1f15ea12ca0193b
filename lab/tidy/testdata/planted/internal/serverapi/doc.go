// Package serverapi has fields.
package serverapi

// T is a type.
type T struct {
	A int `json:"known_field"`
	B int `json:"secret_field,omitempty"` // no command prints it
	C int `json:"-"`
}
