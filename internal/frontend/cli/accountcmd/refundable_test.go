package accountcmd_test

import (
	"testing"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestRefundableFlag(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.BooksBank(t)}
	b.Want(exit.Usage, "account open @network --refundable false", "--type is required")
	b.Want(exit.Usage, "account set @fees --refundable maybe", "must be true or false")
	b.Want(exit.Usage, "account set ana:wallet --refundable false", "only to company accounts")
	b.Want(exit.OK, "account open @network --type liability --refundable false -o table", "type liability, not refundable")
	b.Want(exit.Refused, "account open @network --type liability --refundable true", `account set "@network"`)
	b.Want(exit.OK, "account set @network --refundable true -o json", `"refundable":true`)
	b.Want(exit.OK, "account set @network --refundable=false -o json", `"refundable":false`)
	b.Want(exit.OK, "account set @network --type revenue -o json", `"refundable":false`)
	b.Want(exit.Usage, "account set @network --type asset --refundable true", "cannot be refundable")
}

func TestLiabilityNeedsRefundable(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.BooksBank(t)}

	// A new liability is opened only with a choice. A repeated opening needs none, and keeps it.
	b.Want(exit.Usage, "account open @payouts --type liability", "--refundable false", "--refundable true")
	b.Want(exit.Usage, "account open @payouts --type liability --payout true", "--refundable false")
	b.Want(exit.OK, "account open @payouts --type liability --refundable false")
	b.Want(exit.OK, "account open @payouts --type liability -o json", `"refundable":false`)

	// The same holds for a change of type.
	b.Want(exit.OK, "account open @clearing --type asset")
	b.Want(exit.Usage, "account set @clearing --type liability", "--refundable false")
	b.Want(exit.OK, "account show @clearing -o json", `"type":"asset"`)
	b.Want(exit.OK, "account set @clearing --type liability --refundable true")
	b.Want(exit.OK, "account set @clearing --type liability -o json", `"refundable":true`)

	// The advice for undoing a change of type has the choice too.
	b.Want(exit.OK, "books zone UTC")
	b.Want(exit.OK, "books close --month 2025-10 -o json")
	b.Want(exit.OK, "account set @payouts --type expense", `account set "@payouts" --type liability --refundable false`)
	b.Want(exit.OK, "account set @payouts --type liability --refundable false")
}
