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
