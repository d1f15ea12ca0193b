package lists

import (
	"testing"

	"raftbank/client"
	"raftbank/internal/bank"
)

func TestSummaryOfARefundMirrorsItsPayment(t *testing.T) {
	refund := bank.Payment{RefundOf: "a", Parts: []bank.Part{
		{From: "shop", To: "ann", Amount: bank.Amount{Units: client.Units(810)}}, {From: "@fees", To: "ann", Amount: bank.Amount{Units: client.Units(90)}}}}
	if from, to, amount, _ := summarize(&refund); from != "shop + @fees" || to != "ann" || amount != "900" {
		t.Errorf("%s paid %s to %s", from, amount, to)
	}
}
