package ledger

import (
	"math/big"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAccountStateNames(t *testing.T) {
	names := map[AccountState]string{0: "open", 1: "no_debits", 2: "no_credits", 3: "frozen", 7: "closed"}
	for i := range 256 {
		s := AccountState(i)
		name := AccountStateName(s)
		back, ok := ParseAccountState(name)
		require.Equal(t, names[s], name, "state %d", i)
		require.Equal(t, name != "", ok, "state %d", i)
		if ok {
			require.Equal(t, s, back, "state %d", i)
		}
	}
	_, ok := ParseAccountState("Open")
	require.False(t, ok, "\"Open\" parses as a state")
}

func TestEnumNames(t *testing.T) {
	seen := map[string]bool{"": true}
	for r, name := range reasonNames {
		require.False(t, seen[name], "reason %d has no name of its own", r)
		require.Equal(t, name, Reason(r).String(), "reason %d has no name of its own", r)
		seen[name] = true
	}
	require.Greater(t, len(reasonNames), int(ReasonBadID))
	for got, want := range map[string]string{
		ReasonInsufficientFunds.String(): "insufficient_funds",
		Reason(200).String():             "reason_200",
		Prepared.String():                "prepared",
		TransferState(9).String():        "state_9",
		RowTombstone.String():            "tombstone",
		RowKind(0).String():              "kind_0",
		RowKind(77).String():             "kind_77",
		FactCommitted.String():           "committed",
		Fact(8).String():                 "fact_8",
		ResultUnknownHere.String():       "unknown_here",
		ResultVoid.String():              "void",
		ResultCode(99).String():          "code_99",
		CmdAllocate.String():             "allocate",
		CommandKind(0).String():          "command_0",
	} {
		require.Equal(t, want, got)
	}
}

func TestParseTransferID(t *testing.T) {
	for text, want := range map[string]string{
		"01ARZ3NDEKTSV4RRFFQ69G5FAV":           "01ARZ3NDEKTSV4RRFFQ69G5FAV",
		"01arz3ndektsv4rrffq69g5fav":           "01ARZ3NDEKTSV4RRFFQ69G5FAV",
		"123e4567-e89b-12d3-a456-426614174000": "0J7S2PFT4V2B9T8NJ2CRA1EG00",
		"123E4567E89B12D3A456426614174000":     "0J7S2PFT4V2B9T8NJ2CRA1EG00",
	} {
		id, err := ParseTransferID(text)
		require.NoError(t, err, text)
		require.Equal(t, want, id.String(), text)
	}
	for text, want := range map[string]string{
		"":                                     `invalid transfer id: "" must be a ULID (26 characters) or a UUID`,
		"01ARZ3NDEKTSV4RRFFQ69G5FAU!":          `invalid transfer id: "01ARZ3NDEKTSV4RRFFQ69G5FAU!" must be a ULID (26 characters) or a UUID`,
		"81ARZ3NDEKTSV4RRFFQ69G5FAV":           `invalid transfer id: "81ARZ3NDEKTSV4RRFFQ69G5FAV" is not a ULID`,
		"01ARZ3NDEKTSV4RRFFQ69G5FAI":           `invalid transfer id: "01ARZ3NDEKTSV4RRFFQ69G5FAI" is not a ULID`,
		"00000000000000000000000000":           `invalid transfer id: "00000000000000000000000000" is zero`,
		"123e4567e-89b-12d3-a456-426614174000": `invalid transfer id: "123e4567e-89b-12d3-a456-426614174000" is not a UUID`,
		"123e4567e89b12d3a4564266141740001234": `invalid transfer id: "123e4567e89b12d3a4564266141740001234" is not a UUID`,
	} {
		_, err := ParseTransferID(text)
		require.EqualError(t, err, want)
		require.ErrorIs(t, err, ErrBadID)
	}

	// Ids compare by their bytes.
	require.Equal(t, -1, testID(1).Compare(testID(2)))
	require.Zero(t, testID(2).Compare(testID(2)))
}

func FuzzParseTransferID(f *testing.F) {
	for _, s := range []string{
		"", "01ARZ3NDEKTSV4RRFFQ69G5FAV", "01arz3ndektsv4rrffq69g5fav", "00000000000000000000000000",
		"8ZZZZZZZZZZZZZZZZZZZZZZZZZ", "123e4567-e89b-12d3-a456-426614174000", "123e4567e89b12d3a456426614174000",
		"--------------------------------1234", "01ARZ3NDEKTSV4RRFFQ69G5FAU!",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		id, err := ParseTransferID(s)
		if err != nil {
			require.ErrorIs(t, err, ErrBadID, "%q", s)
			require.True(t, id.IsZero(), "%q", s)
			return
		}
		back, err := ParseTransferID(id.String())
		require.NoError(t, err)
		require.Equal(t, id, back)
		require.False(t, id.IsZero())
		if len(s) == 26 {
			require.True(t, strings.EqualFold(s, id.String()), "%q reads as %s", s, id)
		}
	})
}

func FuzzParseAmount(f *testing.F) {
	for _, s := range []string{
		"", "0", "-1", "+7", "-", "007", "1e3", "1_000", "340282366920938463463374607431768211456",
		"170141183460469231731687303715884105727", "170141183460469231731687303715884105728",
		strings.Repeat("0", 65), "١٢",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		a, err := ParseAmount(s)
		if err != nil {
			require.Zero(t, a, "%q", s)
			return
		}
		want, ok := new(big.Int).SetString(s, 10)
		require.True(t, ok)
		wantBig(t, want, a.Big())
		require.LessOrEqual(t, a.Cmp(MaxAmount), 0)
		require.Equal(t, want.String(), a.String())
	})
}

func TestAmountArithmetic(t *testing.T) {
	one := Units(1)
	low := Amount{Lo: ^uint64(0)}

	// Add carries into the high word, and reports an overflow.
	got, ok := low.Add(one)
	require.True(t, ok)
	require.Equal(t, Amount{Hi: 1}, got)
	_, ok = MaxAmount.Add(one)
	require.False(t, ok, "the largest amount plus one fits")
	_, ok = (Amount{Lo: 1, Hi: ^uint64(0)}).Add(Amount{Hi: 1})
	require.False(t, ok, "a sum above 2^128 fits")

	// Sub borrows from it, and reports a negative result.
	got, ok = (Amount{Hi: 1}).Sub(one)
	require.True(t, ok)
	require.Equal(t, low, got)
	_, ok = one.Sub(Units(2))
	require.False(t, ok, "1 - 2 fits")
}
