package httpapi

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"raftbank/client"
	"raftbank/internal/bank"
)

// FuzzOrder checks that encoding/json reads the same order from any text that decode accepts.
func FuzzOrder(f *testing.F) {
	for _, s := range []string{five, " { \"parts\" :\t[ {\"to\":\"2\",\"amount\":\"\\u0035\",\"from\":\"1\"} ] }\r\n", `{"parts":[{"from":"1","to":"1001","amount":"5",}]}`,
		`{"parts":[{"from":"1","to":"2","amount":"5"},{}],"metadata":{"a":"b"}}`, `{"parts":null}`, `{"p\u0061rts":[]}`, "{\"parts\"", `{"parts":[{"from":"\`} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var ours, plain order
		if decode(text, &ours) != nil {
			return
		}
		usual := json.NewDecoder(bytes.NewReader(text))
		usual.DisallowUnknownFields()
		if err := usual.Decode(&plain); err != nil {
			t.Fatalf("decode accepts %q, but encoding/json does not: %v", text, err)
		}
		if a, b := fmt.Sprint(ours), fmt.Sprint(plain); a != b {
			t.Fatalf("%q: decode reads %s, but encoding/json reads %s", text, a, b)
		}
	})
}

// FuzzBatch checks that readBatch returns either all transfers of a batch or an error.
func FuzzBatch(f *testing.F) {
	one := `{"id":"` + idA + `",` + five[1:]
	for _, s := range []string{one, one + "\n" + strings.Replace(one, "AB", "AC", 1) + "\r\n", one + one, "\n", one + "\n" + one, listed(one), listed(one, one), listed(one) + one} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		b, err := readBatch(bank.Caller{}, text)
		if err != nil {
			if b != nil {
				t.Fatalf("%q: %v, and %d transfers; want no batch together with an error", text, err, len(b.orders))
			}
			return
		}
		lines := 0
		for l := range bytes.Lines(text) {
			if len(bytes.TrimSpace(l)) > 0 {
				lines++
			}
		}
		if b.form == documentForm {
			var whole batchDocument
			if err := json.Unmarshal(text, &whole); err != nil {
				t.Fatalf("readBatch accepts %q, but json.Unmarshal does not: %v", text, err)
			}
			lines = len(whole.Transfers)
		}
		if len(b.positions) != lines || len(b.orders) != lines {
			t.Fatalf("%q: %d positions, %d transfers, %d lines; want equal numbers", text, len(b.positions), len(b.orders), lines)
		}
		for _, o := range b.orders {
			if id, err := client.TransferID(o.ID.Text); err != nil || id != o.ID.Key {
				t.Fatalf("%q: id %s is %s", text, o.ID.Text, o.ID.Key)
			}
		}
	})
}
