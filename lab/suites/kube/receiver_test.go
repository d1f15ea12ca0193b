//go:build kube && linux

package kube

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"sync"
	"testing"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
)

const receiverAddress = hostAddress + ":8090"

// receiver is the shop's endpoint for webhooks.
type receiver struct {
	t        *testing.T
	received sync.Map // the ids of payments
}

// startReceiver accepts the events that are signed with the secret in a file of endpoints.
func startReceiver(t *testing.T, endpoints string) *receiver {
	verifier, err := standardwebhooks.NewWebhook(regexp.MustCompile(`whsec_[^"]+`).FindString(endpoints))
	must(t, err)
	listener, err := net.Listen("tcp", receiverAddress)
	must(t, err)
	r := &receiver{t: t}
	server := http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		var event struct{ Transfer struct{ ID string } }
		body, err := io.ReadAll(request.Body)
		if err != nil || verifier.Verify(body, request.Header) != nil || json.Unmarshal(body, &event) != nil {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		r.received.Store(event.Transfer.ID, true)
	})}
	go func() { _ = server.Serve(listener) }() // until Close
	t.Cleanup(func() { _ = server.Close() })
	return r
}

func (r *receiver) await(payments []int) {
	r.t.Helper()
	await(r.t, "every payment's webhook arrives", func() error {
		for _, payment := range payments {
			if _, ok := r.received.Load(paymentID(payment)); !ok {
				return fmt.Errorf("%s is missing", paymentID(payment))
			}
		}
		return nil
	})
}
