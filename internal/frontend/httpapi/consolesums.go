package httpapi

import (
	"net/http"
	"strings"
	"time"
)

// maxSummedPayments limits the payments in one sum. It exceeds the number of captures that the
// console shows for a hold.
const maxSummedPayments = 64

// consoleSumRoutes adds the routes that compute sums for the console, over what the caller may see.
// They are not in the OpenAPI document.
func (a *API) consoleSumRoutes() {
	a.HandleFunc("GET /console/order", func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		keys := strings.Fields(query.Get("payments"))
		if len(keys) > maxSummedPayments {
			invalid("query.payments: must have at most %d keys", maxSummedPayments).write(w)
			return
		}
		sums, err := a.payments.Sums(callerOf(r.Context())).OfPayments(r.Context(), keys, query.Get("payer"))
		writeSums(w, sums, err)
	})
	a.HandleFunc("GET /console/shop", func(w http.ResponseWriter, r *http.Request) {
		zone, p := timeZone(r.URL.Query().Get("time_zone"))
		if p != nil {
			p.write(w)
			return
		}
		sums, err := a.payments.Shop(callerOf(r.Context())).Sums(r.Context(), time.Now().In(zone))
		writeSums(w, sums, err)
	})
}

func writeSums(w http.ResponseWriter, sums any, err error) {
	if err != nil {
		problemOf(err).write(w)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = newEncoder(w).Encode(sums) // the caller may have disconnected
}
