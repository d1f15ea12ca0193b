package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"raftbank/internal/frontend/loadtest"
)

// TestFairPostgres checks statements and searches against the generated payments. It asks a standby,
// so it also shows that the standbys maintain the indexes.
func TestFairPostgres(t *testing.T) {
	ctx, o := t.Context(), sampleOptions()
	p, _ := startForTest(t, o, pgFair)
	ps := make([]loadtest.Payment, 300)
	loadtest.NewGenerator(topology(o, 1), shopLoad(o, 1, 1), 0, 0).FillPayments(ps)
	s, err := p.Connect(ctx, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for _, batch := range [][]loadtest.Payment{ps[:299], ps[299:]} {
		if tally, err := s.(loadtest.Payer).Pay(ctx, batch); err != nil || len(tally.Others) != 0 {
			t.Fatalf("got %+v, %v", tally, err)
		}
	}
	if err := p.awaitStandbys(ctx); err != nil {
		t.Fatal(err)
	}
	c, err := p.connect(ctx, 2)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(ctx)
	texts := func(query string, args ...any) []string {
		rows, _ := c.Query(ctx, query, args...) // CollectRows returns the error
		out, err := pgx.CollectRows(rows, pgx.RowTo[string])
		if err != nil {
			t.Fatalf("%s: %v", query, err)
		}
		return out
	}
	texts("SET enable_seqscan = off") // the table is small

	last := ps[299]
	number := strings.Fields(last.Reference)[1]
	for _, test := range []struct {
		from, index string
		arg         any
		matches     func(loadtest.Payment) bool
	}{
		{"statement($1)", "payments_customer", p.numbers[last.Customer], func(x loadtest.Payment) bool { return x.Customer == last.Customer }},
		{"statement($1)", "payments_shop", p.numbers[last.Shop], func(x loadtest.Payment) bool { return x.Shop == last.Shop }},
		{"search($1)", "payments_words", "BOOKING", func(x loadtest.Payment) bool { return strings.HasPrefix(x.Reference, "Booking ") }},
		{"search($1)", "payments_words", number, func(x loadtest.Payment) bool { return strings.Fields(x.Reference)[1] == number }},
		{"search($1)", "payments_words", last.ID, func(x loadtest.Payment) bool { return x.ID == last.ID }},
		{"search($1)", "payments_words", "booking invoice", func(loadtest.Payment) bool { return false }},
	} {
		var want []string
		for _, x := range ps {
			if test.matches(x) {
				want = append(want, x.ID)
			}
		}
		query := "SELECT id FROM " + test.from
		got := texts(query, test.arg)
		if test.index != "payments_words" && (len(got) == 0 || got[0] != last.ID) {
			t.Errorf("the statement of %v does not begin with the newest payment: %v", test.arg, got)
		}
		if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
			t.Errorf("%s with %v: got %v, want %v", query, test.arg, got, want)
		}
		if plan := strings.Join(texts("EXPLAIN "+query, test.arg), "\n"); !strings.Contains(plan, test.index) {
			t.Errorf("%s with %v does not use %s:\n%s", query, test.arg, test.index, plan)
		}
	}
	if ok, err := p.check(ctx); !ok || err != nil {
		t.Errorf("money is conserved: %t, %v", ok, err)
	}
}
