//go:build clients

package clients

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"raftbank/lab/fixtures/process"
)

// guideProgram is a block of an SDK's guide whose first line has a file name and a command.
var guideProgram = regexp.MustCompile("(?s)```\\w+\n((?:#|//) (\\w+\\.\\w+): ([^\n]+)\n.*?)```")

// guideRun is a program of a guide with a payer, a payee, and a proxy that has the given faults.
type guideRun struct {
	*scenarioRun
	w       workspace
	command string
}

func (b *sdkBank) newGuideRun(t *testing.T, path string, faults ...fault) guideRun {
	language, file := filepath.Split(path)
	guide, err := os.ReadFile("../../../sdk/" + language + "README.md")
	check(t, err)
	r := guideRun{scenarioRun: b.newRun(t, scenario{faults: faults})}
	var code string
	for _, match := range guideProgram.FindAllStringSubmatch(string(guide), -1) {
		if match[2] == file {
			code = strings.NewReplacer("ana:eur", r.own("$a:eur"), "shop:eur", r.own("$b:eur")).Replace(match[1])
			r.command = match[3]
		}
	}
	if code == "" {
		t.Fatalf("the guide lacks %s", path)
	}
	url := "https://" + startFaultProxy(t, r.scenarioRun).Addr().String() + prefix
	r.w = hostWorkspace(t, r.command).with("BANK="+url, "RAFTBANK_TOKEN="+b.token)
	check(t, os.WriteFile(filepath.Join(r.w.dir, file), []byte(code), 0o644))
	return r
}

func TestSDKGuidesRunInTheirServers(t *testing.T) {
	t.Parallel()
	b := startSDKBank(t, currentSDKs)
	for path, flags := range map[string]string{
		"python/web.py":      " --bind 127.0.0.1:$PORT",
		"python/api.py":      " --port $PORT",
		"typescript/web.mjs": "",
	} {
		t.Run(path, func(t *testing.T) {
			r := b.newGuideRun(t, path, drop, badToken, misroute, pass)
			url := startWebServer(t, r.w, r.command+flags)
			r.wantStatus(url+"/orders/$1", http.StatusServiceUnavailable)
			r.wantStatus(url+"/orders/$1", http.StatusInternalServerError) // paid, so not a decline
			r.wantStatus(url+"/orders/$1", http.StatusOK)
			r.wantStatus(url+"/orders/$2", http.StatusPaymentRequired)
			wantJSON(t, "the bank", r.direct("GET accounts/$b:eur"), `{"balance":"750"}`)
		})
	}
	t.Run("python/jobs.py", func(t *testing.T) {
		r := b.newGuideRun(t, "python/jobs.py", drop, badToken, pass)
		w := r.w.with("CELERY_CONFIG_MODULE=celeryconfig", "C_FORCE_ROOT=1")
		w.run(t, "python", "-c", r.own("import jobs; jobs.pay.delay('$1', 750)"))
		worker := startHost(t, w, r.command+" --loglevel info")
		// Another process of the worker may finish the retry before the first one has logged its error.
		for _, want := range []string{"UnknownOutcomeError", "succeeded"} {
			_, err := process.Await(bound, "the log has "+want, func() (bool, string) {
				log := worker.Log()
				return strings.Contains(log, want), log
			})
			check(t, err)
		}
		wantJSON(t, "the bank", r.direct("GET accounts/$b:eur"), `{"balance":"750"}`)
	})
}

// wantStatus posts to a URL. It repeats the request if a busy machine has made it miss its deadline.
func (r guideRun) wantStatus(url string, want int) {
	var status int
	_, err := process.Await(bound, "the web server has an outcome", func() (bool, string) {
		var err error
		status, err = postJSON(r.t.Context(), r.own(url), "")
		check(r.t, err)
		return status == want || status != http.StatusServiceUnavailable, http.StatusText(status)
	})
	if err != nil || status != want {
		r.t.Errorf("POST %s: status %d, want %d", url, status, want)
	}
}
