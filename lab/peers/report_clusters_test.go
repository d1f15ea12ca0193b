package main

import (
	"strconv"
	"testing"
	"time"
)

func TestClustersSectionForecastsEachWorkload(t *testing.T) {
	if testing.Short() {
		t.Skip("starts two banks")
	}
	s := smallSitting(t)
	s.o.customers = 20_000
	s.o.duration = 2 * time.Second
	t.Cleanup(s.cleanUp)
	if err := s.scale(t.Context(), []int{1, 2}); err != nil {
		t.Fatal(err)
	}
	costs, forecasts := s.Tables[0].Rows, s.Tables[1].Rows
	if len(s.Failures) > 0 || len(costs) != 4 || len(forecasts) != 2 {
		t.Fatalf("got %v and %v, want 4 loads and 2 forecasts; failures: %v", costs, forecasts, s.Failures)
	}
	direct, _ := strconv.ParseFloat(forecasts[0][1], 64)
	sales, _ := strconv.ParseFloat(forecasts[1][1], 64)
	if direct == 0 || direct >= 1 || sales <= 1 {
		t.Errorf("the forecasts are %v, want a loss for direct payments and a gain for sales accounts", forecasts)
	}
}
