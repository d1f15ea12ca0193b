package httpapi

import (
	"net/url"
	"strings"
)

// listParameters are the query parameters that are lists. The OpenAPI document separates their
// values by commas, but many generated clients repeat the parameter instead.
var listParameters = []string{"names", "types"}

// joinLists rewrites a=1&a=2 to a=1,2 for listParameters, because huma reads only the first value.
func joinLists(u *url.URL) {
	if u.RawQuery == "" {
		return
	}
	query := u.Query()
	for _, name := range listParameters {
		if values := query[name]; len(values) > 1 {
			query.Set(name, strings.Join(values, ","))
			u.RawQuery = query.Encode()
		}
	}
}
