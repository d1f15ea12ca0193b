package growth

import (
	"encoding/json"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
)

// probe returns a query that only a leader with a majority answers. The reply has the format level.
func probe(to shard.ID) Request {
	return Request{Shard: to, Build: func(h wire.Header) wire.Message {
		return &wire.StatusRequest{Header: h, IDs: []ledger.TransferID{{1}}}
	}}
}

// deliver returns a request that gives a shard a table. The reply has the shard's table.
func deliver(to shard.ID, t txn.Table) Request {
	return Request{Shard: to, Build: func(h wire.Header) wire.Message { return &wire.TableRequest{Header: h, Table: t} }}
}

// planStep returns the request for one of the steps of package serverapi.
func planStep(to shard.ID, step string, p serverapi.Plan) Request {
	body, err := json.Marshal(serverapi.GrowRequest{Step: step, Plan: p})
	if err != nil {
		panic("unreachable: a plan has only numbers and strings: " + err.Error())
	}
	return Request{Shard: to, Advances: step != serverapi.GrowStatus, Build: func(h wire.Header) wire.Message {
		return &wire.AdminRequest{Header: h, Kind: wire.AdminGrow, Body: body}
	}}
}

// planFor returns a plan without a number.
func planFor(s shard.Split, makes shard.Version) serverapi.Plan {
	p := serverapi.Plan{Version: uint32(makes), Parent: int(s.Parent), Child: int(s.Child)}
	for _, server := range s.Servers {
		p.Servers = append(p.Servers, serverapi.PlanServer{ID: int(server.ID), Addr: server.Addr})
	}
	return p
}

func splitOf(p *serverapi.Plan) shard.Split {
	s := shard.Split{Parent: shard.ID(p.Parent), Child: shard.ID(p.Child)}
	for _, server := range p.Servers {
		s.Servers = append(s.Servers, shard.Server{ID: shard.ServerID(server.ID), Addr: server.Addr})
	}
	return s
}
