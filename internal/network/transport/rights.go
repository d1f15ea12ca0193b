package transport

import (
	"fmt"
	"slices"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
)

// noToken is what a client without a token is told.
const noToken = "this bank requires a token: pass --token-file FILE or set RAFTBANK_TOKEN. " +
	"Create one on a machine that has bank.key: raftbank token create NAME --rights RIGHTS"

// rights has the right that each request needs. What is not in it is refused.
var rights = map[wire.Type]keys.Rights{
	wire.TypeBalance:  keys.Read,
	wire.TypeQuery:    keys.Read,
	wire.TypeStatus:   keys.Read,
	wire.TypeTransfer: keys.Transfer,
	wire.TypePrepare:  keys.Transfer,
	wire.TypeFinish:   keys.Transfer,
	wire.TypeInquire:  keys.Transfer, // may abort a transfer that no shard knows
	wire.TypeCancel:   keys.Transfer,
	wire.TypeAudit:    keys.Operate,
}

// changeRights is the part of the table about ChangeRequest, by the kinds of its changes.
var changeRights = map[ledger.ChangeKind]keys.Rights{
	ledger.ChangeRevoke: keys.Operate,
	ledger.ChangeOpen:   keys.Accounts,
	ledger.ChangeSet:    keys.Accounts,
	ledger.ChangeLevel:  keys.Operate,
	ledger.ChangeBackup: keys.Operate,
	ledger.ChangeErase:  keys.Accounts,

	ledger.ChangeConfirmDecimals: keys.Operate,
	ledger.ChangeAddDecimals:     keys.Accounts,
	ledger.ChangeRefuse:          keys.Transfer,
}

// fromBank reports whether an account of the bank itself pays something: that makes money.
func fromBank(records []ledger.Record) bool {
	return slices.ContainsFunc(records, func(r ledger.Record) bool { return r.Accounts()[0].OfBank() })
}

// rightFor returns the right that a request needs, and what the request is called; ok is false if no right allows it.
func rightFor(m wire.Message) (need keys.Rights, what string, ok bool) {
	switch m := m.(type) {
	case *wire.AdminRequest:
		need, ok = adminRights[m.Kind]
		return need, m.Kind, ok
	case *wire.ChangeRequest:
		for _, c := range m.Changes {
			one, known := changeRights[c.Kind()]
			if !known {
				return 0, "change", false
			}
			need |= one
		}
		return need, "change", need != 0
	}
	need, ok = rights[wire.TypeOf(m)]
	what = wire.TypeOf(m).String()
	switch m := m.(type) {
	case *wire.QueryRequest:
		switch m.Kind {
		case wire.QueryClosing: // it may read all that has happened since the audit
			return keys.Operate, "closing", true
		case wire.QueryRows: // the whole history, for backups
			return keys.Operate, "rows", true
		}
	case *wire.TransferRequest:
		if fromBank(m.Records) {
			return keys.Accounts, what + " from a bank-owned account", true
		}
	case *wire.PrepareRequest:
		if fromBank(m.Records) {
			return keys.Accounts, what + " from a bank-owned account", true
		}
	}
	return need, what, ok
}

// adminRights is the part of the table about AdminRequest, by its kind.
var adminRights = map[string]keys.Rights{
	wire.AdminStatus:    keys.Read,
	wire.AdminDatastore: keys.Read,
	wire.AdminExplain:   keys.Read,
	wire.AdminInDoubt:   keys.Read,
	wire.AdminCheck:     keys.Read,
	wire.AdminReplace:   keys.Operate,
	wire.AdminFault:     keys.Operate,
}

// Refusal says why the holder of a token may not send a request; "" if it may. Clients ask it too, so that they need not try.
func Refusal(name string, held keys.Rights, m wire.Message) string {
	need, what, ok := rightFor(m)
	switch {
	case !ok:
		return fmt.Sprintf("no right allows a %q request", what)
	case !held.Allow(need):
		names := need.Names()
		right := names[len(names)-1]
		return fmt.Sprintf("token %s has the rights %s, but %q requires %s. Create a new token on a machine that has bank.key: raftbank token create NAME --rights %s",
			name, held, what, right, (held | need))
	}
	return ""
}

// admit checks the token that a client shows. In an open bank nobody has one.
func (s *Server) admit(h *wire.Hello) (*keys.Token, error) {
	switch {
	case s.o.Authority == nil:
		return nil, nil
	case h.Token == "":
		return nil, fmt.Errorf("%s", noToken)
	}
	t, err := s.o.Authority.Check(h.Token, time.Now())
	if err == nil && s.isRevoked(t) {
		return nil, t.Revoked()
	}
	if err == nil && t.Owner != "" {
		return nil, fmt.Errorf("token %s is restricted to the accounts of %s: it works only with the HTTP API, not on a server's port", t.Name, t.Owner)
	}
	return t, err
}

// Revoke says which tokens are good no more, by their ids. It replaces what was said before.
func (s *Server) Revoke(ids []string) { s.revoked.Store(&ids) }

// revokedIDs returns what Revoke said last.
func (s *Server) revokedIDs() []string {
	if ids := s.revoked.Load(); ids != nil {
		return *ids
	}
	return nil
}

func (s *Server) isRevoked(t *keys.Token) bool { return slices.Contains(s.revokedIDs(), t.ID) }
