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

// rights has the right that each request needs. A key is a wire.Type or, for the three types that
// have kinds, a wire.QueryKind, a ledger.ChangeKind or the Kind of a wire.AdminRequest.
var rights = map[any]keys.Rights{
	wire.TypeBalance:  keys.Read,
	wire.TypeStatus:   keys.Read,
	wire.TypeTransfer: keys.Transfer, // keys.Accounts if a bank-owned account pays
	wire.TypePrepare:  keys.Transfer, // likewise
	wire.TypeFinish:   keys.Transfer,
	wire.TypeInquire:  keys.Transfer, // may abort a transfer that no shard knows
	wire.TypeCancel:   keys.Transfer,
	wire.TypeAudit:    keys.Operate,
	wire.TypeTable:    keys.Read, // a table is signed, and a reader must be able to bring a shard up to date

	wire.QueryStatement: keys.Read,
	wire.QueryTransfer:  keys.Read,
	wire.QueryEvents:    keys.Read,
	wire.QueryAccounts:  keys.Read,
	wire.QueryHolds:     keys.Read,
	wire.QueryRefunds:   keys.Read,
	wire.QueryHoldsFor:  keys.Read,
	wire.QueryDecimals:  keys.Read,
	wire.QueryClosing:   keys.Operate, // may read all that has happened since the audit
	wire.QueryRows:      keys.Operate, // the whole history, for backups

	wire.QueryAccountChanges: keys.Read,
	wire.QueryRelated:        keys.Read,

	ledger.ChangeOpenWithMetadata: keys.Accounts,
	ledger.ChangeSetWithMetadata:  keys.Accounts,
	ledger.ChangeEraseMetadata:    keys.Accounts,

	wire.QueryFinality:     keys.Read,
	wire.QueryPastAccounts: keys.Read,
	wire.QueryPeriod:       keys.Read,
	wire.QueryPastTotals:   keys.Operate, // like an audit

	wire.QuerySearch:        keys.Read,
	wire.QueryPaymentTotals: keys.Read,
	wire.QueryAccountSearch: keys.Read,

	ledger.ChangeRefuse:          keys.Transfer,
	ledger.ChangeOpen:            keys.Accounts,
	ledger.ChangeSet:             keys.Accounts,
	ledger.ChangeErase:           keys.Accounts,
	ledger.ChangeAddDecimals:     keys.Accounts,
	ledger.ChangeConfirmDecimals: keys.Operate,
	ledger.ChangeRevoke:          keys.Operate,
	ledger.ChangeLevel:           keys.Operate,
	ledger.ChangeName:            keys.Operate,
	ledger.ChangeBackup:          keys.Operate,
	ledger.ChangeBackupCut:       keys.Operate,

	wire.AdminStatus:    keys.Read,
	wire.AdminDatastore: keys.Read,
	wire.AdminExplain:   keys.Read,
	wire.AdminInDoubt:   keys.Read,
	wire.AdminCheck:     keys.Read,
	wire.AdminAddresses: keys.Read,
	wire.AdminReplace:   keys.Operate,
	wire.AdminGrow:      keys.Operate,
	wire.AdminFault:     keys.Operate,
}

// fromBank reports whether an account of the bank itself pays something: that makes money.
func fromBank(records []ledger.Record) bool {
	return slices.ContainsFunc(records, func(r ledger.Record) bool { return r.Accounts()[0].OfBank() })
}

// rightFor returns the right that a request needs, and the request's name for messages. If no right
// allows the request, ok is false.
func rightFor(m wire.Message) (need keys.Rights, what string, ok bool) {
	what = wire.TypeOf(m).String()
	var records []ledger.Record
	switch m := m.(type) {
	case *wire.AdminRequest:
		need, ok = rights[m.Kind]
		return need, m.Kind, ok
	case *wire.QueryRequest:
		// An unknown kind passes, so that the replica can tell a newer client that it is not supported.
		return rights[m.Kind] | keys.Read, queryName(m.Kind), true
	case *wire.ChangeRequest:
		for _, c := range m.Changes {
			one, known := rights[c.Kind()]
			if !known {
				return 0, what, false
			}
			need |= one
		}
		return need, what, need != 0
	case *wire.TransferRequest:
		records = m.Records
	case *wire.PrepareRequest:
		records = m.Records
	}
	if fromBank(records) {
		return keys.Accounts, what + " from a bank-owned account", true
	}
	need, ok = rights[wire.TypeOf(m)]
	return need, what, ok
}

// queryName names the queries that need more than the right to read.
func queryName(kind wire.QueryKind) string {
	switch kind {
	case wire.QueryClosing:
		return "closing"
	case wire.QueryPastTotals:
		return "audit"
	case wire.QueryRows:
		return "rows"
	}
	return "query"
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
