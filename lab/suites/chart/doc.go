// Package chart checks what the Helm chart renders, without a Kubernetes cluster. It needs helm on
// the PATH, which ".ci/run chart" installs:
//
//	go test -tags chart ./lab/suites/chart
//
// lab/suites/kube installs the chart, and tests the checks that compare values with an installed release.
package chart
