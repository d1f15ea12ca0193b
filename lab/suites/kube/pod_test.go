//go:build kube && linux

package kube

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// retryDelay replaces a kubelet's back-off, and its interval for updating volumes.
const retryDelay = time.Second

// pod is a pod on a node.
type pod struct {
	metadata
	spec                  podSpec
	nodes                 *nodes
	address, network, dir string
	stop                  context.CancelFunc

	volumes map[string]mount
	running sync.Map // the *instance of each running container, by name
	ended   atomic.Bool

	mu        sync.Mutex                   // guards the fields below
	projected map[string]map[string][]byte // the files in each volume
	ready     map[string]bool              // by container
}

// path returns the API path of something in the pod's namespace.
func (p *pod) path(resource string) string {
	return "/api/v1/namespaces/" + p.Namespace + "/" + resource
}

func (p *pod) logPath(container string) string { return filepath.Join(p.dir, container+".log") }

// instance returns a running container, or nil.
func (p *pod) instance(container string) *instance {
	value, _ := p.running.Load(container)
	running, _ := value.(*instance)
	return running
}

// run runs the pod, and completes its deletion once ctx has ended.
func (p *pod) run(ctx context.Context) error {
	if err := p.connect(); err != nil {
		return err
	}
	phase, err := p.runContainers(ctx)
	p.ended.Store(true)
	// From now on nothing answers at the pod's address, not even with a refusal.
	err = errors.Join(err, run("ip", "link", "delete", p.network), p.report(phase, false))
	if err != nil {
		return err
	}
	<-ctx.Done()
	return unlessGone(p.nodes.api.send(http.MethodDelete, p.path("pods/"+p.Name),
		object{"gracePeriodSeconds": 0, "preconditions": object{"uid": p.UID}}))
}

func unlessGone(err error) error {
	if errors.Is(err, errNotFound) || errors.Is(err, errConflict) {
		return nil
	}
	return err
}

// connect creates the pod's network, and the files that its resolver reads.
func (p *pod) connect() error {
	const script = `ip netns add $0
		ip link add $0 up master pods type veth peer name eth0 netns $0
		ip -n $0 addr add $1/16 dev eth0
		ip -n $0 link set eth0 up
		ip -n $0 link set lo up`
	domain := p.Namespace + ".svc.cluster.local"
	names := cmp.Or(p.spec.Hostname, p.Name)
	if p.spec.Subdomain != "" {
		names = fmt.Sprintf("%s.%s.%s %[1]s", names, p.spec.Subdomain, domain)
	}
	hosts := fmt.Sprintf("127.0.0.1 localhost\n%s %s\n", p.address, names)
	resolver := fmt.Sprintf("search %s svc.cluster.local cluster.local\nnameserver %s\noptions ndots:5\n", domain, nodeAddress)
	return errors.Join(
		run("sh", "-euc", script, p.network, p.address),
		os.Mkdir(p.dir, 0o755),
		os.WriteFile(p.dir+"/hosts", []byte(hosts), 0o644),
		os.WriteFile(p.dir+"/resolv.conf", []byte(resolver), 0o644),
	)
}

// runContainers runs the init containers and then the others, and returns the pod's last phase.
func (p *pod) runContainers(ctx context.Context) (string, error) {
	for err := p.setUpVolumes(); err != nil; err = p.setUpVolumes() {
		if unlessGone(err) != nil || !pause(ctx, retryDelay) {
			return "Failed", unlessGone(err)
		}
		p.nodes.t.Logf("%s waits for a volume: %v", p.Name, err)
	}
	for _, c := range p.spec.InitContainers {
		if succeeded, err := p.supervise(ctx, c, "Pending"); !succeeded {
			return "Failed", err
		}
	}
	var containers sync.WaitGroup
	var failed atomic.Bool
	for _, c := range p.spec.Containers {
		containers.Add(1)
		p.nodes.start(p.Name+"/"+c.Name, func() error {
			defer containers.Done()
			succeeded, err := p.supervise(ctx, c, "Running")
			if !succeeded {
				failed.Store(true)
			}
			return err
		})
	}
	containers.Wait()
	if failed.Load() {
		return "Failed", nil
	}
	return "Succeeded", nil
}

// supervise runs a container as often as the restart policy says, and reports whether it succeeded.
func (p *pod) supervise(ctx context.Context, c container, phase string) (bool, error) {
	for {
		code, err := p.runContainer(ctx, c, phase)
		err = errors.Join(err, p.setReady(c, phase, false))
		if err != nil || ctx.Err() != nil {
			return false, err
		}
		if code == 0 && (phase == "Pending" || p.spec.RestartPolicy != "Always") {
			return true, nil
		}
		if p.spec.RestartPolicy == "Never" || !pause(ctx, retryDelay) {
			return false, nil
		}
		p.nodes.t.Logf("restarting %s/%s after exit code %d", p.Name, c.Name, code)
	}
}

// pause waits, and returns false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// runContainer runs a container once, and returns its exit code. A failed liveness probe is an
// error, because nothing in these tests justifies it.
func (p *pod) runContainer(ctx context.Context, c container, phase string) (int, error) {
	l, err := p.describe(c)
	if err != nil {
		return 0, err
	}
	running, err := startContainer(l, p.logPath(c.Name))
	if err != nil {
		return 0, err
	}
	defer running.kill()
	p.running.Store(c.Name, running)
	defer p.running.Delete(c.Name)

	health := newHealth(c, p.address)
	probes := time.Tick(250 * time.Millisecond)
	refresh := time.Tick(retryDelay)
	err = p.setReady(c, phase, false)
	for err == nil {
		select {
		case <-running.ended:
			return running.cmd.ProcessState.ExitCode(), nil
		case <-ctx.Done():
			return 0, p.terminate(c, running)
		case <-refresh:
			err = unlessGone(p.refreshVolumes())
		case <-probes:
			wasReady := health.ready
			err = health.update()
			if err == nil && health.ready != wasReady {
				err = p.setReady(c, phase, health.ready)
			}
		}
	}
	return 0, err
}

// terminate runs the preStop hook and sends SIGTERM. It fails where a kubelet would send SIGKILL.
func (p *pod) terminate(c container, running *instance) error {
	grace := time.After(time.Duration(p.spec.TerminationGracePeriodSeconds) * time.Second)
	pause(p.nodes.t.Context(), time.Duration(c.Lifecycle.PreStop.Delay.Seconds)*time.Second)
	_ = running.cmd.Process.Signal(syscall.SIGTERM) // it may just have ended
	select {
	case <-running.ended:
	case <-p.nodes.t.Context().Done():
	case <-grace:
		return fmt.Errorf("container %s has not ended within its grace period", c.Name)
	}
	return nil
}

// setReady records whether a container is ready. The pod is ready when all its containers are.
func (p *pod) setReady(c container, phase string, ready bool) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ready[c.Name] = ready
	waiting := slices.ContainsFunc(p.spec.Containers, func(c container) bool { return !p.ready[c.Name] })
	return p.report(phase, !waiting)
}

// report updates the pod's status, from which the controllers derive everything else.
func (p *pod) report(phase string, ready bool) error {
	condition := object{"type": "Ready", "status": "False", "lastTransitionTime": time.Now().Format(time.RFC3339)}
	if ready {
		condition["status"] = "True"
	}
	return unlessGone(p.nodes.api.send(http.MethodPatch, p.path("pods/"+p.Name+"/status"), object{
		"metadata": object{"uid": p.UID},
		"status":   object{"phase": phase, "podIP": p.address, "conditions": []object{condition}},
	}))
}
