//go:build !linux && !darwin

package platform

// SinceBoot is not available. On Windows, Go's monotonic clock includes the time that the machine
// slept.
func SinceBoot() (ns int64, ok bool) { return 0, false }

// BootID returns "", for unknown.
func BootID() string { return "" }
