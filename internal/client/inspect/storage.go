package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/opsapi"
)

const (
	storagePollInterval = 200 * time.Millisecond
	// storageStallTimeout is how long the check waits for a server that has stopped serving, as one
	// does during some repairs, and for a repair or a scrub that makes no progress.
	storageStallTimeout = 20 * time.Second
)

// CheckStorage makes every server read and verify its history and indexes now, and waits for that
// and for the repairs. Payments continue meanwhile. progress, which may be nil, is called several
// times a second. The token needs the right operate.
//
// OK is true only if every server was checked and no damage remains; otherwise Error says why. If
// ctx ends, the servers finish the pass at their usual pace.
//
// Errors: ErrClosed; that of ctx; *Error if the token or the configuration is refused.
func (in Inspector) CheckStorage(ctx context.Context, progress func(opsapi.StorageCheck)) (opsapi.StorageCheck, error) {
	status, err := in.Status(ctx)
	if err != nil {
		return opsapi.StorageCheck{}, err
	}
	if status.Error != nil && status.Error.Code != api.CodeUnavailable {
		return opsapi.StorageCheck{}, status.Error
	}
	var checks []*serverCheck
	for _, c := range status.Shards {
		for i := range c.Servers {
			checks = append(checks, newServerCheck(c.Cluster, &c.Servers[i], time.Now()))
		}
	}
	for {
		_, errs := conn.Gather(ctx, checks, func(ctx context.Context, c *serverCheck) (struct{}, error) {
			return struct{}{}, in.pollScrub(ctx, c)
		})
		if err := cmp.Or(ctx.Err(), cmp.Or(errs...)); err != nil {
			return opsapi.StorageCheck{}, err
		}
		var v opsapi.StorageCheck
		for _, c := range checks {
			v.Servers = append(v.Servers, c.ServerStorageCheck)
		}
		if !slices.ContainsFunc(checks, (*serverCheck).running) {
			v.Error = storageError(v.Servers)
			v.OK = v.Error == nil
			return v, nil
		}
		if progress != nil {
			progress(v)
		}
		select {
		case <-ctx.Done():
		case <-time.After(storagePollInterval):
		}
	}
}

// pollScrub asks a server how far it is. It returns only errors that end the whole check.
func (in Inspector) pollScrub(ctx context.Context, c *serverCheck) error {
	if !c.running() {
		return nil
	}
	reply, err := conn.AskServer[serverapi.ScrubReply](ctx, in.View, shard.ServerID(c.Server), wire.AdminScrub, serverapi.ScrubRequest{Pass: c.last.Pass})
	var e *api.Error
	switch {
	case errors.Is(err, conn.ErrClosed), errors.As(err, &e) && e.Code == api.CodeUnauthorised:
		return err
	case err != nil:
		c.failed(err, time.Now())
	default:
		c.answered(reply, time.Now())
	}
	return nil
}

// serverCheck follows one server's pass to its verdict.
type serverCheck struct {
	opsapi.ServerStorageCheck
	last       serverapi.ScrubReply
	progressAt time.Time
}

func newServerCheck(cluster string, s *opsapi.ServerStatus, now time.Time) *serverCheck {
	c := &serverCheck{progressAt: now}
	c.ServerStorageCheck = opsapi.ServerStorageCheck{Server: s.Server, Cluster: cluster, Result: opsapi.StorageChecking}
	switch {
	case s.Storage != nil:
		c.last.Storage = *s.Storage
	case s.Cause != api.CauseNotServing:
		c.Result, c.Note = opsapi.StorageUnchecked, s.Note
	}
	return c
}

func (c *serverCheck) running() bool { return c.Result == opsapi.StorageChecking }

func (c *serverCheck) damaged() bool { return c.DamagedBlocks > 0 || c.last.Storage.HasDamagedFiles() }

func (c *serverCheck) failed(err error, now time.Time) {
	c.Note = strings.Join(append(c.last.Storage.Problems(c.Server), err.Error()), "; ")
	c.giveUpIfStuck(now)
}

func (c *serverCheck) answered(reply serverapi.ScrubReply, now time.Time) {
	was, s := c.last.Storage, reply.Storage
	c.last = reply
	repaired := increase(was.RepairedBlocks, s.RepairedBlocks)
	c.RepairedBlocks += repaired
	c.RepairedFiles += increase(was.RepairedFiles, s.RepairedFiles)
	c.SearchRebuilt = c.SearchRebuilt || increase(was.SearchRebuilds, s.SearchRebuilds) > 0
	c.DamagedBlocks = s.RepairingBlocks + s.LostBlocks
	c.Note = strings.Join(s.Problems(c.Server), "; ")
	c.Percent = s.ScrubPercent
	if reply.Done {
		c.Percent = 100
	}
	if repaired > 0 || !reply.Done && s.ScrubFailure == "" {
		c.progressAt = now
	}
	switch {
	case !reply.Done || s.RepairingBlocks > 0 || s.LogDamage != "":
		c.giveUpIfStuck(now)
	case c.damaged():
		c.Result = opsapi.StorageDamaged
	case c.RepairedBlocks > 0 || c.RepairedFiles > 0 || c.SearchRebuilt:
		c.Result = opsapi.StorageRepaired
	default:
		c.Result = opsapi.StorageIntact
	}
}

func (c *serverCheck) giveUpIfStuck(now time.Time) {
	switch {
	case now.Sub(c.progressAt) < storageStallTimeout:
	case c.damaged():
		c.Result = opsapi.StorageDamaged
	default:
		c.Result = opsapi.StorageUnchecked
	}
}

// increase returns by how much a counter has grown. A restart sets it back to 0.
func increase(was, now uint64) uint64 {
	if now < was {
		return now
	}
	return now - was
}

// storageError returns why a finished check has not passed, or nil.
func storageError(servers []opsapi.ServerStorageCheck) *api.Error {
	count := map[opsapi.StorageResult]int{}
	for _, s := range servers {
		count[s.Result]++
	}
	if n := count[opsapi.StorageDamaged]; n > 0 {
		return &api.Error{Code: api.CodeViolation, Message: fmt.Sprintf("damage remains on %d of %d servers", n, len(servers))}
	}
	if n := count[opsapi.StorageUnchecked]; n > 0 {
		return &api.Error{Code: api.CodeUnavailable, Retryable: true, Message: fmt.Sprintf("%d of %d servers could not be checked", n, len(servers))}
	}
	return nil
}
