//go:build chart

package chart

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

const chartDir = "../../../packaging/helm/raftbank"

// helm runs a command on the chart, with the required values and those of a YAML text. Unlike --set,
// a file turns numbers into floats.
func helm(t *testing.T, values string, args ...string) (string, error) {
	return runHelm(t, values, append(args, chartDir, "-f", "testdata/required.yaml")...)
}

func runHelm(t *testing.T, values string, args ...string) (string, error) {
	cmd := exec.CommandContext(t.Context(), "helm", append(args, "--namespace=money", "-f", "-")...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+os.DevNull)
	cmd.Stdin = strings.NewReader(values)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%w: %s%s", err, out, &stderr)
	}
	return string(out), nil
}

// render returns the resources of the release "bank" by kind and name, such as "Service/bank-http".
func render(t *testing.T, values string) map[string]node {
	t.Helper()
	out, err := helm(t, values, "template", "bank")
	if err != nil {
		t.Fatal(err)
	}
	return parseResources(t, out)
}

func parseResources(t *testing.T, out string) map[string]node {
	t.Helper()
	resources := map[string]node{}
	decoder := yaml.NewDecoder(strings.NewReader(out))
	for {
		var n node
		if err := decoder.Decode(&n.value); errors.Is(err, io.EOF) {
			return resources
		} else if err != nil {
			t.Fatal(err)
		}
		resources[n.text("kind")+"/"+n.text("metadata.name")] = n
	}
}

// node is a part of a YAML document.
type node struct{ value any }

// at follows a path of keys with dots between them. In a list, a key is an index or an item's name.
func (n node) at(path string) node {
	for key := range strings.SplitSeq(path, ".") {
		n = n.child(key)
	}
	return n
}

func (n node) child(key string) node {
	for i, item := range n.items() {
		if key == strconv.Itoa(i) || key == item.text("name") {
			return item
		}
	}
	fields, _ := n.value.(map[string]any)
	return node{fields[key]}
}

func (n node) items() (items []node) {
	list, _ := n.value.([]any)
	for _, value := range list {
		items = append(items, node{value})
	}
	return items
}

func (n node) text(path string) string { return fmt.Sprint(n.at(path).value) }

func (n node) has(path string) bool { return n.at(path).value != nil }

func (n node) pod() node {
	if n.has("spec.jobTemplate") {
		n = n.at("spec.jobTemplate")
	}
	return n.at("spec.template.spec")
}

func (n node) want(t *testing.T, path, want string) {
	t.Helper()
	if got := n.text(path); got != want {
		t.Errorf("%s is %s, want %s", path, got, want)
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
