package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/network/resolver"
	"raftbank/internal/network/transport"
)

// scoutWait bounds one handshake of a scout.
const scoutWait = 3 * time.Second

// scout finds out what answers at the addresses of new servers.
type scout struct {
	greet  func(addr string) (wire.HelloReply, error)
	bankID func() txn.BankID // zero if no server answers
}

// newScout returns a scout for a bank. The token is "" for an open bank.
func newScout(ctx context.Context, bank *shard.Topology, token string, names *resolver.Resolver) scout {
	greet := func(addr string) (wire.HelloReply, error) {
		names.Await(ctx, addr)
		ctx, cancel := context.WithTimeout(ctx, scoutWait)
		defer cancel()
		c, hello, err := transport.TCP(names).Dial(ctx, addr, wire.Hello{Token: token})
		if err == nil {
			err = c.Close()
		}
		return hello, err
	}
	return scout{greet: greet, bankID: sync.OnceValue(func() txn.BankID {
		for _, s := range bank.Clusters[0].Servers {
			if hello, err := greet(s.Addr); err == nil {
				return hello.Bank
			}
		}
		return txn.BankID{}
	})}
}

// runs reports whether a server of the bank answers at its address.
func (sc scout) runs(s shard.Server) bool {
	runs, _ := sc.look(s)
	return runs
}

// obstacles describes each address of a split at which something other than its server answers.
func (sc scout) obstacles(split shard.Split) []string {
	texts := make([]string, len(split.Servers))
	var wg sync.WaitGroup
	for i, s := range split.Servers {
		wg.Go(func() {
			if _, other := sc.look(s); other != "" {
				texts[i] = fmt.Sprintf("%s, the address of server %s, is in use by %s", s.Addr, s.ID, other)
			}
		})
	}
	wg.Wait()
	return slices.DeleteFunc(texts, func(text string) bool { return text == "" })
}

// look reports whether the server runs, or else what answers in its place; "" if nothing does.
func (sc scout) look(s shard.Server) (runs bool, other string) {
	hello, err := sc.greet(s.Addr)
	var op *net.OpError
	switch {
	case errors.As(err, &op) && op.Op == "dial":
		return false, ""
	case errors.Is(err, keys.ErrUnknownServer):
		return false, "a server that does not have this bank's key"
	case errors.Is(err, transport.ErrRefused):
		return false, fmt.Sprintf("a server of another bank, or one with another key (%v)", err)
	case err != nil:
		return false, "another program"
	case hello.Bank != sc.bankID() && sc.bankID() != txn.BankID{}:
		return false, "a server of another bank, or one with another key"
	case hello.Server != s.ID:
		return false, fmt.Sprintf("server %s", hello.Server)
	}
	return true, ""
}
