// Command peers puts the same transfers on raftbank and on systems that people would use instead, one after the other on
// the same machine, and prints the ratios. Run it in this directory: it builds raftbank from the source around it.
//
// It is a module of its own, so that raftbank does not inherit the dependencies of the
// PostgreSQL driver. Load, clocks and histograms are those of raftbank's package loadtest: only the
// target differs.
//
// The command "report" runs the comparisons in docs/internals/benchmarks.md, and prints Markdown tables.
// report.go lists its sections, and turns.go has the method by which they compare systems.
// The files large_*.go have the aged bank and its readers, which report_large.go measures.
// The files age_*.go have the steps that report_age.go runs on banks of different ages.
// The files reads_*.go have a bank with a known history, its readers, and its throttled disks. On
// those, report_cold.go measures payments beside readers, and report_coldids.go the id check; both
// need root and cgroup v1. report_reads.go measures reads from memory, against PostgreSQL
// alone and behind the HTTP service of postgres_service.go. report_everyday.go adds the requests of
// an application's screens, beside payments.
//
// Fairness: every system runs with the same durability (what is acknowledged has been synced to disk, by
// a majority where it is replicated), alone on the machine, with the settings that its users take for
// speed. The settings stand in the output.
package main
