package httpapi

import (
	"encoding/json"
	"fmt"
	"html"
	"log/slog"
	"maps"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/tempbank"
	"raftbank/internal/opsclient"
	"raftbank/internal/serverapi/errcode"
)

func TestDocsPageIsSelfContainedAndListsEveryCode(t *testing.T) {
	_, page, _ := send(t, newAPI(newBank(t)), request("GET", "/docs", ""))
	for _, bad := range []string{"src=", "<link", "<img", "@import", "url(", "https:", "http:"} {
		require.False(t, strings.Contains(page, bad), "the page has %s", bad)
	}
	for _, want := range append(errcode.Codes(), "/v1/accounts/{account}/entries", "parts[].amount", "/v1/batches", "1 to 64 letters") {
		require.True(t, strings.Contains(page, want), "the page lacks %s", want)
	}
}

func TestDocsPageHasAnAnchorForEveryOperation(t *testing.T) {
	_, page, _ := send(t, newAPI(newBank(t)), request("GET", "/docs", ""))
	ids := slices.Collect(maps.Keys(operations(servedDocument(t))))
	for _, id := range append(ids, "problems") {
		require.Equal(t, 1, strings.Count(page, ` id="`+id+`"`), id)
	}
}

func TestDocsPageAllowsOnlyItsOwnScript(t *testing.T) {
	w := httptest.NewRecorder()
	newAPI(newBank(t)).ServeHTTP(w, request("GET", "/docs", ""))
	scripts := regexp.MustCompile(`(?s)<script.*?>(.*?)</script>`).FindAllStringSubmatch(w.Body.String(), -1)
	require.Len(t, scripts, 1)
	require.Contains(t, w.Header().Get("Content-Security-Policy"), "default-src 'none'; script-src "+hashSource(scripts[0][1])+";")
}

func TestDocsPageHasTheColoursOfTheConsole(t *testing.T) {
	console, err := os.ReadFile("../console/files/console.css")
	require.NoError(t, err)
	colour := regexp.MustCompile(`--\w+: light-dark\(.*?\)`)
	own := colour.FindAllString(docsStyle, -1)
	require.NotEmpty(t, own)
	require.Subset(t, colour.FindAllString(string(console), -1), own)
}

func TestEachExampleCallsItsOperation(t *testing.T) {
	api := newAPI(newBank(t))
	doc := servedDocument(t)
	for id := range operations(doc) {
		require.NotEqual(t, -1, exampleIndex(id), "%s needs an entry in examples.txt", id)
		x := examples[exampleIndex(id)]
		path, _, _ := strings.Cut(x.target, "?")
		_, pattern := api.mux.Handler(request(x.method, path, ""))
		_, route, _ := strings.Cut(pattern, " ")
		require.Equal(t, id, doc.at("paths", route, strings.ToLower(x.method))["operationId"])
	}
}

// TestExamplesAreTrue runs the commands of the page from top to bottom against real servers. With
// -rewrite, it records all responses in examples.txt.
func TestExamplesAreTrue(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	if err := exec.Command("sh", "-c", "curl --json {} --version").Run(); err != nil {
		t.Skip("needs sh, and curl 7.82 or later")
	}
	api := newAPI(emptyBank(t))
	server := httptest.NewServer(api)
	defer server.Close()
	page := httptest.NewRecorder()
	api.ServeHTTP(page, request("GET", "/docs", ""))
	unread := html.UnescapeString(page.Body.String())

	recorded, _, _ := strings.Cut(examplesText, exampleMark)
	for _, x := range examples {
		// The command is the next one on the page, and it succeeds.
		command := x.command(false)
		_, rest, found := strings.Cut(unread, command)
		require.True(t, found, "the page lacks this command, or has it in another place: %s", command)
		unread = rest
		response := runExample(t, command, server.URL)
		recorded += exampleMark + x.recordedWith(response)
		if *rewrite || x.tag == setupTag {
			continue
		}

		// The response below it agrees with the real one.
		_, shown, _ := strings.Cut(unread, `<pre tabindex="0">`)
		shown, _, _ = strings.Cut(shown, "</pre>")
		require.Equal(t, shapeOf(t, response), shapeOf(t, shown), "%s is outdated: see examples.txt", x.operation)
	}
	if *rewrite {
		require.NoError(t, os.WriteFile("examples.txt", []byte(recorded), 0o644))
	}
}

func emptyBank(t *testing.T) *opsclient.Client {
	servers, err := tempbank.Start(t.Context(), tempbank.Options{Clusters: 2, Empty: true, Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	t.Cleanup(func() { _ = servers.Close() })
	c, err := servers.Open(client.Options{Deadline: time.Minute})
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return opsclient.Wrap(c)
}

// runExample runs a curl command, requires the status 200, and returns the response.
func runExample(t *testing.T, command, url string) string {
	// date rounds down to a second, in which this test may have sent all of its payments.
	command = strings.ReplaceAll(command, "$(date -u +%FT%TZ)", time.Now().UTC().Format(time.RFC3339Nano))
	shell := exec.CommandContext(t.Context(), "sh", "-c", command+" -sS --noproxy '*' -w 'status=%{http_code}'")
	shell.Env = append(os.Environ(), "BANK="+url)
	out, err := shell.CombinedOutput()
	require.NoError(t, err, "%s\n%s", command, out)
	response, ok := strings.CutSuffix(string(out), "status=200")
	require.True(t, ok, "%s\n%s", command, out)
	return response
}

// recordedWith returns the example as examples.txt has it, with a new response.
func (x example) recordedWith(response string) string {
	if x.tag == setupTag {
		response = ""
	}
	header := strings.TrimSpace(x.tag + " " + x.operation)
	request := strings.TrimSpace(x.method + " " + x.target + " " + x.body)
	return header + "\n" + request + "\n" + response
}

var (
	// streamFraming matches all of an event stream except its data.
	streamFraming = regexp.MustCompile(`(?m)^((id)?:.*|data:)`)
	// repeatable matches the fields that have the same values in every run.
	repeatable = regexp.MustCompile(`\.(amount|available|balance|captured|code|key|name|ok|reason|reference|rest|status|total)$`)
)

// shapeOf lists the distinct paths in a JSON response or stream. Each has its value if that is
// repeatable, and otherwise its type.
func shapeOf(t *testing.T, response string) []string {
	shape := map[string]bool{}
	values := json.NewDecoder(strings.NewReader(streamFraming.ReplaceAllString(response, "")))
	for values.More() {
		var value any
		require.NoError(t, values.Decode(&value), response)
		addShape(shape, "", value)
	}
	require.NotEmpty(t, shape)
	return slices.Sorted(maps.Keys(shape))
}

func addShape(shape map[string]bool, path string, value any) {
	shape[fmt.Sprintf("%s is a %T", path, value)] = true
	if strings.HasSuffix(path, ".servers[]") { // its fields depend on the load and the operating system
		return
	}
	switch v := value.(type) {
	case map[string]any:
		for name, field := range v {
			addShape(shape, path+"."+name, field)
		}
	case []any:
		for _, item := range v {
			addShape(shape, path+"[]", item)
		}
	default:
		if repeatable.MatchString(path) {
			shape[fmt.Sprintf("%s = %v", path, v)] = true
		}
	}
}
