package cli

import (
	"testing"

	"raftbank/internal/frontend/cli/exit"
)

func TestRefundableFlag(t *testing.T) {
	b := reversalBank{t, withRights{booksBank(t)}}
	b.want(exit.Usage, "account open @network --refundable false", "--type is required")
	b.want(exit.Usage, "account set @fees --refundable maybe", "must be true or false")
	b.want(exit.Usage, "account set ana:wallet --refundable false", "only to company accounts")
	b.want(exit.OK, "account open @network --type liability --refundable false -o table", "type liability, not refundable")
	b.want(exit.OK, "transfer ana:wallet @network 5 --id purchase")

	refund := "refund purchase 1 --token-file " + b.file("read,refund") + " --id "
	b.want(6, refund+"a", "paid @network, which is not refundable")
	b.want(exit.OK, "account set @network --refundable true")
	b.want(exit.OK, refund+"a")
	b.want(exit.OK, "account set @network --refundable=false")
	b.want(exit.OK, refund+"a")
	b.want(6, refund+"b")
}
