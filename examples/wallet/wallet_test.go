package main

import (
	"net/http/httptest"
	"testing"

	"raftbank/lab/fixtures/wallettest"
	"raftbank/raftbanktest"
)

// TestWallet tests the Go version of the shop. lab/suites/clients tests the Python version.
func TestWallet(t *testing.T) {
	bank, _ := raftbanktest.New(t)
	s := httptest.NewServer(handler(bank))
	defer s.Close()
	wallettest.Visit(t, s.URL+"/ann")
}
