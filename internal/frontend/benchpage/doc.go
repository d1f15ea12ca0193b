// Package benchpage renders the result of a benchmark as one self-contained HTML page. It exists
// only for bench --report, a deprecated flag of version 0.1.0.
//
// Read first: Report.
package benchpage
