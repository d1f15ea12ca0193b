package accountcmd_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/clitest"
)

func TestSearchByEffectiveDate(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	ports, err := freeport.Take(2)
	if err != nil {
		t.Fatal(err)
	}
	topology := loadtest.Topology(2, 20, ports)
	defer clitest.RunServers(t, topology, t.TempDir())()
	c, ctx := clitest.AwaitBank(t, topology), t.Context()
	// In one of these zones it is another day than in UTC, and midnight is at least an hour away.
	zone := time.FixedZone("Etc/GMT-14", 14*3600)
	if time.Now().UTC().Hour() < 11 {
		zone = time.FixedZone("Etc/GMT+12", -12*3600)
	}
	if _, err := c.Books().SetTimeZone(ctx, zone.String()); err != nil {
		t.Fatal(err)
	}
	day := func(offset int) string { return time.Now().In(zone).AddDate(0, 0, offset).Format(time.DateOnly) }
	var first client.ID
	for i, date := range []string{day(-400), "", day(-1), day(-400), "", day(0)} {
		to := client.Account(2 + i%2*10) // every other one crosses clusters
		r, err := c.Transfer(ctx, client.Transfer{From: 1, To: to, Amount: client.Units(2), EffectiveDate: date, Overdraw: i == 5, Note: client.Note{Reference: fmt.Sprint("p", i)}})
		if err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			first = r.Transfer.ID
		}
	}
	for i, date := range []string{day(-399), ""} {
		if _, err := c.Refund(ctx, client.Refund{Payment: first, Amount: client.Units(1), EffectiveDate: date, Note: client.Note{Reference: fmt.Sprint("r", i)}}); err != nil {
			t.Fatal(err)
		}
	}
	for _, test := range []struct {
		q    client.SearchQuery
		want string
	}{
		{client.SearchQuery{EffectiveTo: day(-400)}, "p0* p3*"},
		{client.SearchQuery{EffectiveFrom: day(-399), EffectiveTo: day(-1)}, "p2* r0*"},
		{client.SearchQuery{EffectiveFrom: day(0), EffectiveTo: day(0)}, "p1 p4 p5*! r1"},
		{client.SearchQuery{EffectiveFrom: day(1)}, ""},
		{client.SearchQuery{EffectiveFrom: day(-1), Account: 12}, "p1 p5*!"},
		{client.SearchQuery{EffectiveTo: day(-1), RefundOf: first.String()}, "r0*"},
		{client.SearchQuery{EffectiveFrom: day(0), RefundOf: first.String()}, "r1"},
	} {
		var got []string
		for q := test.q; ; {
			q.Limit = 1
			page, err := c.Search(ctx, q)
			if err != nil {
				t.Fatal(err)
			}
			for _, p := range page.Transfers {
				got = append(got, p.Note.Reference+map[bool]string{true: "*"}[p.EffectiveDate != ""]+map[bool]string{true: "!"}[p.Overdraw])
			}
			q = client.SearchQuery{Cursor: page.Next}
			if page.Next == "" {
				break
			}
		}
		slices.Sort(got)
		if strings.Join(got, " ") != test.want {
			t.Errorf("%+v found %q, want %s", test.q, got, test.want)
		}
	}
	_, reversed := c.Search(ctx, client.SearchQuery{EffectiveFrom: day(0), EffectiveTo: day(-1)})
	_, invalid := c.Search(ctx, client.SearchQuery{EffectiveTo: "31.12.2026"})
	_, holds := c.SearchHolds(ctx, client.SearchQuery{EffectiveTo: day(0)})
	for _, err := range []error{reversed, invalid, holds} {
		if e, ok := errors.AsType[*client.Error](err); !ok || e.Code != client.CodeUsage {
			t.Errorf("got %v, want a usage error", err)
		}
	}
}
