//go:build chart

package chart

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
)

func TestLint(t *testing.T) {
	for _, values := range []string{"", allServices, restoring} {
		if _, err := helm(t, values, "lint", "--strict"); err != nil {
			t.Error(err)
		}
	}
}

func TestValuesInTheGuideRender(t *testing.T) {
	guide := readFile(t, "../../../docs/operate/kubernetes.md")
	blocks := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(guide, -1)
	if len(blocks) == 0 {
		t.Fatal("the guide has no values")
	}
	for _, block := range blocks {
		render(t, block[1])
	}
}

func TestMistypedAndContradictoryValuesAreRefused(t *testing.T) {
	for _, x := range []struct{ values, says string }{
		{`image: {repository: ""}`, "image.repository is required"},
		{`image: {repository: "registry.example/raftbank:1"}`, "repository"},
		{`keySecret: ""`, "keySecret is required"},
		{`fullnameOverride: a.b`, "must begin with a letter"},
		{`backups: {to: "s3://a/b"}`, "backups"},
		{`servers: {volume: {siz: 1Gi}}`, "siz"},
		{`founding: "false"`, "founding"},
		{`serversPerCluster: 2`, "serversPerCluster"},
		{`servers: {env: {RAFTBANK_ALLOW_FOUNDING: "true"}}`, "RAFTBANK_ALLOW_FOUNDING"},
		{`numberedAccounts: {perCluster: 1, openingBalance: 9007199254740993}`, "openingBalance"},
		{`numberedAccounts: {openingBalance: 5}`, "needs numberedAccounts.perCluster"},
		{`splits: [C2]`, "C2 cannot be split from C2"},
		{`founding: true, splits: [C1]`, "cannot be combined"},
		{`founding: true, restore: {from: "s3://a/b"}`, "cannot be combined"},
		{`http: {plain: true, tlsSecret: a}`, "cannot be used together"},
		{`http: {rights: [read], tokenSecret: a}`, "does not limit"},
		{`http: {sso: {audience: a}}`, "needs issuer, audience and groups"},
		{`http: {sso: {issuer: "http://login.example"}}`, "/http/sso/issuer"},
		{`http: {sso: {groups: {a: [all]}}}`, "/http/sso/groups/a"},
		{`backup: {to: /backups/a}`, "need each other"},
		{`backup: {to: "s3://a/b", claim: a}`, "need each other"},
		{`backup: {to: /tmp/a, claim: a}`, "does not match"},
		{`backup: {envSecret: a}`, "no backups would be taken"},
		{`prune: {schedule: "@daily"}`, "needs backup.to"},
		{`prune: {schedule: daily}`, "/prune/schedule"},
		{`prune: {deadlineSeconds: 0}`, "/prune/deadlineSeconds"},
		{`prune: {keep: {days: 3}}`, "days"},
		{`prune: {keep: {within: 3m}}`, "within"},
		{`prune: {keep: {daily: 3}}`, "would not be pruned"},
		{`prune: {schedule: "@daily"}, backup: {to: "s3://a/b", recipients: [age1a]}`, "set both"},
		{`prune: {schedule: "@daily", identitySecret: a}, backup: {to: "s3://a/b"}`, "set both"},
		{`restore: {from: "s3://a/b", nodes: [a, b]}`, "at least 3 nodes"},
		{`restore: {from: "s3://a/b", nodes: [a, b, a]}`, "/restore/nodes"},
		{`webhooks: {claim: a}`, "no events would be sent"},
		{`restore: {from: /backups/a}`, "need each other"},
		{`restore: {survivors: [a]}`, "needs restore.from"},
		{`restore: {from: "s3://a/b", survivors: [""]}`, "/restore/survivors"},
		{`restore: {from: "s3://a/b", survivors: [a]}, backup: {to: "s3://a/c", recipients: [age1a]}`, "to encrypt the backup"},
		{`restore: {from: "s3://a/b", point: a}`, "restore.time"},
		{`restore: {from: "s3://a/b"}, backup: {to: "s3://a/b"}`, "needs a new location"},
	} {
		t.Run(x.says, func(t *testing.T) {
			t.Parallel()
			if _, err := helm(t, "{"+x.values+"}", "template", "bank"); err == nil || !strings.Contains(err.Error(), x.says) {
				t.Errorf("%s: %v", x.values, err)
			}
		})
	}
}

// parseConfig loads the rendered bank.toml as a server does.
func parseConfig(t *testing.T, resources map[string]node) (*shard.Topology, config.Storage) {
	t.Helper()
	text := fmt.Sprint(resources["ConfigMap/bank-config"].at("data").child("bank.toml").value)
	topology, storage, err := config.Parse([]byte(text), "bank.toml")
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return topology, storage
}

func TestDefaultIsOneEmptyClusterThatMayNotBeFounded(t *testing.T) {
	resources := render(t, "")
	topology, _ := parseConfig(t, resources)
	if !topology.Empty() || len(topology.Clusters) != 1 || len(topology.Servers()) != 3 {
		t.Error(config.Format(topology))
	}
	resources["ConfigMap/bank-config"].want(t, "data.founding", "false")
}

func TestLargeNumbersStayExact(t *testing.T) {
	var want config.Storage
	var entries []string
	for _, f := range want.Fields() {
		*f.Value = f.Max
		entries = append(entries, fmt.Sprintf("%s: %d", f.Key, f.Max))
	}
	for _, balance := range []string{`999999999999999`, `"9007199254740993"`} {
		topology, storage := parseConfig(t, render(t, fmt.Sprintf(`
clusters: 2
numberedAccounts: {perCluster: 2000000, openingBalance: %s, currency: BTC}
decimals: {BTC: 8}
label: Zürich "2"
bankAccounts: ["@salaries"]
servers: {storage: {%s}}`, balance, strings.Join(entries, ", "))))
		if storage != want {
			t.Errorf("the storage settings are %+v, want %+v", storage, want)
		}
		text := config.Format(topology)
		for _, part := range []string{strings.Trim(balance, `"`), "2000001-4000000", "BTC = 8", "@salaries", `label = "Zürich \"2\""`} {
			if !strings.Contains(text, part) {
				t.Errorf("the configuration lacks %s:\n%s", part, text)
			}
		}
	}
}

func TestEveryConfiguredServerIsAPod(t *testing.T) {
	resources := render(t, "{clusters: 2, serversPerCluster: 5, splits: [C2, C3], clusterDomain: k8s.example}")
	topology, _ := parseConfig(t, resources)
	if len(topology.Clusters) != 4 || topology.Cluster(4).Parent != 3 {
		t.Fatal(config.Format(topology))
	}
	for _, c := range topology.Clusters {
		name := fmt.Sprintf("bank-c%d", c.Shard)
		set := resources["StatefulSet/"+name]
		set.want(t, "spec.ordinals.start", c.Servers[0].ID.String())
		set.want(t, "spec.replicas", "5")
		for _, s := range c.Servers {
			// The address is that of a Service for this pod alone, which a restart does not change.
			pod := fmt.Sprintf("%s-%d", name, s.ID)
			require.Equal(t, pod+".money.svc.k8s.example.:9001", s.Addr)
			service := resources["Service/"+pod]
			require.Equal(t, pod, service.at("spec.selector").child("statefulset.kubernetes.io/pod-name").value)
			require.False(t, service.has("spec.clusterIP"))
			service.want(t, "spec.publishNotReadyAddresses", "true")
		}
	}
}
