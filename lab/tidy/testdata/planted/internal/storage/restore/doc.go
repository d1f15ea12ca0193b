// Package restore has copies of answer types.
package restore

import answers "raftbank/internal/serverapi"

type code = answers.Code

type sameLine = answers.Line

type line struct { // want copy
	Amount string `json:"known,omitempty" doc:"Only the JSON tag counts."`
	Code   code   `json:"known_field"`
}

type page struct { // want copy
	Lines []line `json:"known_field"`
}

type otherType struct {
	Code   string `json:"known_field"`
	Amount string `json:"known,omitempty"`
}

type otherTag struct {
	Code   code   `json:"known_field"`
	Amount string `json:"known"`
}
