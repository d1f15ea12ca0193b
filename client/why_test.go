package client

import "testing"

func TestSameAccountNamesThePart(t *testing.T) {
	r := Result{Reason: ReasonSameAccount, Transfer: Transfer{From: 1, To: 2, And: []Part{{From: 3, To: 4}, {From: 5, To: 5}}}}
	if got, want := r.Why(), "account 5 cannot pay itself"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
