package lists

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/bank"
)

func TestSummaryOfARefundMirrorsItsPayment(t *testing.T) {
	refund := bank.Payment{RefundOf: "a", Parts: []bank.Part{
		{From: "shop", To: "ann", Amount: bank.Amount{Units: client.Units(810)}}, {From: "@fees", To: "ann", Amount: bank.Amount{Units: client.Units(90)}}}}
	from, to, amount, _ := summarize(&refund)
	require.Equal(t, "shop + @fees", from)
	require.Equal(t, "ann", to)
	require.Equal(t, "900", amount)
}

func TestOwnerSeesOnlyItsOwnSentIDs(t *testing.T) {
	id, err := bank.Caller{Owner: "ann"}.HoldID("stay-12")
	if err != nil {
		t.Fatal(err)
	}
	hold := bank.Hold{Key: id.Key.String(), Info: client.HoldInfo{Text: `{"id":"stay-12"}`}}
	for owner, want := range map[string]string{"": "stay-12", "ann": "stay-12", "hotel": ""} {
		f := Format{Caller: bank.Caller{Owner: owner}, Zone: time.UTC, Places: func(client.Currency) int { return 2 }}
		if got := f.Hold(&hold)["sent_id"]; got != want {
			t.Errorf("the owner %q sees the id %q, want %q", owner, got, want)
		}
	}
}
