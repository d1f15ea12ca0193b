//go:build kube && linux

package kube

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os/exec"

	"golang.org/x/net/websocket"
)

// In the protocol of kubectl exec, each message begins with the number of its stream.
const (
	streamOut    = 1
	streamErr    = 2
	streamStatus = 3
)

// streams serves the two routes of a kubelet that kubectl logs and kubectl exec need.
func (n *nodes) streams() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/containerLogs/{namespace}/{pod}/{container}", func(w http.ResponseWriter, r *http.Request) {
		p := n.find(r.PathValue("namespace"), r.PathValue("pod"))
		if p == nil || r.FormValue("follow") != "" {
			http.Error(w, "no such pod, or --follow, which is not implemented", http.StatusBadRequest)
			return
		}
		http.ServeFile(w, r, p.logPath(r.PathValue("container")))
	})
	mux.Handle("/exec/{namespace}/{pod}/{container}", websocket.Server{Handler: func(conn *websocket.Conn) {
		_ = json.NewEncoder(stream{conn, streamStatus}).Encode(execStatus(n.exec(conn))) // kubectl reports a loss
		_ = conn.Close()
	}})
	return mux
}

// exec runs a command with the user, environment, network and mounts of a running container.
func (n *nodes) exec(conn *websocket.Conn) error {
	r := conn.Request()
	if r.FormValue("input") != "" {
		return fmt.Errorf("%w: standard input", errUnsupported)
	}
	p := n.find(r.PathValue("namespace"), r.PathValue("pod"))
	if p == nil {
		return errNotFound
	}
	running := p.instance(r.PathValue("container"))
	if running == nil {
		return errors.New("the container is not running")
	}
	l := running.launch
	l.Args = r.URL.Query()["command"]
	cmd := l.command()
	cmd.Stdout = stream{conn, streamOut}
	cmd.Stderr = stream{conn, streamErr}
	return cmd.Run()
}

func execStatus(err error) object {
	if err == nil {
		return object{"status": "Success"}
	}
	status := object{"status": "Failure", "message": err.Error()}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		status["reason"] = "NonZeroExitCode"
		status["details"] = object{"causes": []object{{"reason": "ExitCode", "message": fmt.Sprint(exit.ExitCode())}}}
	}
	return status
}

type stream struct {
	conn   *websocket.Conn
	number byte
}

func (s stream) Write(data []byte) (int, error) {
	return len(data), websocket.Message.Send(s.conn, append([]byte{s.number}, data...))
}
