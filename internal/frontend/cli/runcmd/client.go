package runcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/clientserver"
	"raftbank/internal/frontend/service"
	"raftbank/internal/network/keys"
	"raftbank/internal/server/daemon"
	"raftbank/internal/support/buildinfo"
	"raftbank/internal/support/platform"
	"raftbank/internal/text/human"
)

// plainHTTPUsage describes the flag --plain-http of client and start.
const plainHTTPUsage = "serve a protected bank without TLS, for use behind a proxy that terminates TLS; tokens are still required"

// clientArgs are the arguments of client.
type clientArgs struct {
	Second      bool
	Port        int
	Listen      string
	StopOnError bool
	SkipIDCheck bool
	Serve       bool // serve HTTP without a shell, until a signal arrives
	TLS         tlsArgs
	SignOn      signOnArgs
	KeyFile     func() string
	Metrics     string // the address on which to serve metrics
	Requests    requestLogArgs
	LogLevel    string
	LogFormat   string
}

// skipIDCheckUsage describes --skip-id-check.
const skipIDCheckUsage = "for an application that never reuses an id: do not look up a payment's id on the other clusters. " +
	"Payments then go on while another cluster is down, and a reused id can pay twice"

// NewClientCmd builds the command client.
func NewClientCmd(a *app.App) *cobra.Command {
	var c clientArgs
	cmd := a.NewCommand("client", "Run the HTTP API, the console and a shell for a running bank",
		"Runs a client server. Its port serves the HTTP API (documented at /docs), the web console, /metrics and /performance. "+
			"With --serve it does only that, until Ctrl-C or SIGTERM; without a terminal, SIGHUP reloads its token, its certificate and the servers' addresses.\n\nWithout --serve it also runs a shell, with history and completion on a "+
			"terminal. From a pipe or file it runs one command per line, continues after a failure, and exits with the code of the first one. "+
			"A refused transfer between numbered accounts is no failure. "+
			"Comments begin with # or //.",
		nil)
	cmd.Example = "  raftbank client\n  raftbank client --serve --port 9100\n" + scriptExample("client --second", "examples/conflict.txt")
	f := cmd.Flags()
	f.BoolVar(&c.Second, "second", false, "listen on port 8999, as a second client server")
	f.IntVar(&c.Port, "port", clientserver.DefaultPort, "listen on port `N`")
	f.StringVar(&c.Listen, "listen", "127.0.0.1", "listen on interface `HOST`; an open bank is served on loopback only")
	f.BoolVar(&c.Serve, "serve", false, "serve HTTP without a shell, until Ctrl-C or SIGTERM")
	f.BoolVar(&c.TLS.PlainHTTP, "plain-http", false, plainHTTPUsage)
	c.TLS.addCertificateFlags(f)
	c.SignOn.addFlags(f)
	c.KeyFile = a.KeyFileFlag(f)
	f.StringVar(&c.Metrics, "metrics", "", service.MetricsUsage)
	c.Requests.addFlags(f, "stderr with --serve, otherwise off")
	f.StringVar(&c.LogLevel, "log-level", "info", "with --serve, log `LEVEL`: debug, info, warn or error")
	f.StringVar(&c.LogFormat, "log-format", "", "with --serve, log `FORMAT`: text or json (default: plain lines on a terminal, otherwise text)")
	f.BoolVar(&c.SkipIDCheck, "skip-id-check", false, skipIDCheckUsage)
	f.BoolVar(&c.StopOnError, "stop-on-error", false, "stop a script at the first line that fails, and exit with its code")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		switch given := f.Changed("port"); {
		case c.Port < 1 || c.Port > 65535:
			return exit.Usagef("--port must be between 1 and 65535, got %d", c.Port)
		case given && c.Second:
			return exit.Usagef("--port %d conflicts with --second (port %d): use only one of them", c.Port, clientserver.SecondPort)
		case c.Serve && c.StopOnError:
			return exit.Usagef("--stop-on-error cannot be used with --serve, which runs no script")
		case c.Second:
			c.Port = clientserver.SecondPort
		}
		if err := c.SignOn.parse(); err != nil {
			return err
		}
		return runClient(cmd.Context(), a, c)
	}
	return cmd
}

// runClient serves the port and runs the shell.
func runClient(ctx context.Context, a *app.App, c clientArgs) error {
	stderr, logTo := a.Err, requestLogOff
	if c.Serve {
		a.BecomeService(c.LogFormat)
		logTo = requestLogStderr
	}
	if c.Serve && (c.LogFormat != "" || c.LogLevel != "info" || !app.IsTerminal(a.Err)) {
		_, stopLog, err := a.StartLog(c.LogLevel, c.LogFormat)
		if err != nil {
			return err
		}
		defer stopLog()
	}
	requests, err := c.Requests.open(logTo, stderr, warnOfLostRequests(a.Err))
	if err != nil {
		return err
	}
	defer requests.Close()
	certificate, err := c.TLS.certificate()
	if err != nil {
		return err
	}
	authority, err := portAuthority(a, c)
	if err != nil {
		return err
	}
	token, err := a.Token()
	if err != nil {
		return err
	}
	if err := c.SignOn.checkBank(token != ""); err != nil {
		return err
	}
	port := clientserver.Options{Host: c.Listen, Port: c.Port, Certificate: certificate, Authority: authority, Token: token, LimitMemory: c.Serve, SkipIDCheck: c.SkipIDCheck,
		Requests: requests}
	if authority != nil {
		port.Key = &service.PortKey{Authority: authority, File: c.KeyFile(), Optional: certificate != nil, Log: a.Err}
	}
	port.SignOn = c.SignOn.build(a.Err)
	if c.Serve { // a shell reports the failures of its commands
		port.Outages = a.Err
	}
	if file := a.TokenFile; file != "" {
		port.Latest = func() (string, error) { return app.ReadTokenFile(file) }
	}
	server, stop, err := serveClient(a, port)
	if err != nil {
		return err
	}
	defer stop()
	// An unresponsive server delays this check, so the port is already being served.
	if err := checkAdmitted(ctx, a); err != nil {
		return err
	}
	if err := port.Key.CheckStart(token); err != nil {
		return err
	}
	if c.Metrics != "" {
		url, stop, err := service.ServeMetrics(service.MetricsAddr(c.Metrics, c.Port), server.Registry, server.Ready)
		if err != nil {
			return err
		}
		defer stop()
		a.Notef("Metrics on %s", url)
	}
	if certificate != nil {
		a.Notef("The port uses TLS with the certificate %s", certificate)
	} else if authority != nil {
		// A space follows the pin, so that a script which cuts it out of the log gets no quotation mark.
		a.Notef("The port uses TLS with the bank's key: curl -k --pinnedpubkey %s URL", authority.Pin())
	}
	greeting := fmt.Sprintf("raftbank %s client on port %d: %s", buildinfo.Version(), c.Port, human.Plural(len(a.Client.Topology().Clusters), "cluster"))
	if !a.Topology.Empty() {
		greeting += ", accounts " + a.Topology.Accounts()
	}
	if c.Serve {
		a.Notef("%s. It serves the bank over HTTP until Ctrl-C: see /docs", greeting)
		a.Notef("web console: %s", port.ConsoleURL())
		a.TellSystemd()
		<-ctx.Done()
		return nil
	}
	a.Notef("%s. Type help for the commands", greeting)
	a.Notef("web console: %s", port.ConsoleURL())
	if code := runShell(ctx, a, c.StopOnError); code != exit.OK {
		return exit.Reported(code)
	}
	return nil
}

// checkAdmitted fails if a server rejects the token, or requires one and none was given, because
// every request would then fail. Servers that are down are not an error: they may start later.
func checkAdmitted(ctx context.Context, a *app.App) error {
	c, done, err := a.Open(clienthook.Hook{})
	if err != nil {
		return err
	}
	defer done()
	if s, err := c.Status(ctx); err == nil && s.Error != nil && s.Error.Code == client.CodeUnauthorised {
		return exit.Wrap(s.Error)
	}
	return nil
}

// portAuthority returns the bank's key, which token holders pin, or nil if the port does not use
// it. With --tls-cert the key is optional.
func portAuthority(a *app.App, c clientArgs) (*keys.Authority, error) {
	if token, err := a.Token(); err != nil || token == "" || c.TLS.PlainHTTP {
		return nil, err
	}
	authority, err := daemon.Authority(c.KeyFile())
	if c.TLS.CertFile != "" && (daemon.NoKey(err) || daemon.KeyLost(err)) {
		return nil, nil
	} else if err != nil {
		return nil, exit.Usagef("cannot serve TLS without the bank's key: %v", err).
			Hint("give the key file with --key-file FILE, give your own certificate with --tls-cert and --tls-key, or use --plain-http behind a proxy that terminates TLS")
	}
	return authority, nil
}

// serveClient opens the session's client and its port. stop ends both.
func serveClient(a *app.App, o clientserver.Options) (server *clientserver.Server, stop func(), err error) {
	listener, err := o.Listen()
	if err != nil {
		return nil, nil, portError(o.Port, err)
	}
	addresses, unwatch := a.WatchClientAddresses()
	o.Topology = a.Topology
	o.Addresses = addresses
	o.Log = a.Err
	o.Hangups = a.Hangups
	o.Connect = func(hook clienthook.Hook, options client.Options) (clientserver.Bank, error) {
		return a.Connect(hook, options)
	}
	server, err = clientserver.Start(o, listener)
	if err != nil {
		unwatch()
		return nil, nil, err
	}

	options := server.ClientOptions
	options.Trace = true
	session, err := a.Connect(clienthook.Hook{Topology: a.Topology, Addresses: addresses, FoundedNs: a.FoundedNs}, options)
	if err != nil {
		server.Close()
		unwatch()
		return nil, nil, fmt.Errorf("cannot connect to the bank: %w", err)
	}
	a.Client = session
	a.Recorder = server.Recorder
	return server, func() {
		server.Close()
		unwatch()
		_ = session.Close()
	}, nil
}

// portError explains why a client server cannot listen on its port.
func portError(port int, err error) error {
	switch {
	case !platform.IsAddrInUse(err):
		return exit.Usagef("the client server cannot listen: %v", err).Hint("--listen must be an address of this machine")
	case port == clientserver.DefaultPort:
		return exit.Usagef("port %d is in use, perhaps by another client server. Start this one with --second (port %d) or --port N", port, clientserver.SecondPort)
	}
	return exit.Usagef("port %d is in use. Start this one on another: raftbank client --port N", port)
}

// scriptExample returns the examples in which a command reads a script. PowerShell has no <, and
// cmd.exe has no cat.
func scriptExample(command, file string) string {
	return fmt.Sprintf("  raftbank %s < %s\n  # the same in PowerShell\n  cat %[2]s | raftbank %[1]s", command, file)
}
