//go:build kube && linux

package kube

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"
)

// health runs the probes of one container. Until a container is ready, every update probes it.
// That saves time, and lets a rolling upgrade go on as early as it ever could under a kubelet.
type health struct {
	container      container
	address        string
	started, ready bool
	due            map[*probe]time.Time
	failures       map[*probe]int // in a row, at most one per period
}

func newHealth(c container, address string) *health {
	return &health{container: c, address: address, due: map[*probe]time.Time{}, failures: map[*probe]int{}}
}

// update runs the probes that are due. It returns an error if a kubelet would kill the container.
func (h *health) update() error {
	if !h.started {
		passed, err := h.check(h.container.StartupProbe, true)
		if !passed {
			return err
		}
		h.started = true
	}
	passed, err := h.check(h.container.ReadinessProbe, !h.ready)
	if passed || err != nil {
		h.ready = passed
	}
	_, err = h.check(h.container.LivenessProbe, false)
	return err
}

// check reports whether a probe ran and passed. It returns an error from the failure threshold on.
func (h *health) check(p *probe, early bool) (bool, error) {
	if p == nil {
		return true, nil
	}
	due := time.Now().After(h.due[p])
	if due {
		h.due[p] = time.Now().Add(time.Duration(p.PeriodSeconds) * time.Second)
	} else if !early {
		return false, nil
	}
	err := h.request(p)
	if err == nil {
		h.failures[p] = 0
		return true, nil
	}
	if due {
		h.failures[p]++
	}
	if h.failures[p] < p.FailureThreshold {
		return false, nil
	}
	return false, fmt.Errorf("a probe failed %d times: %w", h.failures[p], err)
}

func (h *health) request(p *probe) error {
	port := p.HTTPGet.Port
	for _, named := range h.container.Ports {
		if port == named.Name {
			port = named.ContainerPort
		}
	}
	client := http.Client{
		Timeout: time.Duration(p.TimeoutSeconds) * time.Second,
		// A kubelet does not verify certificates either.
		Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}},
	}
	url := strings.ToLower(p.HTTPGet.Scheme) + "://" + net.JoinHostPort(h.address, fmt.Sprint(port)) + p.HTTPGet.Path
	response, err := client.Get(url)
	if err != nil {
		return err
	}
	_ = response.Body.Close()
	if response.StatusCode >= http.StatusBadRequest {
		return fmt.Errorf("%s: %s", url, response.Status)
	}
	return nil
}
