//go:build clients

package clients

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"raftbank/lab/fixtures/process"
)

// pythonHosts is separate from pythonSDK, which shows that the SDK declares all that it needs.
var pythonHosts = shared(func() ([]string, error) {
	return newVenv("hosts-venv", "--requirement", "testdata/hosts/requirements.txt", "../../../sdk/python")
})

// hostWorkspace returns a workspace with the shop and the SDK for a command's language.
func hostWorkspace(t *testing.T, command string) workspace {
	if strings.HasPrefix(command, "node ") {
		return typescriptSDK(t)
	}
	w := newWorkspace(t, t.TempDir(), "testdata/hosts/*.py")
	return w.with(pythonHosts(t)...).with("HOME="+w.dir, "XDG_RUNTIME_DIR="+w.dir) // for gunicorn's control socket
}

// startHost runs a command and its children until the test ends.
func startHost(t *testing.T, w workspace, command string) *process.Process {
	cmd := exec.Command("env", slices.Concat(w.env, strings.Fields(command))...)
	cmd.Dir = w.dir
	cmd.Env = process.CleanEnviron()
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	p, err := process.StartCommand(cmd, filepath.Join(t.TempDir(), "host.log"))
	check(t, err)
	t.Cleanup(func() {
		_ = syscall.Kill(-p.Pid(), syscall.SIGKILL) // they may have ended
		<-p.Ended()
		if t.Failed() {
			t.Log(p.Log())
		}
	})
	return p
}

// startWebServer runs a command that listens on $PORT, and returns its URL.
func startWebServer(t *testing.T, w workspace, command string) string {
	port := freePort(t)
	server := startHost(t, w.with("PORT="+port), strings.ReplaceAll(command, "$PORT", port))
	_, err := process.Await(bound, "the web server listens", func() (bool, string) {
		if !server.Running() {
			t.Fatal("the web server has ended")
		}
		conn, err := net.Dial("tcp", "127.0.0.1:"+port)
		if err == nil {
			_ = conn.Close()
		}
		return err == nil, fmt.Sprint(err)
	})
	check(t, err)
	return "http://127.0.0.1:" + port
}

func postJSON(ctx context.Context, url, body string) (status int, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		return 0, err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Close = true
	response, err := (&http.Client{Timeout: bound}).Do(request)
	if err != nil {
		return 0, err
	}
	return response.StatusCode, response.Body.Close()
}
