package human

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestThousands(t *testing.T) {
	for in, want := range map[string]string{
		"": "", "0": "0", "999": "999", "1204": "1,204", "-30000": "-30,000", "1234567": "1,234,567", "1.5": "1.5", "-": "-", "x1234": "x1234",
	} {
		require.Equal(t, want, Thousands(in), "%q", in)
	}
}

func TestListsAndDurations(t *testing.T) {
	for _, c := range []struct{ got, want string }{
		{Numbers([]int{4}), "4"},
		{Numbers([]int{4, 5, 6}), "4, 5 and 6"},
		{Duration(640 * time.Millisecond), "640 ms"},
		{Duration(1234 * time.Millisecond), "1.2 s"},
		{Ranges([]int{1, 2, 3, 5, 7, 8}), "1-3,5,7,8"},
	} {
		require.Equal(t, c.want, c.got)
	}
}
