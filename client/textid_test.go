package client

import (
	"strings"
	"testing"
)

func TestTextIDCharacters(t *testing.T) {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-:@"
	for c := range rune(0x200) {
		_, err := TransferID("order" + string(c))
		if want := strings.ContainsRune(allowed, c); (err == nil) != want {
			t.Errorf("an id with %q: error %v, want accepted: %v", c, err, want)
		}
	}
}
