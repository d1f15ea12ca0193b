package raftbanktest_test

import (
	"testing"

	"raftbank/client"
	"raftbank/raftbanktest"
)

// t stands for the parameter of a test function.
var t *testing.T

// This is the body of a test that tops up a customer's wallet.
func ExampleNew() {
	bank, _ := raftbanktest.New(t)
	ctx := t.Context()

	wallet, err := bank.OpenAccount(ctx, client.Opening{Name: "ana:wallet", Currency: "EUR"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := bank.Transfer(ctx, client.Transfer{From: client.World, To: wallet, Amount: client.Units(5000)}); err != nil {
		t.Fatal(err)
	}
	if b, err := bank.Balance(ctx, wallet); err != nil || b.Balance != "5000" {
		t.Errorf("balance %s, %v; want 5000", b.Balance, err)
	}
}
