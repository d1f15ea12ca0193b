// Package zone converts times to days in the bank's time zone. Clients use it for every date, and
// servers to prepare sums in the calendar that clients will ask for.
//
// It reads this machine's zone data, so nothing that replicas must agree on may depend on it.
package zone
