package httpapi

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/tokens"
	"raftbank/internal/opsclient"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/support/requestlog"
)

// Bank is what the API needs of a client. *opsclient.Client implements it.
type Bank interface {
	bank.Client

	Status(ctx context.Context) (opsapi.Status, error)
	Capacity(ctx context.Context) (opsapi.Capacity, error)
	Forecast(ctx context.Context) client.Forecast
	Audit(ctx context.Context) (client.Audit, error)
	Closing(ctx context.Context, epoch uint32, each func([]client.AccountInfo) error) error
	ClosingPage(ctx context.Context, epoch uint32, after string, limit int) (accounts []client.AccountInfo, next string, err error)

	Decimals() map[client.Currency]int
	DecimalPlaces(ctx context.Context, code client.Currency) (int, error)

	pastBank
}

var _ Bank = (*opsclient.Client)(nil)

// Options configure an API.
type Options struct {
	Bank    Bank
	Version string   // the version of this program
	Listen  net.Addr // an open bank is served only on a loopback address
	// Verify checks a token, as client.Client does. If it is nil, the bank is open and requires no
	// tokens.
	Verify func(token string) (tokens.Holder, error)
	// OwnName returns the name of the token with which Bank reaches the servers. May be nil.
	OwnName func() string
	// SignOn adds single sign-on to Verify, which must then be set. May be nil.
	SignOn *SignOn
	// Observe receives the result of every transfer. Many goroutines call it. May be nil.
	Observe bank.Observer
	// Throttled returns the function that counts the requests which a quota delays or refuses. Many
	// goroutines call that function. nil: they are not counted.
	Throttled func(quota string) func()
	// Responded is called after every response. The route is a pattern, never a path. Many
	// goroutines call it. May be nil.
	Responded func(route string, status int, took time.Duration)
	// Ready returns why this client server cannot serve although others might. While it fails, each
	// 503 closes its connection, so that the caller's retry can go elsewhere. nil: it always can.
	Ready func() error
	// ChecksWait reports whether id checks wait for a cluster that this client server cannot reach. It
	// is ready then, but each 503 is treated as if it were not. nil: they never do.
	ChecksWait func() bool
	// Requests gets a line for every changing request, export and sign-in. nil: there is no request log.
	Requests *requestlog.Log
}

// API is the http.Handler of a client server.
type API struct {
	bank     Bank // for status, audits, names and currencies
	payments *bank.Bank
	verify   func(token string) (tokens.Holder, error) // nil: the bank is open
	ownName  func() string                             // may be nil
	signOn   *SignOn                                   // may be nil
	local    bool                                      // the server listens on a loopback address
	mux      *http.ServeMux
	origins  *http.CrossOriginProtection
	limits   limiters
	drain    *drain
	requests *requestlog.Log // may be nil

	responded func(route string, status int, took time.Duration) // may be nil
	ready     func() error
	sendsAway func() bool // another client server may be able to serve what this one fails
	bulk      bulkStreams
}

var problemType = reflect.TypeFor[Problem]()

// New returns the API of a bank. Other routes of the same port are added with HandleFunc.
func New(o Options) *API {
	configureHuma()
	a := &API{bank: o.Bank, payments: bank.New(o.Bank, o.Observe), verify: o.Verify, mux: http.NewServeMux(), origins: http.NewCrossOriginProtection(),
		limits: newLimiters(), drain: newDrain(), requests: o.Requests, responded: o.Responded, ownName: o.OwnName}
	a.ready = o.Ready
	if a.ready == nil {
		a.ready = func() error { return nil }
	}
	a.sendsAway = func() bool { return a.ready() != nil || o.ChecksWait != nil && o.ChecksWait() }
	if o.Throttled != nil {
		a.limits.countThrottled(o.Throttled)
	}
	if o.SignOn != nil {
		a.signOn = o.SignOn
		a.verify = o.SignOn.after(o.Verify)
	}
	if tcp, ok := o.Listen.(*net.TCPAddr); ok {
		a.local = tcp.IP.IsLoopback()
	}
	api := a.newRouter(o.Version)
	a.accountRoutes(api)
	a.transferRoutes(api)
	a.refundRoute(api)
	a.holdRoutes(api)
	a.searchRoutes(api)
	a.batchRoute(api)
	a.bankRoutes(api)
	books{a.payments}.chartRoutes(api)
	books{a.payments}.reportRoutes(api, a.limits.reports)
	a.eventRoute(api)
	a.document(api)
	alive := func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "ok\n") }
	// The health checks bypass the quotas, so that unauthenticated clients cannot make a supervisor
	// or load balancer consider this process unhealthy.
	a.mux.HandleFunc("GET /livez", alive)
	a.mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, r *http.Request) {
		if err := a.ready(); err != nil {
			newProblem(codeUnavailable, "%v", err).write(w)
			return
		}
		alive(w, r)
	})
	a.loginRoutes()
	a.consoleSumRoutes()
	a.consoleListRoutes(a.newRouter(o.Version)) // a router of their own keeps them out of the OpenAPI document
	a.HandleFunc("/", a.serveUnmatched)
	return a
}

// newRouter returns an empty set of operations, which a serves.
func (a *API) newRouter(version string) huma.API {
	config := huma.DefaultConfig("raftbank", version)
	config.Components.Schemas = huma.NewMapRegistry(schemaPrefix, schemaName)
	config.Components.Schemas.RegisterTypeAlias(reflect.TypeFor[bank.Payment](), reflect.TypeFor[transferAnswer]())
	config.CreateHooks = nil                     // the default hooks add $schema to every response
	config.DocsPath, config.SchemasPath = "", "" // huma's page loads from the internet; see documentation.go
	config.OpenAPIPath = ""
	setFormats(&config)
	config.RejectUnknownQueryParameters = true
	config.AllowAdditionalPropertiesByDefault = true // responses may gain fields; request types opt out with a tag
	api := huma.NewAPI(config, humago.NewAdapter(a, ""))
	api.UseMiddleware(a.serveExport)
	return api
}

// route registers an operation. codes are its error codes beyond the common ones (see answers). An
// operation that accepts a body must set op.MaxBodyBytes.
func route[I, O any](api huma.API, op huma.Operation, codes []string, serve func(context.Context, *I) (*O, error)) {
	op.Responses = answers(api, &op, codes)
	op.Middlewares = append(op.Middlewares, func(ctx huma.Context, next func(huma.Context)) {
		r, w := humago.Unwrap(ctx)
		if p := refuseIgnoredInput(r, op.MaxBodyBytes > 0); p != nil {
			p.write(w)
			return
		}
		joinLists(r.URL)
		next(ctx)
	})
	if op.Method != http.MethodGet {
		serve = describing(serve)
	}
	huma.Register(api, op, exporting(serve))
}

// refuseIgnoredInput refuses input that huma would silently ignore: an unexpected body, and query
// parameters that are empty, malformed, or repeated without being lists. Such input could contain an
// instruction such as "dry_run", on which the caller relies.
func refuseIgnoredInput(r *http.Request, hasBody bool) *Problem {
	if !hasBody && r.ContentLength != 0 && !emptyBody(r.Body) {
		return invalid("%s %s does not accept a request body", r.Method, r.URL.Path)
	}
	if r.URL.RawQuery == "" {
		return nil
	}
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return invalid("query: %v", err)
	}
	for name, values := range query {
		switch {
		case len(values) > 1 && !slices.Contains(listParameters, name):
			return invalid("query.%s: given more than once", name)
		case slices.Contains(values, "") && name != "after": // an empty cursor selects the first page
			return invalid("query.%s: must not be empty", name)
		}
	}
	return nil
}

// emptyBody reports whether a body is blank or an empty JSON object, which many HTTP libraries send
// with every PUT and POST.
func emptyBody(body io.Reader) bool {
	const maxBytes = 64
	text, err := io.ReadAll(io.LimitReader(body, maxBytes+1))
	content := strings.Join(strings.Fields(string(text)), "")
	return err == nil && len(text) <= maxBytes && (content == "" || content == "{}")
}

// body wraps a value for huma as a response without headers of its own.
type body[T any] struct{ Body T }

func answer[T any](v T) (*body[T], error) { return &body[T]{v}, nil }

// answerRead answers with a value that was read from an account, or with the problem of the error.
func answerRead[T any](v T, err error) (*body[T], error) {
	if err != nil {
		return nil, readProblem(err)
	}
	return answer(v)
}

// answerFor answers a request about an id with a value, or with the problem of the error.
func answerFor[T any](id string, v T, err error) (*body[T], error) {
	if err != nil {
		return nil, named(problemOf(err), id)
	}
	return answer(v)
}
