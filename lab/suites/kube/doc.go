// Package kube installs the Helm chart on real Kubernetes, and follows the chart's guide while an
// application pays. It needs Linux with cgroup v1, root, buildah, and the programs that this command
// installs:
//
//	.ci/run kube
//
// testdata/cluster.sh runs a control plane and three nodes, each with a kubelet, containerd,
// kube-proxy and a DNS cache, in namespaces that end with the test. The tests run beside the control
// plane.
//
// Start with guide_test.go, then read failures_test.go. The flag -image names an image archive that is
// already built. With -v, the log has the longest payment of each step.
package kube
