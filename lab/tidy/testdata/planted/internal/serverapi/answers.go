package serverapi

// Code is not a plain string.
type Code string

// Line is copied in package restore.
type Line struct {
	Code   Code   `json:"known_field"`
	Amount string `json:"known,omitempty"`
}

// Page is copied in package restore, with the copy of Line.
type Page struct {
	Lines []Line `json:"known_field"`
}
