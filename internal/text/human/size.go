package human

import "fmt"

// Size formats a size in bytes, kB or MB.
func Size(n int64) string {
	switch {
	case n < 10_000:
		return fmt.Sprintf("%d bytes", n)
	case n < 10_000_000:
		return fmt.Sprintf("%d kB", n/1000)
	}
	return fmt.Sprintf("%s MB", Count(uint64(n/1_000_000)))
}
