// Package forecast estimates how a split would change the capacity of a bank. It routes a sample of
// payments with the placement before and after the split, and compares the work of the busiest
// cluster, because that cluster limits the bank.
package forecast
