package httpapi

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strings"
)

//go:embed examples.txt
var examplesText string

const (
	// exampleMark begins an example in examples.txt.
	exampleMark = "\n== "
	// setupTag marks the examples that only prepare the bank for the others.
	setupTag = "setup"
)

// example is a request, and the response that a real bank gave. The examples of single parameters
// are in their struct tags.
type example struct {
	tag, operation string
	method         string
	target         string // the path and the query, as a shell takes them in double quotes
	body           string
	response       string
}

// examples has one example of every operation, in the order of the documentation page.
var examples = parseExamples(examplesText)

func parseExamples(text string) (list []example) {
	for _, block := range strings.Split(text, exampleMark)[1:] {
		lines := strings.SplitN(block, "\n", 3)
		x := example{response: lines[2]}
		x.tag, x.operation, _ = strings.Cut(lines[0], " ")
		request, _, _ := strings.Cut(lines[1], " {")
		x.method, x.target, _ = strings.Cut(request, " ")
		x.body = strings.TrimSpace(strings.TrimPrefix(lines[1], request))
		list = append(list, x)
	}
	return list
}

// exampleIndex returns the index of an operation's example, or -1.
func exampleIndex(operation string) int {
	return slices.IndexFunc(examples, func(x example) bool { return x.operation == operation })
}

// command returns the request for a POSIX shell. It needs $BANK, and $TOKEN if the bank is protected.
func (x example) command(protected bool) string {
	curl := "curl"
	if x.method != http.MethodGet {
		curl += " -X " + x.method
	}
	lines := []string{curl + ` "$BANK` + x.target + `"`}
	if protected {
		lines = append(lines, `-H "Authorization: Bearer $TOKEN"`)
	}
	if x.body != "" {
		lines = append(lines, "--json '"+indented(x.body, "  ")+"'")
	}
	return strings.Join(lines, " \\\n  ")
}

// innermostObject matches an object in indented JSON that contains no other.
var innermostObject = regexp.MustCompile(`\{\n[^{}]*\}`)

// indented formats JSON for people, with each short object on one line. A stream stays as it is.
func indented(text, margin string) string {
	const maxShortBytes = 66
	text = strings.TrimSpace(text)
	var out bytes.Buffer
	if json.Indent(&out, []byte(text), margin, "  ") != nil {
		return text
	}
	return innermostObject.ReplaceAllStringFunc(out.String(), func(object string) string {
		line := strings.Join(strings.Fields(object), " ")
		if len(line) > maxShortBytes {
			return object
		}
		return line
	})
}
