//go:build kube && linux

package kube

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/lab/fixtures/certs"
	"raftbank/lab/fixtures/process"
)

// These paths and addresses exist only in the test's namespaces.
const (
	kubeconfig  = "/run/kubeconfig"
	apiServer   = "https://127.0.0.1:6443"
	nodeAddress = "198.18.0.1" // pods get the addresses after it
)

// controlFiles configure the control plane. Every namespace enforces the restricted level.
var controlFiles = map[string]string{
	"/run/tokens.csv": "$TOKEN,admin,admin,system:masters\n",
	kubeconfig: `
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "` + apiServer + `", certificate-authority: "$ROOT"}}]
users: [{name: admin, user: {token: "$TOKEN"}}]
contexts: [{name: test, context: {cluster: test, user: admin}}]
current-context: test
`,
	"/run/admission.yaml": `
apiVersion: apiserver.config.k8s.io/v1
kind: AdmissionConfiguration
plugins:
  - name: PodSecurity
    configuration:
      apiVersion: pod-security.admission.config.k8s.io/v1
      kind: PodSecurityConfiguration
      defaults: {enforce: restricted}
`,
	"/run/Corefile": `. {
  kubernetes cluster.local {
    kubeconfig ` + kubeconfig + ` test
  }
}
`,
}

// Errors of the API server.
var (
	errNotFound = errors.New("not found")
	errConflict = errors.New("conflict")
)

// object is a JSON object for the API server.
type object = map[string]any

// controlPlane is a client of the API server.
type controlPlane struct {
	client *http.Client
	token  string
}

// startControlPlane starts Kubernetes without nodes, and CoreDNS.
func startControlPlane(t *testing.T) *controlPlane {
	authority := certs.New(t)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: authority.Roots}, ForceAttemptHTTP2: true}
	c := &controlPlane{client: &http.Client{Transport: transport}, token: rand.Text()}
	dir := t.TempDir()
	fill := strings.NewReplacer("$TOKEN", c.token, "$DIR", dir,
		"$ROOT", authority.RootFile, "$CERT", authority.CertFile, "$KEY", authority.KeyFile).Replace
	for path, text := range controlFiles {
		must(t, os.WriteFile(path, []byte(fill(text)), 0o600))
	}
	start := func(program, args string) {
		log := filepath.Join(dir, program+".log")
		p, err := process.Start(program, log, nil, strings.Fields(fill(args))...)
		must(t, err)
		t.Cleanup(func() {
			if !p.Running() {
				t.Errorf("%s has ended:\n%s", program, tail(log))
			}
			p.Kill()
		})
	}

	start("etcd", "--data-dir $DIR/etcd")
	// The nodes send no heartbeats, so nothing may taint them. The feature gate makes the API server
	// pass on the WebSocket of kubectl exec instead of translating it to SPDY.
	start("kube-apiserver", `--etcd-servers http://127.0.0.1:2379 --bind-address 127.0.0.1
		--advertise-address `+nodeAddress+` --service-cluster-ip-range 198.19.0.0/24
		--tls-cert-file $CERT --tls-private-key-file $KEY
		--token-auth-file /run/tokens.csv --authorization-mode RBAC
		--service-account-issuer test --service-account-key-file $CERT --service-account-signing-key-file $KEY
		--admission-control-config-file /run/admission.yaml --disable-admission-plugins TaintNodesByCondition
		--feature-gates TranslateStreamCloseWebsocketRequests=false`)
	await(t, "the API server is ready", func() error { return c.get("/readyz", nil) })
	const common = "--kubeconfig " + kubeconfig + " --leader-elect=false --secure-port 0 --kube-api-qps 500"
	start("kube-controller-manager", common+" --controllers *,-node-lifecycle-controller")
	start("kube-scheduler", common)
	start("coredns", "-conf /run/Corefile")
	await(t, "the controllers run", func() error { return c.get("/api/v1/namespaces/default/serviceaccounts/default", nil) })
	return c
}

// open sends a request, and returns the body of a successful response.
func (c *controlPlane) open(ctx context.Context, method, path string, body object) (io.ReadCloser, error) {
	var encoded bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&encoded).Encode(body); err != nil {
			return nil, err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, apiServer+path, &encoded)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+c.token)
	if method == http.MethodPatch {
		request.Header.Set("Content-Type", "application/strategic-merge-patch+json")
	}
	response, err := c.client.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode < 300 {
		return response.Body, nil
	}
	defer func() { _ = response.Body.Close() }()
	switch response.StatusCode {
	case http.StatusNotFound:
		err = errNotFound
	case http.StatusConflict:
		err = errConflict
	default:
		text, _ := io.ReadAll(response.Body)
		err = fmt.Errorf("%s: %s", response.Status, text)
	}
	return nil, fmt.Errorf("%s %s: %w", method, path, err)
}

func (c *controlPlane) send(method, path string, body object) error {
	response, err := c.open(context.Background(), method, path, body)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, response)
	return errors.Join(err, response.Close())
}

// get decodes the response into result, unless that is nil.
func (c *controlPlane) get(path string, result any) error {
	response, err := c.open(context.Background(), http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	defer func() { _ = response.Close() }()
	if result == nil {
		return nil
	}
	return json.NewDecoder(response).Decode(result)
}

// event is a change of an object.
type event struct {
	Type   string
	Object struct {
		Metadata metadata
		Spec     json.RawMessage
	}
}

// watch reports the objects at a path and their changes, until ctx ends or something fails.
func (c *controlPlane) watch(ctx context.Context, path string, handle func(event) error) error {
	response, err := c.open(ctx, http.MethodGet, path+"?watch=true&resourceVersion=0", nil)
	if err != nil {
		return err
	}
	defer func() { _ = response.Close() }()
	events := json.NewDecoder(response)
	for {
		var e event
		if err := events.Decode(&e); err != nil {
			return fmt.Errorf("watch %s: %w", path, err)
		}
		if err := handle(e); err != nil {
			return err
		}
	}
}
