package benchcmd

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/clientserver"
	"raftbank/internal/frontend/report"
	"raftbank/internal/frontend/tally"
	"raftbank/internal/network/keys"
	"raftbank/internal/network/resolver"
	"raftbank/internal/support/platform"
	"raftbank/internal/text/human"
)

// performanceWait bounds the wait for a client server on this machine.
const performanceWait = 3 * time.Second

// NewPerformanceCmd builds the command performance.
func NewPerformanceCmd(a *app.App) *cobra.Command {
	var addr string
	cmd := a.NewCommand("performance [reset]", "Show throughput and latency measured by client servers",
		"The measurements cover the time since each client server was started or last reset. Throughput is the number of "+
			"transfers that servers have answered, refused ones included, divided by the time in which at least one was in flight. This command "+
			"generates no load; use \"raftbank bench\" for that.\n\n"+
			"By default it queries the client servers at 127.0.0.1:9000 and 127.0.0.1:8999. A protected bank requires "+
			"a token with the read right.\n\n"+
			"In the interactive shell it shows the measurements of the current session, and \"Performance reset\" "+
			"clears them. Resetting is possible only in the shell.",
		func(ctx context.Context, args []string) error {
			switch reset := len(args) > 0; {
			case reset && !strings.EqualFold(args[0], "reset"):
				return exit.Usagef("performance: unexpected argument %q; the only valid argument is reset", args[0])
			case a.Recorder != nil && addr == "":
				return sessionPerformance(a, reset)
			case reset:
				return exit.Usagef("measurements can be reset only from the client server's own shell").Hint("in that shell, run: Performance reset")
			}
			return runPerformance(ctx, a, addr)
		})
	cmd.Annotations = map[string]string{app.NeedsNoConfig: ""}
	cmd.Flags().StringVar(&addr, "client", "", "query the client server at `HOST:PORT` or at a URL, such as http://HOST:PORT if it runs with --plain-http")
	return cmd
}

// runPerformance prints the measurements of the client server at addr, or of those on the two
// default ports.
func runPerformance(ctx context.Context, a *app.App, addr string) error {
	addrs := []string{addr}
	if addr == "" {
		addrs = []string{deploy.LocalAddr(clientserver.DefaultPort), deploy.LocalAddr(clientserver.SecondPort)}
	}
	token, err := a.Token()
	if err != nil {
		return err
	}
	var v report.Performances
	var last error
	for _, addr := range addrs {
		one, err := fetchPerformance(ctx, addr, token)
		if err != nil {
			if last == nil || !platform.IsConnRefused(err) { // prefer a running server's error
				last = err
			}
			continue
		}
		v.Clients = append(v.Clients, one)
	}
	if len(v.Clients) > 0 {
		return a.Answer(&v, &v.Error, nil, func(w io.Writer) { performanceTables(a, w, v.Clients) })
	}
	if errors.Is(last, client.ErrUnauthorised) {
		return a.Answer(&v, &v.Error, exit.Errorf(client.CodeUnauthorised, "%v", last), nil)
	}
	if untrusted := (*tls.CertificateVerificationError)(nil); errors.As(last, &untrusted) {
		e := exit.Errorf(client.CodeUnavailable, "the client server has neither this bank's key nor a trusted certificate: %v", untrusted.Err)
		return a.Answer(&v, &v.Error, e.Hint("give a name from its certificate with --client HOST:PORT; for a private certificate authority, set SSL_CERT_FILE"), nil)
	}
	for errors.Unwrap(last) != nil { // the wrapping errors only repeat the address
		last = errors.Unwrap(last)
	}
	return a.Answer(&v, &v.Error, exit.Errorf(client.CodeUnavailable, "no client server answers (%s): %v", strings.Join(addrs, ", "), last).
		Hint("start one: raftbank client"), nil)
}

// sessionPerformance prints this shell session's measurements, and clears them if reset is set.
func sessionPerformance(a *app.App, reset bool) error {
	v := a.Recorder.Performance()
	if reset {
		a.Recorder.Reset()
		a.Notef("session measurements reset; the previous values were:")
	}
	return a.Answer(&v, &v.Error, nil, func(w io.Writer) { performanceTables(a, w, []report.Performance{v}) })
}

// clientServerURL returns the URL of a path on the client server at HOST:PORT or at a URL.
func clientServerURL(addr, path, token string) (*url.URL, error) {
	switch {
	case strings.Contains(addr, "://"):
	case token == "":
		addr = "http://" + addr
	default:
		addr = "https://" + addr
	}
	return url.Parse(strings.TrimSuffix(addr, "/") + path)
}

// getFromClientServer sends a GET to a client server. Before it sends the token over TLS, it
// verifies the server: by the bank's key that the token names, or else by an ordinary certificate.
// Like every other command, it connects directly and ignores HTTP_PROXY.
func getFromClientServer(ctx context.Context, names *resolver.Resolver, target *url.URL, token string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, target.String(), nil)
	if err != nil {
		return nil, err
	}
	dial := names.Dialer(new(net.Dialer).DialContext)
	get := func(config *tls.Config) (*http.Response, error) {
		return (&http.Transport{DialContext: dial, TLSClientConfig: config, DisableKeepAlives: true}).RoundTrip(req)
	}
	if token == "" {
		return get(nil)
	}
	req.Header.Set("Authorization", "Bearer "+token)
	if req.URL.Scheme != "https" {
		return get(nil)
	}
	pinned, err := keys.ClientTLS(token)
	if err != nil {
		return nil, err
	}
	if resp, err := get(pinned); err == nil {
		return resp, nil
	}
	return get(nil) // a proxy may also have refused the pinned key's server name
}

// fetchPerformance queries one client server.
func fetchPerformance(ctx context.Context, addr, token string) (v report.Performance, err error) {
	target, err := clientServerURL(addr, "/performance", token)
	if err != nil {
		return v, err
	}
	names := resolver.New(nil)
	defer names.Close()
	names.Await(ctx, net.JoinHostPort(target.Hostname(), target.Port()))
	ctx, cancel := context.WithTimeout(ctx, performanceWait)
	defer cancel()
	resp, err := getFromClientServer(ctx, names, target, token)
	if err != nil {
		return v, err
	}
	defer resp.Body.Close()
	problem := struct{ Detail string }{"this bank requires a token: use --token-file FILE or set RAFTBANK_TOKEN"}
	switch resp.StatusCode {
	case http.StatusOK:
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusBadRequest: // 400: a TLS port got plain HTTP, for lack of a token
		_ = json.NewDecoder(io.LimitReader(resp.Body, 1<<20)).Decode(&problem)
		return v, &client.Error{Code: client.CodeUnauthorised, Message: "not authorised: " + problem.Detail}
	default:
		return v, fmt.Errorf("%s returned %s: check that it is a raftbank client server", addr, resp.Status)
	}
	if err := json.NewDecoder(io.LimitReader(resp.Body, 1<<20)).Decode(&v); err != nil {
		return v, fmt.Errorf("%s: %w", addr, err)
	}
	v.Reachable = true
	return v, nil
}

// kindWords has the label of each kind of transfer in the table format.
var kindWords = map[string]string{string(client.Intra): "intra", string(client.Cross): "cross", tally.KindRefused: "not sent"}

// performanceTables prints the measurements of client servers or of this shell session.
func performanceTables(a *app.App, w io.Writer, clients []report.Performance) {
	var rows [][]string
	for _, p := range clients {
		var shown [][]string
		for _, k := range append(slices.Clone(p.Kinds), p.Total) {
			row := tally.KindRow(k)
			rows = append(rows, append([]string{p.Client, p.Loop, fmt.Sprintf("%.1f", k.TPS)}, row...))
			if word := kindWords[k.Kind]; word != "" {
				shown = append(shown, kindTableRow(word, k))
			}
		}
		if a.Format != output.Table {
			continue
		}
		if len(clients) > 1 || p.Client != "session" {
			_, _ = fmt.Fprintf(w, "  %s\n", p.Client)
		}
		if t := p.Total; t.Committed+tally.Sum(t.Aborted)+t.Unavailable+t.Unknown == 0 {
			_, _ = fmt.Fprintln(w, "  No transfers yet, so there is nothing to measure.")
			continue
		}
		a.Grid(w, "kind #committed #refused #no_answer >mean >p50 >p95 >p99 >max", "mean max", shown)
		if len(p.Total.Aborted) > 0 {
			_, _ = fmt.Fprintf(w, "  refused: %s\n", tally.ReasonsText(p.Total.Aborted))
		}
		_, _ = fmt.Fprintf(w, "  throughput: %s\n", throughputText(p))
	}
	if a.Format != output.Table {
		a.Grid(w, "client loop #tps "+tally.KindColumns, "", rows)
		return
	}
	if slices.ContainsFunc(clients, func(p report.Performance) bool { return p.Total.TPS > 0 }) {
		_, _ = fmt.Fprintln(w, "  Idle time does not count. For the top rate, run: raftbank bench --spawn")
	}
}

// throughputText gives the rate, with the count and the time that it comes from.
func throughputText(p report.Performance) string {
	answered := 0
	for _, k := range p.Kinds {
		if k.Kind != tally.KindRefused {
			answered += k.Committed + tally.Sum(k.Aborted)
		}
	}
	if answered == 0 {
		return "none, because no server has answered a transfer"
	}
	rate := fmt.Sprintf("%.1f", p.Total.TPS)
	if p.Total.TPS < 1 {
		rate = fmt.Sprintf("%.2g", p.Total.TPS)
	}
	busy := human.Duration(time.Duration(p.BusyMs) * time.Millisecond)
	if p.BusyMs == 0 {
		busy = "less than 1 ms"
	}
	return fmt.Sprintf("%s transfers per second (%s answered in %s)", rate, human.Count(answered), busy)
}

// kindTableRow returns one kind's row in the table format, with latencies in milliseconds. A count
// of zero unanswered transfers is left empty, so that the column appears only when it is needed.
func kindTableRow(word string, k report.KindPerformance) []string {
	silent, l := "", k.LatencyUs
	if n := k.Unavailable + k.Unknown; n > 0 {
		silent = fmt.Sprint(n)
	}
	row := []string{word, fmt.Sprint(k.Committed), fmt.Sprint(tally.Sum(k.Aborted)), silent}
	return append(row, tally.LatencyCells(l, human.Millis, l.P50, l.P95, l.P99, l.Max)...)
}
