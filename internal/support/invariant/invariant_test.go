package invariant

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheck(t *testing.T) {
	Check(true, "fine")
	defer func() {
		require.Equal(t, "invariant violated: 3 apples, want 4", recover())
	}()
	Check(false, "%d apples, want %d", 3, 4)
}

func TestSometimes(t *testing.T) {
	Forget()
	done := make(chan bool)
	for range 4 {
		go func() {
			for _, name := range []string{"b", "a", "b", "c"} {
				Sometimes(name)
			}
			done <- true
		}()
	}
	for range 4 {
		<-done
	}
	require.Equal(t, []string{"a", "b", "c"}, Reached())
	Forget()
	require.Nil(t, Reached(), "reached after Forget")
}
