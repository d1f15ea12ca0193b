package client

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSameAccountNamesThePart(t *testing.T) {
	r := Result{Reason: ReasonSameAccount, Transfer: Transfer{From: 1, To: 2, And: []Part{{From: 3, To: 4}, {From: 5, To: 5}}}}
	require.Equal(t, "account 5 cannot pay itself", r.Why())
}
