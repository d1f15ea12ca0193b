package client

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/network/transport"
)

// enforce makes the servers check rights that the client does not know, as after a change of its token.
func (n *network) enforce(rights keys.Rights) {
	n.set(func() {
		n.refusalCode = wire.CodeMissingRight
		n.refuse = func(_ shard.ServerID, m wire.Message) string { return transport.Refusal("app", rights, m) }
	})
}

func TestMissingRightFailsOnlyItsTransfer(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.enforce(keys.Read | keys.Transfer)
		for _, note := range []Note{{}, {Reference: "rent"}} {
			var batch []Transfer
			for _, from := range []Account{1, World, 3} {
				batch = append(batch, Transfer{From: from, To: 2, Amount: Units(1), Note: note})
			}
			results, _ := c.TransferBatch(t.Context(), batch)
			for i, want := range []error{nil, ErrUnauthorised, nil} {
				wantError(t, "from "+batch[i].From.String(), results[i].Err(), want)
			}
		}
	})
}

func TestMissingRightIsReportedAtOnce(t *testing.T) {
	inScene(t, func(s scene) {
		s.upgrade()
		s.pay(testPart{from: 1, to: 2, amount: 1})

		// With only the right to read, every request is refused without a wait.
		s.n.enforce(keys.Read)
		ctx, start := s.t.Context(), time.Now()
		audit, _ := s.c.Audit(ctx)
		for what, err := range map[string]error{
			"transfer": s.transfer(2, 1)(),
			"cross":    s.transfer(11, 1)(),
			"refund":   s.refund(1)(),
			"hold":     errorOf(s.hold(s.id, 1)),
			"cancel":   errorOf(s.c.Cancel(ctx, s.id)),
			"refuse":   errorOf(s.c.refuse(ctx, s.id, ReasonNoHold)),
			"change":   s.c.ChangeAccount(ctx, 1, Settings{State: "frozen"}),
			"audit":    audit.Error,
		} {
			wantError(s.t, what, err, ErrUnauthorised)
		}
		require.LessOrEqual(s.t, time.Since(start), time.Second)
	})
}

// One leader votes for a refund, and the other refuses it because a right is missing. The client
// must recognize the refusal's text and return ErrUnauthorised.
func TestLeaderRefusesForARight(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		raiseLevel(t, c)
		payment := pay(t, c, NewID(), testPart{from: 1, to: 11, amount: 5})
		n.set(func() {
			n.refusalCode = wire.CodeMissingRight
			n.refuse = func(to shard.ServerID, m wire.Message) string {
				if p, ok := m.(*wire.PrepareRequest); ok && to == n.bank.Leaders[2] {
					return "transfer " + ledger.Operation(p.Records).ID().String() + ": the right refund cannot pay from @world"
				}
				return ""
			}
		})
		_, err := c.Reverse(t.Context(), Refund{ID: NewID(), Payment: payment})
		wantError(t, "the refund", err, ErrUnauthorised)
	})
}
