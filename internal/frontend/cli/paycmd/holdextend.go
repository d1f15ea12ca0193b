package paycmd

import (
	"context"

	"github.com/spf13/cobra"

	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
)

func newHoldExtendCmd(a *app.App) *cobra.Command {
	var forHow, until, payer string
	cmd := a.NewCommand("extend ID", "Make a hold expire later",
		"Moves the expiry of an active hold to a later time. Exactly one of --for and --until is required; --for "+
			"counts from now, not from the current expiry. A hold cannot be shortened, and one that has ended or "+
			"expired cannot be extended.\n\n"+
			"Exit codes: 0 extended; 2 the hold already expires later; 3 refused; 4 unavailable; 5 the outcome is "+
			"unknown, so run the command again.",
		func(ctx context.Context, args []string) error {
			end, _, err := endOf(a, forHow, until)
			if err != nil {
				return err
			}
			return showHold(ctx, a, args[0], payer, func(b *bank.Bank, ctx context.Context, who bank.Caller, ref bank.HoldRef) (bank.Hold, error) {
				return b.ExtendHold(ctx, who, ref, end)
			})
		})
	cmd.Example = "  raftbank hold extend booking-12 --for 14d"
	expiryFlags(cmd, &forHow, &until)
	payerFlag(cmd, &payer)
	return cmd
}
