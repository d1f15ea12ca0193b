package console

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
)

// importLine matches an import of another module of the console, and captures its file.
var importLine = regexp.MustCompile(`(?m)^import \{[^}]*\} from "\./([a-z]+\.js)";\n`)

// SavedPage returns one HTML file that replays a recording of the page "Consensus" without a server.
// It has the console's own player and styles, and a policy that forbids every request. recording is
// encoded as JSON, and must match api.Recording in lint/api.d.ts.
func SavedPage(recording any) (string, error) {
	data, err := json.Marshal(recording) // it escapes <, so no text can end the element
	if err != nil {
		return "", fmt.Errorf("encode the recording: %w", err)
	}
	script := joinModules("recording.js", map[string]bool{})
	style := source("console.css") + source("amounts.css") + source("consensus.css")
	policy := fmt.Sprintf("default-src 'none'; script-src %s; style-src %s; img-src data:; base-uri 'none'; form-action 'none'", digest(script), digest(style))
	return strings.NewReplacer(
		"{{policy}}", policy,
		"{{icon}}", "data:image/svg+xml;base64,"+base64.StdEncoding.EncodeToString([]byte(source("icon.svg"))),
		"{{style}}", style,
		"{{recording}}", string(data),
		"{{script}}", script,
	).Replace(source("recording.html")), nil
}

// joinModules returns a module, preceded by those that it imports and that are not in joined yet.
// They share one scope, so their top-level names must differ.
func joinModules(name string, joined map[string]bool) string {
	if joined[name] {
		return ""
	}
	joined[name] = true
	text := source(name)
	var all strings.Builder
	for _, match := range importLine.FindAllStringSubmatch(text, -1) {
		all.WriteString(joinModules(match[1], joined))
	}
	return all.String() + importLine.ReplaceAllString(text, "") + "\n"
}

// source returns an embedded file with the line endings that a browser would give it in a page.
func source(name string) string {
	text, err := embedded.ReadFile("files/" + name)
	if err != nil {
		panic("unreachable: the pages are embedded: " + name)
	}
	return strings.ReplaceAll(string(text), "\r\n", "\n")
}

// digest returns what a Content-Security-Policy needs to allow an inline script or style.
func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}
