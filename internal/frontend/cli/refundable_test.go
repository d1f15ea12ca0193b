package cli

import (
	"testing"

	"raftbank/internal/frontend/cli/exit"
)

func TestRefundableFlag(t *testing.T) {
	b := reversalBank{t, booksBank(t)}
	b.want(exit.Usage, "account open @network --refundable false", "--type is required")
	b.want(exit.Usage, "account set @fees --refundable maybe", "must be true or false")
	b.want(exit.Usage, "account set ana:wallet --refundable false", "only to company accounts")
	b.want(exit.OK, "account open @network --type liability --refundable false -o table", "type liability, not refundable")
	b.want(exit.Refused, "account open @network --type liability --refundable true", `account set "@network"`)
	b.want(exit.OK, "account set @network --refundable true -o json", `"refundable":true`)
	b.want(exit.OK, "account set @network --refundable=false -o json", `"refundable":false`)
	b.want(exit.OK, "account set @network --type revenue -o json", `"refundable":false`)
	b.want(exit.Usage, "account set @network --type asset --refundable true", "cannot be refundable")
}
