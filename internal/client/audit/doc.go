// Package audit checks that the bank's money adds up: at one cut through all clusters' logs while
// transfers run, or on all replicas of a bank at rest. It reports a violation only if it has proved one.
// Package session takes the cut, and package pastaudit has the steps of the audit of a past time.
//
// It also finds the ids that have paid more than once.
//
// Read first: Audit in audit.go, CheckConservation in check.go, CheckIDs in ids.go.
//
// # Where to find things
//
//   - Adding up an audit: judgeAudit in audit.go.
//   - Comparing replicas: judge in check.go.
package audit
