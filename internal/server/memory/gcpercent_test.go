package memory

import "testing"

func TestGCPercent(t *testing.T) {
	for liveMiB, want := range map[uint64]int{0: 100, 20: 100, 160: 100, 200: 60, 256: 25, 10_000: 25} {
		if got := gcPercent(liveMiB << 20); got != want {
			t.Errorf("%d MiB of live data: GOGC is %d, want %d", liveMiB, got, want)
		}
	}
}

func TestOnlyASmallClientServerGetsMoreHeadroom(t *testing.T) {
	for liveMiB, want := range map[uint64]int{0: 400, 10: 400, 16: 300, 32: 100, 500: 100} {
		if got := clientGCPercent(liveMiB << 20); got != want {
			t.Errorf("%d MiB of live data: GOGC is %d, want %d", liveMiB, got, want)
		}
	}
}

// A server leaves the garbage collector alone if the user has set GOGC or GOMEMLIMIT.
func TestUserConfiguresTheCollector(t *testing.T) {
	for name, value := range map[string]string{"GOGC": "100", "GOMEMLIMIT": "4GiB"} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(name, value)
			if setHeadroom(gcPercent) {
				t.Error("the server overrides the setting")
			}
		})
	}
}
