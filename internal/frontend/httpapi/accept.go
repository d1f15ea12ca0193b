package httpapi

import (
	"cmp"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// preference is how much a caller wants a media type.
type preference struct {
	quality     float64 // 0: not acceptable
	specificity int     // which range matched: 0 none, 1 */*, 2 type/*, 3 type/subtype
}

// unmentioned is the quality of a media type that the Accept header does not mention. It is below
// any positive quality that a header can state, but above 0, which refuses the type.
const unmentioned = 0.0001

// negotiate returns the offered media type that the request's Accept header prefers (RFC 9110,
// 12.5.1). Between equal qualities the more specific range wins, and then the earlier offer, which
// is also the result if the header mentions none. It returns "" if all are refused with q=0.
func negotiate(r *http.Request, offers ...string) (best string) {
	header := strings.Join(r.Header.Values("Accept"), ",")
	var top preference
	for _, offer := range offers {
		p := preferenceFor(header, offer)
		if p.quality > 0 && cmp.Or(cmp.Compare(p.quality, top.quality), cmp.Compare(p.specificity, top.specificity)) > 0 {
			best, top = offer, p
		}
	}
	return best
}

// bytesContentType is the media type of a stream for callers that treat it as a file.
const bytesContentType = "application/octet-stream"

// streamLabel returns the Content-Type of a stream: its own, unless the caller prefers plain bytes.
func streamLabel(r *http.Request, own string) string {
	if strings.Contains(r.Header.Get("Accept"), bytesContentType) && negotiate(r, own, bytesContentType) == bytesContentType {
		return bytesContentType
	}
	return own
}

// preferenceFor evaluates the most specific range that matches. Malformed ranges are ignored.
func preferenceFor(header, offer string) preference {
	family, _, _ := strings.Cut(offer, "/")
	ranges := []string{"*/*", family + "/*", offer}
	p := preference{quality: unmentioned}
	for item := range strings.SplitSeq(header, ",") {
		name, parameters, err := mime.ParseMediaType(item)
		if err != nil {
			continue
		}
		q, err := strconv.ParseFloat(cmp.Or(parameters["q"], "1"), 64)
		if specificity := slices.Index(ranges, name) + 1; err == nil && q >= 0 && q <= 1 && specificity > p.specificity {
			p = preference{q, specificity}
		}
	}
	return p
}
