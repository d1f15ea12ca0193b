package accountcmd_test

import (
	"testing"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestPayoutFlag(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.BooksBank(t)}

	// The flag needs a company account and a valid value.
	b.Want(exit.Usage, "account set @fees --payout maybe", "must be true or false")
	b.Want(exit.Usage, "account set ana:wallet --payout true", "--payout applies only to company accounts")

	// An opening sets the mark, and never removes it.
	b.Want(exit.OK, "account open @sales:cafe --type liability --refundable true --payout true -o table", "type liability, payout account")
	b.Want(exit.OK, "account open @sales:cafe --type liability -o json", `"payout":true`)
	b.Want(exit.Refused, "account open @sales:cafe --type liability --payout false", `account set "@sales:cafe" --payout false`)
	b.Want(exit.OK, "account show @sales:cafe -o csv", "refundable,payout")
	b.Want(exit.OK, "books -o table", "payout")

	// Only account set removes it.
	b.Want(exit.OK, "account set @sales:cafe --payout false -o json", `"payout":false`)
}
