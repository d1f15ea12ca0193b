package backupcmd

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/backuploop"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/service"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
)

// backupMetricsPort is the port to use if --metrics gives only a host.
const backupMetricsPort = 9097

// backupService has the flags of backup --every. Without --every, the metrics and log flags are
// ignored, because their environment variables may be set for the servers.
type backupService struct {
	every               time.Duration
	metrics             string
	logLevel, logFormat string
}

func (s *backupService) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.DurationVar(&s.every, "every", 0, "keep running, and take a backup every `INTERVAL`, such as 1m")
	f.StringVar(&s.metrics, "metrics", "", fmt.Sprintf(
		"with --every, serve /metrics, /livez and /readyz on `ADDR` over plain HTTP, without a token; give HOST:PORT, or only HOST to use port %d (default: off)", backupMetricsPort))
	f.StringVar(&s.logLevel, "log-level", "info", "with --every, log `LEVEL`: debug, info, warn or error")
	f.StringVar(&s.logFormat, "log-format", "text", "with --every, log `FORMAT`: text or json")
}

// run takes backups until ctx ends.
func (s *backupService) run(ctx context.Context, a *app.App, store backup.Store, o opsapi.BackupOptions) error {
	if s.every < backuploop.MinInterval {
		return exit.Usagef("--every %v is too short: it must be at least %v", s.every, backuploop.MinInterval)
	}
	a.BecomeService(s.logFormat)
	log, stopLog, err := a.StartLog(s.logLevel, s.logFormat)
	if err != nil {
		return err
	}
	defer stopLog()
	addresses, unwatch := a.WatchClientAddresses()
	defer unwatch()
	c, token, err := a.ConnectService(clienthook.Hook{Topology: a.Topology, Addresses: addresses})
	if err != nil {
		return err
	}
	defer c.Close()
	loop := backuploop.New(backuploop.Options{Every: s.every, Log: log, Take: func(ctx context.Context, skipListing bool) (opsapi.Backup, error) {
		o.SkipListing = skipListing
		return c.BackupTo(ctx, store, o)
	}})
	registry := service.NewRegistry()
	loop.RegisterMetrics(registry)
	if token != nil {
		defer token.Watch(a.Hangups)()
		registry.MustRegister(token.ExpiryMetric())
	}
	if s.metrics != "" {
		url, stop, err := service.ServeMetrics(service.MetricsAddr(s.metrics, backupMetricsPort-service.MetricsOffset), registry, loop.Ready)
		if err != nil {
			return err
		}
		defer stop()
		log.Info("serving metrics", "url", url)
	}
	log.Info("taking backups", "to", store.String(), "every", s.every.String())
	a.TellSystemd()
	return loop.Run(ctx)
}
