package app

import (
	"bytes"
	"encoding/json"
	"slices"
)

// withMissingNames adds the field names_missing to the end of a JSON object, if the running command
// has shown accounts by number because their cluster did not respond. Any command can look up a
// name, so the field is added here and is in none of the results' types.
//
// text is the object, or only its end. It is returned unchanged if it is another kind of value.
func (a *App) withMissingNames(text []byte) []byte {
	if a.missingNames == nil {
		return text
	}
	clusters := a.missingNames.Clusters()
	fields, isObject := bytes.CutSuffix(text, []byte("}\n"))
	if clusters == nil || !isObject {
		return text
	}
	field := `"names_missing":`
	if !bytes.HasSuffix(fields, []byte("{")) {
		field = "," + field
	}
	list, _ := json.Marshal(clusters) // strings can always be encoded
	return slices.Concat(fields, []byte(field), list, []byte("}\n"))
}
