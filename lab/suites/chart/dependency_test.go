//go:build chart

package chart

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
)

const required = "image: {repository: registry.example/raftbank}, keySecret: key"

// templateParent renders the release "shop" of a chart that depends on this one. Each dependency is
// given by its further fields in Chart.yaml.
func templateParent(t *testing.T, values string, dependencies ...string) (string, error) {
	dir := t.TempDir()
	chart := "apiVersion: v2\nname: parent\nversion: 1.0.0\ndependencies:\n"
	for _, fields := range dependencies {
		chart += fmt.Sprintf("- {name: raftbank, version: '*', %s}\n", fields)
	}
	err := errors.Join(os.WriteFile(dir+"/Chart.yaml", []byte(chart), 0o600), os.CopyFS(dir+"/charts/raftbank", os.DirFS(chartDir)))
	if err != nil {
		t.Fatal(err)
	}
	return runHelm(t, "{"+values+"}", "template", "shop", dir)
}

func TestParentChartTurnsTheBankOnAndOff(t *testing.T) {
	for _, x := range []struct {
		dependency, values string
		want               bool
	}{
		{"condition: raftbank.enabled", "raftbank: {enabled: true, " + required + "}", true},
		{"condition: raftbank.enabled", "raftbank: {enabled: false}", false},
		{"condition: global.bank", "global: {bank: true, image: {tag: 1}}, raftbank: {" + required + "}", true},
		{"alias: myLedger, condition: myLedger.enabled", "myLedger: {enabled: true, " + required + "}", true},
		{"tags: [money]", "tags: {money: true}, raftbank: {" + required + "}", true},
		{"tags: [money]", "raftbank: {tags: {money: true}, " + required + "}", true},
		{"tags: [money], condition: raftbank.enabled", "tags: {money: false}", false},
	} {
		out, err := templateParent(t, x.values, x.dependency)
		got := parseResources(t, out)["StatefulSet/shop-c1"].has("spec")
		if err != nil || got != x.want {
			t.Errorf("%s with %s renders a bank: %t (%v)", x.dependency, x.values, got, err)
		}
	}
}

func TestBanksOfOneReleaseDoNotSelectEachOther(t *testing.T) {
	const values = "eu: {" + required + "}, us: {%s: us, monitoring: {podMonitor: true}, " + required + "}"
	_, err := templateParent(t, fmt.Sprintf(values, "fullnameOverride"), "alias: eu", "alias: us")
	if err == nil || !strings.Contains(err.Error(), "different values of instanceOverride") {
		t.Errorf("two banks with the same labels: %v", err)
	}
	out, err := templateParent(t, fmt.Sprintf(values, "instanceOverride"), "alias: eu", "alias: us")
	if err != nil {
		t.Fatal(err)
	}
	resources := parseResources(t, out)
	for _, name := range []string{"shop", "us"} {
		selector := resources["Service/"+name+"-http"].at("spec.selector")
		if selector.child("app.kubernetes.io/instance").value != name {
			t.Errorf("%s-http selects %v", name, selector.value)
		}
	}
	resources["PodMonitor/us"].want(t, "spec.podMetricsEndpoints.0.relabelings.1.replacement", "money/us")
}
