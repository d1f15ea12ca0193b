package main

import (
	"net/http"
	"testing"

	"raftbank/client"
	"raftbank/raftbanktest"
)

// TestTemporaryBank relies on what raftbanktest.New promised: an empty bank of two clusters, whose
// HTTP API needs no token.
func TestTemporaryBank(t *testing.T) {
	bank, url := raftbanktest.New(t)
	if n := len(must(bank.Audit(ctx)).Shards); n != 2 {
		t.Errorf("the bank has %d clusters, want 2", n)
	}
	if trial := must(bank.Books().TrialBalance(ctx, client.ReportQuery{})); len(trial.Currencies) > 0 {
		t.Errorf("the bank is not empty: %+v", trial)
	}
	ana := must(bank.OpenAccount(ctx, client.Opening{Name: "ana:eur", Currency: "EUR"}))
	must(bank.Transfer(ctx, client.Transfer{ID: id("deposit"), From: client.World, To: ana, Amount: client.Units(5)}))
	response := must(http.Get(url + "/v1/transfers/deposit"))
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Errorf("reading the deposit over HTTP: %s", response.Status)
	}
}
