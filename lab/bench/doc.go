// Package bench defines the tables of workloads that are used to compare versions and systems, and
// compares their results. Package loadtest generates the load and takes the measurements.
//
// Read first: Standard, Growth, Compare.
package bench
