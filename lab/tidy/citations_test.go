package tidy

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
)

const (
	// gap is the space between two words, which may include the start of a comment's next line.
	gap         = `(?: |\n\s*(?://|#|\*)? *)`
	quotedTitle = `\\?"((?:[^"\\\n]|\n\s*(?://|#|\*))+)\\?"`
	citedPath   = `((?:\.\./)*README\.md|(?:docs|examples|models|packaging|sdk)/[\w/.-]+\.md)`
)

var (
	// citation matches the path of a page, with an anchor or with the title of a section before or
	// after it.
	citation      = regexp.MustCompile(`(?:` + quotedTitle + gap + `in` + gap + `)?` + citedPath + `(?:#([\w-]+)|,` + gap + quotedTitle + `)?`)
	anyGap        = regexp.MustCompile(gap)
	sectionNumber = regexp.MustCompile(`^\d+-`)
)

// citingExtensions are the extensions of the files besides Go and Markdown whose citations are
// checked: alerts, the chart, the SDKs, the console, models, scripts and the files of the Debian
// package.
var citingExtensions = []string{"", ".html", ".js", ".json", ".mjs", ".pml", ".py", ".service", ".sh", ".timer", ".toml", ".tpl", ".ts", ".txt", ".yaml", ".yml"}

// citations checks the pages and sections that the comments and messages of a file name.
func (t *tree) citations(name, text string, documents map[string]string) {
	if !strings.Contains(text, ".md") {
		return
	}
	for _, at := range citation.FindAllStringSubmatchIndex(text, -1) {
		group := func(i int) string { return text[max(at[2*i], 0):max(at[2*i+1], 0)] }
		page, before, anchor, after := group(2), group(1), group(3), group(4)
		if !isTitle(after) {
			after = "" // the next argument of a call
		}
		if strings.HasPrefix(page, ".") || page == "README.md" {
			if before+anchor+after == "" {
				continue // without a section, the name may refer to a page in any folder
			}
			page = path.Join(path.Dir(name), page)
		}
		content, found := documents[page]
		if !found || !hasSection(content, before) || !hasSection(content, anchor) || !hasSection(content, after) {
			line := 1 + strings.Count(text[:at[0]], "\n")
			t.problems = append(t.problems, fmt.Sprintf("%s:%d: link: nothing is at %s", name, line, group(0)))
		}
	}
}

func isTitle(text string) bool { return text != "" && 'A' <= text[0] && text[0] <= 'Z' }

// hasSection reports whether a page has a heading with that title or anchor. An empty title means
// the whole page.
func hasSection(page, title string) bool {
	want := slug(anyGap.ReplaceAllString(title, " "))
	return title == "" || slices.ContainsFunc(anchors(page), func(anchor string) bool {
		return anchor == want || sectionNumber.ReplaceAllString(anchor, "") == want
	})
}
