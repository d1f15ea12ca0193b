package cli

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
)

func newHoldExtendCmd(a *App) *cobra.Command {
	var forHow, until, payer string
	cmd := a.newCommand("extend ID", "Make a hold expire later",
		"Moves the expiry of an active hold to a later time. Exactly one of --for and --until is required; --for "+
			"counts from now, not from the current expiry. A hold cannot be shortened, and one that has ended or "+
			"expired cannot be extended.\n\n"+
			"Exit codes: 0 extended; 2 the hold already expires later; 3 refused; 4 unavailable; 5 the outcome is "+
			"unknown, so run the command again.",
		func(ctx context.Context, args []string) error {
			end, _, err := a.endOf(forHow, until)
			if err != nil {
				return err
			}
			return a.showHold(ctx, args[0], payer, func(c backend, q client.HoldQuery) (client.HoldInfo, error) {
				h, err := c.ExtendHold(ctx, client.Extension{Hold: q.ID, From: q.From, End: end})
				if h.ID != "" && errors.Is(err, client.ErrNoHold) { // it exists, but has ended
					return h, exit.Errorf(client.CodeRefused, "%v", err)
				}
				return h, err
			})
		})
	cmd.Example = "  raftbank hold extend booking-12 --for 14d"
	expiryFlags(cmd, &forHow, &until)
	payerFlag(cmd, &payer)
	return cmd
}
