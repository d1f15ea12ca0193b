package demo

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/sandbox"
	"raftbank/internal/frontend/cli/scenes"
	"raftbank/internal/frontend/cli/shell"
	"raftbank/internal/frontend/console"
	"raftbank/internal/frontend/httpapi"
)

// ServeConsole adds the demo's routes for the console, and runs a small marketplace while the
// console's overview is open. It pays through shops, and observe receives the results. stop ends it.
func (d *Demo) ServeConsole(api *httpapi.API, shops Client, observe func(client.Result)) (stop func()) {
	var orders marketSwitch
	orders.on.Store(d.Marketplace)
	api.HandleFunc("GET /demo", func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("page") == "overview" {
			orders.watch()
		}
		conditions := map[int]string{}
		for _, s := range d.Bank.Topology().Servers() {
			conditions[int(s.ID)] = d.Bank.Condition(int(s.ID))
		}
		writeJSON(w, http.StatusOK, map[string]any{"servers": conditions, "marketplace": orders.on.Load()})
	})
	api.HandleFunc("POST /demo/marketplace", orders.serve)
	api.HandleFunc("POST /demo/faults", d.serveLine)
	api.HandleFunc("GET /demo/consensus", func(w http.ResponseWriter, r *http.Request) {
		number, _ := strconv.Atoi(r.FormValue("action")) // without one, the latest is shown
		writeJSON(w, http.StatusOK, d.History.Report(r.Context(), number))
	})
	api.HandleFunc("GET /demo/recording", d.serveRecording)
	m := newMarket(shops, observe, d.History.Ignore)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { orders.run(ctx, m) })
	return func() { cancel(); running.Wait() }
}

// serveRecording responds with a page that replays the actions so far without a server.
func (d *Demo) serveRecording(w http.ResponseWriter, r *http.Request) {
	page, err := console.SavedPage(d.History.Recording(r.Context()))
	if err != nil {
		writeFailure(w, err)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Disposition", `attachment; filename="raftbank-recording.html"`)
	_, _ = io.WriteString(w, page) // the caller may have disconnected
}

// payingCommands are the shell's commands that send transfers.
var payingCommands = []string{"Transfer", "FileTransfer", "Hold", "Refund", "Reverse", "Resolve", "Cancel", "CrashClient", "CutLeader"}

// shellResults say what became of a line of the shell that has no result of its own, by its exit code.
var shellResults = map[int]string{
	exit.OK:          "The command succeeded.",
	exit.Usage:       "The command was invalid.",
	exit.Refused:     "The command was refused.",
	exit.Unavailable: "UNAVAILABLE: the command was not applied.",
	exit.Unknown:     "UNKNOWN: the client gave up before it learned the outcome.",
}

// BeginScene starts a scene of the page "Consensus" if a line sends transfers or changes servers.
// Call end when the line has run.
func (d *Demo) BeginScene(l shell.Line) (end func(exitCode int, result string)) {
	endScene := d.beginScene(l, "")
	return func(exitCode int, result string) {
		endScene(cmp.Or(result, shellResults[exitCode], "The command failed."))
	}
}

// beginScene takes the id of the line's transfer, if that is known.
func (d *Demo) beginScene(l shell.Line, id string) (end func(result string)) {
	pays := slices.Contains(payingCommands, l.Name)
	if !pays && !l.Fault && l.Name != shell.Grow {
		return func(string) {}
	}
	title := strings.Join(append([]string{l.Name}, l.Args...), " ")
	title, _, _ = strings.Cut(title, " --") // flags may have a reference, metadata or a token
	return d.History.Begin(scenes.Action{Title: title, Pays: pays, ID: id, Crashes: l.Name == "CrashClient", Delays: l.Name == "SplitVote"})
}

// serveLine runs a line of the shell for the console.
func (d *Demo) serveLine(w http.ResponseWriter, r *http.Request) {
	var q struct {
		Line string `json:"line"`
	}
	if !readJSON(w, r, &q) {
		return
	}
	text, err := d.runLine(r.Context(), q.Line)
	if err != nil {
		writeFailure(w, err)
		return
	}
	writeJSON(w, http.StatusOK, map[string]string{"text": text})
}

// runLine runs a fault command, Grow, or a plain Transfer.
func (d *Demo) runLine(ctx context.Context, line string) (text string, err error) {
	l, err := shell.Parse(line)
	if err != nil {
		return "", err
	}
	if !l.Fault && l.Name != shell.Grow && l.Name != "Transfer" {
		return "", exit.Usagef("%q is not a fault command", line)
	}
	id := client.NewID() // the console's lines can overlap, so only the id tells their messages apart
	ctx = sandbox.WithTransferID(ctx, id)
	end := d.beginScene(l, id.String())
	defer func() {
		if err != nil {
			end(describeFailure(err))
		} else {
			end(text)
		}
	}()
	switch l.Name {
	case shell.Grow:
		return d.Grow(ctx, l.Args)
	case "Transfer":
		return d.Bank.Transfer(ctx, l.Args)
	}
	return sandbox.RunFault(ctx, d.Bank, l.Name, l.Args)
}

// readJSON decodes a request's body. If it is invalid, readJSON responds and returns false.
func readJSON(w http.ResponseWriter, r *http.Request, v any) bool {
	err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<10)).Decode(v)
	if err != nil {
		writeFailure(w, err)
	}
	return err == nil
}

func describeFailure(err error) string {
	return strings.TrimSpace(err.Error() + "\n" + exit.From(err).Err.Hint)
}

func writeFailure(w http.ResponseWriter, err error) {
	writeJSON(w, http.StatusConflict, map[string]string{"title": "The command failed", "detail": describeFailure(err), "code": client.CodeRefused, "retry": "no"})
}

func writeJSON(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(v) // the caller may have disconnected
}
