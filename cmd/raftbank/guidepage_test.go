package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// omitted stands in a page's responses for content that varies or is left out.
const omitted = "…"

// pageExample is a code block of a page that a reader runs.
type pageExample struct {
	place    string // the page and line, for messages
	language string // sh or go
	code     string
	right    string // the required right, according to the preceding text; "" if none
	want     string // the expected output, from the next block; "" if none
	wantJSON bool
}

var (
	codeBlock     = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```$")
	requiredRight = regexp.MustCompile("\\(requires\\s+`(\\w+)`\\):\\s*$")
)

// readExamples returns every example of a page in docs. A fenced block of any other kind fails
// the test. Indented blocks are illustrations, and are not run.
func readExamples(t *testing.T, name string) (examples []pageExample) {
	t.Helper()
	data, err := os.ReadFile("../../docs/" + name)
	if err != nil {
		t.Fatal(err)
	}
	page, end := string(data), 0
	for _, at := range codeBlock.FindAllStringSubmatchIndex(page, -1) {
		before, language, code := page[end:at[0]], page[at[2]:at[3]], page[at[4]:at[5]]
		place := fmt.Sprintf("%s:%d", path.Join("docs", name), 1+strings.Count(page[:at[0]], "\n"))
		end = at[1]
		switch last := len(examples) - 1; {
		case language == "python": // lab/suites/clients runs it
		case language == "go" && strings.HasPrefix(code, "func "): // TestGoGuide in raftbanktest runs it
		case language == "sh" || language == "go":
			e := pageExample{place: place, language: language, code: code}
			if m := requiredRight.FindStringSubmatch(before); m != nil {
				e.right = m[1]
			}
			examples = append(examples, e)
		case last >= 0 && examples[last].want == "" && strings.TrimSpace(before) == "":
			examples[last].want, examples[last].wantJSON = code, language == "json"
		default:
			t.Fatalf("%s: this block is neither an example nor the output of one", place)
		}
	}
	return examples
}

// requests splits an example into its curl commands. Only the last one's output is shown.
func (e pageExample) requests() (list []pageExample) {
	if e.language == "go" {
		return []pageExample{e}
	}
	for _, command := range strings.Split("\n"+e.code, "\ncurl ")[1:] {
		list = append(list, pageExample{place: e.place, language: e.language, code: "curl " + command, right: e.right})
	}
	last := &list[len(list)-1]
	last.want, last.wantJSON = e.want, e.wantJSON
	return list
}

// wantStatus is the HTTP status that the page shows: that of an error, or else 200.
func (e pageExample) wantStatus() string {
	if m := regexp.MustCompile(`^\{"status": (\d+)`).FindStringSubmatch(e.want); m != nil {
		return m[1]
	}
	return "200"
}

// shownBy reports whether output is what the page shows.
func (e pageExample) shownBy(output string) bool {
	if !e.wantJSON {
		pattern := strings.ReplaceAll(regexp.QuoteMeta(e.want), omitted, ".+")
		return regexp.MustCompile("(?m)^" + pattern).MatchString(output)
	}
	want, got := jsonValues(e.want), jsonValues(output)
	return want != nil && matchesJSON(want, got)
}

// jsonValues decodes a sequence of JSON values. It returns nil if text is not such a sequence.
func jsonValues(text string) (values []any) {
	for d := json.NewDecoder(strings.NewReader(text)); d.More(); {
		var v any
		if d.Decode(&v) != nil {
			return nil
		}
		values = append(values, v)
	}
	return values
}

// matchesJSON reports whether got has everything that want shows. An object may have more fields.
// An array may have more elements, in any order, only if want ends with omitted.
func matchesJSON(want, got any) bool {
	switch want := want.(type) {
	case map[string]any:
		fields, ok := got.(map[string]any)
		for name, value := range want {
			ok = ok && matchesJSON(value, fields[name])
		}
		return ok
	case []any:
		elements, ok := got.([]any)
		if len(want) == 0 || want[len(want)-1] != omitted {
			return ok && slices.EqualFunc(want, elements, matchesJSON)
		}
		for _, value := range want[:len(want)-1] {
			ok = ok && slices.ContainsFunc(elements, func(e any) bool { return matchesJSON(value, e) })
		}
		return ok
	}
	return want == got || want == omitted && got != nil && got != ""
}

// TestShownOutput checks that the comparison behind TestGuide notices a page that is wrong.
func TestShownOutput(t *testing.T) {
	const got = `{"a":"1","list":[{"n":1},{"n":2}],"empty":""}` + "\n"
	for want, same := range map[string]bool{
		`{"a": "1"}`:                     true,
		`{"a": "…"}`:                     true,
		`{"list": [{"n": 1}, {"n": 2}]}`: true,
		`{"list": [{"n": 2}, "…"]}`:      true,
		`{"a": "2"}`:                     false,
		`{"a": 1}`:                       false,
		`{"b": "…"}`:                     false,
		`{"empty": "…"}`:                 false,
		`{"list": [{"n": 1}]}`:           false,
		`{"list": [{"n": 2}, {"n": 1}]}`: false,
		`{"list": [{"n": 3}, "…"]}`:      false,
		`{"a": "1"} {"a": "1"}`:          false,
		`{"a": `:                         false,
	} {
		if (pageExample{want: want, wantJSON: true}).shownBy(got) != same {
			t.Errorf("%s: want a match: %t", want, same)
		}
	}
	for want, same := range map[string]bool{"{\"a\":\"1\",…}\n": true, "{\"a\":\"2\",…}\n": false} {
		if (pageExample{want: want}).shownBy(got) != same {
			t.Errorf("%s as text: want a match: %t", want, same)
		}
	}
}
