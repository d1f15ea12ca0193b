// Package api forwards to the types that the last files under lab/ still import from here.
package api

import (
	"raftbank/api"
	"raftbank/internal/core/wire"
)

// Types that have moved.
type (
	Decimals     = wire.Decimals
	ServerStatus = api.ServerStatus
	ShardAudit   = api.ShardAudit
	Total        = api.Total
)
