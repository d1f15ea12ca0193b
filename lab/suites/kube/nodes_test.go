//go:build kube && linux

package kube

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
)

// nodes stands in for the kubelets of three nodes, and for their network and storage plugins.
type nodes struct {
	t      *testing.T
	api    *controlPlane
	images map[string]*image // by name
	dir    string
	tasks  sync.WaitGroup

	mu       sync.Mutex        // guards the fields below
	pods     []*pod            // every pod that was scheduled, the oldest first
	address  netip.Addr        // of the newest pod
	attached map[string][]*pod // by volume
}

// startNodes registers the nodes and a default storage class, and runs pods until the test ends.
func startNodes(t *testing.T, api *controlPlane, images map[string]*image) *nodes {
	n := &nodes{t: t, api: api, images: images, dir: t.TempDir(),
		address: netip.MustParseAddr(nodeAddress), attached: map[string][]*pod{}}
	server := httptest.NewTLSServer(n.streams())
	t.Cleanup(server.Close)
	for _, name := range []string{"a", "b", "c"} {
		must(t, api.send(http.MethodPost, "/api/v1/nodes", object{
			"metadata": object{"name": name, "labels": object{"kubernetes.io/hostname": name, "topology.kubernetes.io/zone": name}},
			"status": object{
				"capacity":        object{"cpu": "16", "memory": "64Gi", "pods": "110"},
				"conditions":      []object{{"type": "Ready", "status": "True"}},
				"addresses":       []object{{"type": "InternalIP", "address": "127.0.0.1"}},
				"daemonEndpoints": object{"kubeletEndpoint": object{"Port": server.Listener.Addr().(*net.TCPAddr).Port}},
			},
		}))
	}
	must(t, api.send(http.MethodPost, "/apis/storage.k8s.io/v1/storageclasses", object{
		"metadata":    object{"name": "standard", "annotations": object{"storageclass.kubernetes.io/is-default-class": "true"}},
		"provisioner": "example.com/directories",
	}))
	n.start("pods", func() error { return api.watch(t.Context(), "/api/v1/pods", n.podChanged) })
	n.start("claims", func() error { return api.watch(t.Context(), "/api/v1/persistentvolumeclaims", n.provision) })
	t.Cleanup(func() {
		n.tasks.Wait()
		if t.Failed() {
			logs, _ := filepath.Glob(filepath.Join(n.dir, "*", "*.log")) // the pattern is valid
			for _, log := range logs {
				t.Logf("%s:\n%s", log[len(n.dir):], tail(log))
			}
		}
	})
	return n
}

// start runs a task whose error fails the test.
func (n *nodes) start(name string, task func() error) {
	n.tasks.Go(func() {
		err := task()
		if err != nil && n.t.Context().Err() == nil {
			n.t.Errorf("%s: %v", name, err)
		}
	})
}

// podChanged starts a pod once it is scheduled, and stops it once it is deleted.
func (n *nodes) podChanged(e event) error {
	meta := e.Object.Metadata
	spec, err := parsePodSpec(e.Object.Spec)
	if err != nil {
		return fmt.Errorf("%s: %w", meta.Name, err)
	}
	if spec.NodeName == "" {
		return nil
	}
	p := n.find(meta.Namespace, meta.Name)
	if p == nil || p.UID != meta.UID {
		p = n.add(meta, spec)
	}
	if e.Type == "DELETED" || meta.DeletionTimestamp != "" {
		p.stop()
	}
	return nil
}

func (n *nodes) add(meta metadata, spec podSpec) *pod {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.address = n.address.Next()
	ctx, stop := context.WithCancel(n.t.Context())
	p := &pod{metadata: meta, spec: spec, nodes: n, stop: stop, ready: map[string]bool{},
		address: n.address.String(), network: fmt.Sprintf("pod%03d", len(n.pods))}
	p.dir = filepath.Join(n.dir, p.network+"-"+p.Name)
	n.pods = append(n.pods, p)
	n.start(p.Name, func() error { return p.run(ctx) })
	return p
}

// find returns the newest pod of a name, or nil.
func (n *nodes) find(namespace, name string) *pod {
	for _, p := range slices.Backward(n.all()) {
		if p.Namespace == namespace && p.Name == name {
			return p
		}
	}
	return nil
}

func (n *nodes) all() []*pod {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.pods)
}

// provision creates the volume for a new claim. Like a new ext4 file system, it belongs to root
// and is not empty.
func (n *nodes) provision(e event) error {
	if e.Type != "ADDED" {
		return nil
	}
	claim := e.Object.Metadata
	var spec struct {
		AccessModes []string
		Resources   struct{ Requests object }
	}
	dir := filepath.Join(n.dir, claim.UID)
	err := errors.Join(json.Unmarshal(e.Object.Spec, &spec), os.Mkdir(dir, 0o755), os.Mkdir(dir+"/lost+found", 0o700))
	if err != nil {
		return err
	}
	return n.api.send(http.MethodPost, "/api/v1/persistentvolumes", object{
		"metadata": object{"name": claim.UID},
		"spec": object{
			"storageClassName": "standard",
			"accessModes":      spec.AccessModes,
			"capacity":         spec.Resources.Requests,
			"hostPath":         object{"path": dir},
			"claimRef":         object{"namespace": claim.Namespace, "name": claim.Name, "uid": claim.UID},
		},
	})
}

// attach returns the directory of a claim's volume. Nodes can share it only if its mode says so.
func (n *nodes) attach(p *pod, claimName string) (string, error) {
	var claim struct {
		Spec struct {
			VolumeName  string
			AccessModes []string
		}
	}
	if err := n.api.get(p.path("persistentvolumeclaims/"+claimName), &claim); err != nil {
		return "", err
	}
	name := claim.Spec.VolumeName
	shared := slices.Contains(claim.Spec.AccessModes, "ReadWriteMany")
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, other := range n.attached[name] {
		if !shared && other.spec.NodeName != p.spec.NodeName && !other.ended.Load() {
			return "", fmt.Errorf("%w: %s uses %s on another node", errConflict, other.Name, claimName)
		}
	}
	n.attached[name] = append(n.attached[name], p)
	return filepath.Join(n.dir, name), nil
}
