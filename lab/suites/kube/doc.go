// Package kube installs the Helm chart on a real Kubernetes control plane, and follows the chart's
// guide while an application pays. It needs Linux, root, buildah, and the programs that this
// command installs:
//
//	.ci/run kube
//
// etcd, the API server, the controller manager, the scheduler and CoreDNS run in network, mount and
// process namespaces that end with the test. No kubelet or kube-proxy may run here, because they
// change settings of the whole machine. A stand-in for the nodes (nodes_test.go) instead runs each
// container from the OCI image, and reports the status of its pod. It fails the test if a pod has a
// field that spec_test.go does not list, so a new feature of the chart must be implemented there.
//
// Start with guide_test.go. The flag -image names an image archive that is already built.
package kube
