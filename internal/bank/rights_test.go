package bank

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/serverapi/opsapi"
)

// needs says what each request requires of its caller.
var needs = []struct {
	right    string
	bankWide bool // not for a caller with an owner
	requests string
}{
	{rightRead, false, `Account Payment Hold HoldDetails Holds IncomingHolds Statement Search SearchHolds SearchCurrency Totals EventPage AwaitEvents Shop.List Shop.Sums Sums.OfPayments Sums.Summarize
		Accounts.Get Accounts.GetOrSettled Accounts.Settings Accounts.Balance Accounts.At Accounts.DatedBalance Accounts.Changes Accounts.List Accounts.ByName Accounts.Statement`},
	{rightRead, true, `Trace Accounts.NameParts Books.Chart Books.TrialBalance Books.BalanceSheet Books.IncomeStatement Books.GroupAccounts Books.Journal
		Transfers.LookUp Transfers.HasPaid Transfers.Probe Transfers.AbsentSomewhere
		Files.FindEach Files.Solvent Files.Capped Files.Started Files.Length Files.UndoneAt Files.HasRetryIDs Files.Follow Files.PaidRetries Files.Taken Files.StartTimes Files.Earlier Files.CheckDate Files.EarlierTerms Files.ReadLeft Files.FirstReversed Files.AwaitPosted Transfers.Note Files.Markers.Find Files.BatchesOfName.Find Files.BatchesOfPayments.Find Import.Sent Import.Check Import.CheckZeros Import.CheckStates Import.Unopened`},
	{rightRefund, false, "Refund"},
	{rightRefund, true, "Files.Reverse Files.MarkUndone Files.MayReverse"},
	{rightTransfer, false, "Pay PayAll PayInOrder Cancel PlaceHold Capture ReleaseHold ExtendHold AdjustHold CancelHold"},
	{rightTransfer, true, "Transfers.Send Transfers.RefuseMissing Transfers.Resolve Transfers.Cancel Files.Start Files.MarkLength Files.MaySend Files.Markers.MarkNamed Files.Markers.MarkPaid Files.BatchesOfName.Add Files.BatchesOfPayments.Add Files.UseUpEarlier Files.MarkTaken"},
	{rightAccounts, true, `EraseText EraseHoldText Import.Add Import.Permitted
		Accounts.Open Accounts.Update Accounts.Patch Accounts.EraseMetadata Accounts.Erase
		Books.OpenAccountWith Books.ChangeAccount Books.SetGroup Books.RemoveGroup Books.SetTimeZone Books.Close`},
	{rightRead, true, "TraceID Files.Line Files.PaymentKey Files.Closed Files.Sampled Files.FindCopy Files.FindOtherIDs Files.FailedUndos"},
	{rightRefund, true, "Files.RecordFailedUndo Files.CloseFailedUndo"},
	{rightTransfer, true, "Transfers.ResolveID Transfers.CancelID"},
	{rightOperate, true, "Books.Reopen"},
}

// noClient panics when it is used.
type noClient struct{ Client }

// Explain must not panic, because Trace calls it on another goroutine.
func (noClient) Explain(context.Context, client.ID) (opsapi.Explain, error) {
	return opsapi.Explain{}, nil
}

// refusals calls every exported method of a Bank without a client, and those of the types that it
// binds to a caller. It reports for each whether it forbade the request before using the client.
func refusals(ctx context.Context, who Caller) map[string]bool {
	refused := map[string]bool{}
	var visit func(prefix string, v reflect.Value)
	visit = func(prefix string, v reflect.Value) {
		for i := range v.NumMethod() {
			name := prefix + v.Type().Method(i).Name
			last := callWithZeros(ctx, who, v.Method(i))
			err, isError := last.(error)
			if next := reflect.ValueOf(last); !isError && last != nil && next.NumMethod() > 0 && (prefix == "" || name == "Files.Markers" || strings.HasPrefix(name, "Files.BatchesOf")) {
				visit(name+".", next)
			} else {
				_, refused[name] = errors.AsType[*ForbiddenError](err)
			}
		}
	}
	visit("", reflect.ValueOf(New(noClient{}, nil)))
	return refused
}

// callWithZeros returns the last result of a method, or nil if it panics for lack of a client.
func callWithZeros(ctx context.Context, who Caller, method reflect.Value) (last any) {
	defer func() { _ = recover() }()
	var args []reflect.Value
	for in := range method.Type().Ins() {
		switch in {
		case reflect.TypeFor[context.Context]():
			args = append(args, reflect.ValueOf(ctx))
		case reflect.TypeFor[Caller]():
			args = append(args, reflect.ValueOf(who))
		default:
			args = append(args, reflect.Zero(in))
		}
	}
	if method.Type().IsVariadic() {
		args = args[:len(args)-1]
	}
	results := method.Call(args)
	return results[len(results)-1].Interface()
}

func TestZeroCallerMayDoNothing(t *testing.T) {
	for name, refused := range refusals(t.Context(), Caller{}) {
		require.True(t, refused, "%s does not refuse the zero Caller", name)
	}
}

func TestEachRequestNeedsItsRight(t *testing.T) {
	for token, allows := range map[string]string{
		"":                               "",
		"read":                           "read",
		"read refund":                    "read refund",
		"read transfer":                  "read refund transfer",
		"read transfer accounts":         "read refund transfer accounts",
		"read support":                   "read",
		"read operate":                   "read operate",
		"read transfer accounts operate": "read refund transfer accounts operate",
	} {
		for _, owner := range []string{"", "ann"} {
			// Try every request. An owner is refused those that concern the whole bank.
			refused := refusals(t.Context(), Caller{Rights: strings.Fields(token), Owner: owner})
			for _, n := range needs {
				for name := range strings.FieldsSeq(n.requests) {
					supports := token == "read support" && slices.Contains([]string{"ReleaseHold", "Accounts.Update", "Accounts.Patch"}, name)
					want := !supports && !slices.Contains(strings.Fields(allows), n.right) || n.bankWide && owner != ""
					got, exists := refused[name]
					require.True(t, exists, "%s, rights %q, owner %q", name, token, owner)
					require.Equal(t, want, got, "%s, rights %q, owner %q", name, token, owner)
					delete(refused, name)
				}
			}
			require.Empty(t, refused, "add these requests to needs")
		}
	}
}

func TestOwnerCannotReadOtherAccountsByNumber(t *testing.T) {
	m := newMarket(t, client.Options{})
	ann, err := m.Account(t.Context(), operator, "ann:eur")
	require.NoError(t, err)
	got, err := m.Accounts(owner("ann")).Get(t.Context(), ann)
	require.NoError(t, err)
	require.Equal(t, "20000", got.Balance)
	got, err = m.Accounts(owner("bob")).Get(t.Context(), ann)
	require.True(t, isNoAccount(err), "another owner gets %+v, %v", got, err)
}

func TestSendNeedsTheRightsOfPay(t *testing.T) {
	for _, transfer := range []client.Transfer{
		{From: client.World, To: 2},
		{From: 1, To: 2, And: []client.Part{{From: client.World, To: 2}}},
		{From: 1, To: 2, Overdraw: true},
		{From: 1, To: 2, EffectiveDate: "2020-01-01"},
	} {
		_, err := New(noClient{}, nil).Transfers(clerk).Send(t.Context(), transfer)
		require.ErrorAs(t, err, new(*ForbiddenError), "%+v", transfer)
	}
}
