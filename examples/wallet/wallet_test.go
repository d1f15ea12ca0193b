package main

import (
	"net/http/httptest"
	"testing"

	"raftbank/lab/fixtures/wallettest"
	"raftbank/raftbanktest"
)

// TestWallet visits the shop in Go. lab/suites/clients visits the one in Python.
func TestWallet(t *testing.T) {
	bank, _ := raftbanktest.New(t)
	s := httptest.NewServer(handler(bank))
	defer s.Close()
	wallettest.Visit(t, s.URL+"/ann")
}
