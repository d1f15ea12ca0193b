package httpapi

import (
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
)

// MetadataFilter has the parameters that select transfers, holds or accounts by their metadata.
type MetadataFilter struct {
	Metadata map[string]string `query:"metadata,deepObject,explode" maxProperties:"8" doc:"Up to 8 pairs that the metadata must contain exactly, as metadata[KEY]=VALUE."`
}

// Resolve implements huma.Resolver. It reads the metadata itself, because the library drops keys
// that contain brackets and ignores malformed parameters, which would widen the search.
func (in *MetadataFilter) Resolve(c huma.Context) []error {
	r, _ := humago.Unwrap(c)
	in.Metadata = map[string]string{}
	for name, values := range r.URL.Query() {
		if !strings.HasPrefix(name, "metadata") {
			continue
		}
		key, opens := strings.CutPrefix(name, "metadata[")
		key, closes := strings.CutSuffix(key, "]")
		if !opens || !closes {
			return []error{&huma.ErrorDetail{Location: "query." + name, Message: "must have the form metadata[KEY]=VALUE"}}
		}
		in.Metadata[key] = values[0]
	}
	return nil
}
