package main

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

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

// The shop must neither say that nothing was paid, nor ask for the form again.
func TestFormWhoseIDHasPaidForSomethingElse(t *testing.T) {
	bank, _ := raftbanktest.New(t)
	post := func(path string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		handler(bank).ServeHTTP(w, httptest.NewRequest(http.MethodPost, path+"?id=form-1", nil))
		return w
	}
	require.Equal(t, http.StatusSeeOther, post("/ann/top-up").Code)

	reused := post("/ann/buy")
	require.Equal(t, http.StatusConflict, reused.Code)
	require.Contains(t, reused.Body.String(), "Check your statement")
}
