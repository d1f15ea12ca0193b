//go:build browser

package browser

import (
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestHolds(t *testing.T) {
	p := open(t)
	place, err := http.NewRequestWithContext(t.Context(), http.MethodPut, p.demo+"/v1/holds/booking-12",
		strings.NewReader(`{"from":"7","to":"2007","amount":"3","expires_at":"2100-01-01T00:00:00Z"}`))
	if err != nil {
		t.Fatal(err)
	}
	place.Header.Set("Content-Type", "application/json")
	r, err := http.DefaultClient.Do(place)
	if err != nil {
		t.Fatal(err)
	}
	if _ = r.Body.Close(); r.StatusCode != http.StatusOK {
		t.Fatalf("placing the hold: %s", r.Status)
	}

	p.visit("#/accounts/2007")
	p.shows("Holds for this account")
	p.shows("booking-12")

	p.visit("#/accounts/7")
	p.shows("Holds on this account")
	p.press("Extend")
	p.fill("until", "2099-06-15T12:00")
	p.press("Set expiry")
	p.shows("already lasts until")
	p.fill("until", "2101-06-15T12:00")
	p.press("Set expiry")
	p.shows("2101")
	hold := get[struct {
		ExpiresAt time.Time `json:"expires_at"`
	}](p, "/v1/holds/booking-12")
	if hold.ExpiresAt.Year() != 2101 {
		t.Errorf("the hold expires at %v", hold.ExpiresAt)
	}
}
