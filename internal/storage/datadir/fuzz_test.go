package datadir

import (
	"reflect"
	"testing"
)

func FuzzKeyFile(f *testing.F) {
	f.Add(encodeKeyFile(testRing()))
	f.Add([]byte("format = 2\n"))
	f.Add([]byte("format = 1\nbank = \"00\"\n[[key]]\nid = 1\n"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		ring, err := decodeKeyFile("bank.key", raw)
		if err != nil {
			return
		}
		again, err := decodeKeyFile("bank.key", encodeKeyFile(ring))
		if err != nil || !reflect.DeepEqual(ring, again) {
			t.Fatalf("got %v %v, want the same key ring", again, err)
		}
	})
}

func FuzzHeader(f *testing.F) {
	f.Add(appendHeader(nil, identityMagic, testIdentity(), []byte{1}))
	f.Fuzz(func(t *testing.T, raw []byte) {
		id, body, err := decodeHeader("file", raw, identityMagic)
		if err != nil {
			return
		}
		id2, body2, err := decodeHeader("file", appendHeader(nil, identityMagic, id, body), identityMagic)
		if err != nil || id != id2 || string(body) != string(body2) {
			t.Fatalf("got %+v %v, want %+v and the same body", id2, err, id)
		}
	})
}
