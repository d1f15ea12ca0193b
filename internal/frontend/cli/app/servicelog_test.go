package app

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

func TestServiceLogGivesLinesTheirLevels(t *testing.T) {
	var stderr strings.Builder
	a := &App{Err: &stderr}
	_, stop, err := a.StartLog("info", "json")
	if err != nil {
		t.Fatal(err)
	}
	_, _ = fmt.Fprint(a.Err, "Loaded a new token: web\n\nWarning: lines were lost: 2\nerror: not ready\n")
	stop()
	_, _ = fmt.Fprintln(a.Err, "raftbank: failed")
	want := `{"level":"INFO","msg":"Loaded a new token: web"}
{"level":"WARN","msg":"lines were lost: 2"}
{"level":"ERROR","msg":"not ready"}
raftbank: failed
`
	if got := regexp.MustCompile(`"time":"[^"]+",`).ReplaceAllString(stderr.String(), ""); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
