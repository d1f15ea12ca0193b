package client

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTextIDCharacters(t *testing.T) {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-:@"
	for c := range rune(0x200) {
		_, err := TransferID("order" + string(c))
		require.Equal(t, strings.ContainsRune(allowed, c), err == nil, "an id with %q: %v", c, err)
	}
}
