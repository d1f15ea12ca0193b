package main

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func someCosts() []cost {
	return []cost{
		{
			Workload: "shop", Process: "replica", Digest: "a1", Instructions: 48000, Allocations: 5, AllocatedBytes: 3500, WrittenBytes: 1400,
			Functions: map[string]float64{"apply": 30000, "indexer": 18000},
		},
		{
			Workload: "plain", Process: "client", Digest: "b2", Instructions: 1000, Allocations: 0.01, AllocatedBytes: 80, WrittenBytes: 64,
			Functions: map[string]float64{"send": 1000},
		},
	}
}

func TestFivePercentMoreInstructionsFailAndNameTheFunction(t *testing.T) {
	for function, process := range map[string]int{"apply": 0, "indexer": 0, "send": 1} {
		current := someCosts()
		c := &current[process]
		c.Functions[function] += c.Instructions * 0.05
		c.Instructions *= 1.05
		var out strings.Builder
		_, err := compare(&out, someCosts(), current)
		if !errors.Is(err, errCostsMore) {
			t.Errorf("%s: got %v, want %v", function, err, errCostsMore)
		}
		if text := out.String(); strings.Count(text, "TOO HIGH") != 1 || !strings.HasSuffix(text, "  "+function+"\n") {
			t.Errorf("%s: the output does not name it alone:\n%s", function, text)
		}
	}
}

func TestLimits(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(replica, client *cost)
		want   error
		gained bool
	}{
		{"unchanged", func(_, _ *cost) {}, nil, false},
		{"2.9% more instructions", func(r, _ *cost) { r.Instructions *= 1.029 }, nil, false},
		{"3.1% more instructions", func(r, _ *cost) { r.Instructions *= 1.031 }, errCostsMore, false},
		{"4% fewer instructions", func(r, _ *cost) { r.Instructions *= 0.96 }, nil, true},
		{"a gain hides no loss", func(r, c *cost) { r.Instructions /= 2; c.Instructions *= 1.04 }, errCostsMore, true},
		{"4% more allocations", func(r, _ *cost) { r.Allocations *= 1.04 }, nil, false},
		{"6% more allocations", func(r, _ *cost) { r.Allocations *= 1.06 }, errCostsMore, false},
		{"twice nearly no allocations", func(_, c *cost) { c.Allocations *= 2 }, nil, false},
		{"an allocation for every 4 payments", func(_, c *cost) { c.Allocations += 0.25 }, errCostsMore, false},
		{"9% more bytes allocated", func(r, _ *cost) { r.AllocatedBytes *= 1.09 }, nil, false},
		{"11% more bytes allocated", func(r, _ *cost) { r.AllocatedBytes *= 1.11 }, errCostsMore, false},
		{"2% more bytes written", func(r, _ *cost) { r.WrittenBytes *= 1.02 }, nil, false},
		{"4% more bytes written", func(_, c *cost) { c.WrittenBytes *= 1.04 }, errCostsMore, false},
		{"other payments", func(r, _ *cost) { r.Digest = "c3" }, errOtherWorkload, false},
		{"another workload", func(r, _ *cost) { r.Workload = "cards" }, errOtherWorkload, false},
	} {
		current := someCosts()
		tc.change(&current[0], &current[1])
		gained, err := compare(io.Discard, someCosts(), current)
		if !errors.Is(err, tc.want) || gained != tc.gained {
			t.Errorf("%s: got %v, gained %t; want %v, gained %t", tc.name, err, gained, tc.want, tc.gained)
		}
	}
}

func TestReadsMayRiseByTenPercent(t *testing.T) {
	balance := func(instructions float64) []cost { return []cost{{Reads: true, Instructions: instructions}} }
	_, err := compare(io.Discard, balance(1000), balance(1090))
	require.NoError(t, err)
	_, err = compare(io.Discard, balance(1000), balance(1110))
	require.ErrorIs(t, err, errCostsMore)
}

func TestMissingCountsFail(t *testing.T) {
	for _, pair := range [][2][]cost{{nil, nil}, {someCosts(), someCosts()[:1]}, {nil, someCosts()}} {
		if _, err := compare(io.Discard, pair[0], pair[1]); !errors.Is(err, errOtherWorkload) {
			t.Errorf("%d costs against %d: got %v, want %v", len(pair[1]), len(pair[0]), err, errOtherWorkload)
		}
	}
}
