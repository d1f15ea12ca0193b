package cli

import (
	"testing"

	"raftbank/internal/frontend/cli/exit"
)

func TestPayoutFlag(t *testing.T) {
	b := reversalBank{t, booksBank(t)}

	// The flag needs a company account and a valid value.
	b.want(exit.Usage, "account set @fees --payout maybe", "must be true or false")
	b.want(exit.Usage, "account set ana:wallet --payout true", "--payout applies only to company accounts")

	// An opening sets the mark, and never removes it.
	b.want(exit.OK, "account open @sales:cafe --type liability --payout true -o table", "type liability, payout account")
	b.want(exit.OK, "account open @sales:cafe --type liability -o json", `"payout":true`)
	b.want(exit.Refused, "account open @sales:cafe --type liability --payout false", `account set "@sales:cafe" --payout false`)
	b.want(exit.OK, "account show @sales:cafe -o csv", "refundable,payout")
	b.want(exit.OK, "books -o table", "payout")

	// Only account set removes it.
	b.want(exit.OK, "account set @sales:cafe --payout false -o json", `"payout":false`)
}
