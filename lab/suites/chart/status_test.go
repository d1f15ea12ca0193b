//go:build chart

package chart

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyTheStatusServiceReachesUnreadyHTTPPods(t *testing.T) {
	resources := render(t, "http: {plain: true, service: {port: 80}}")
	api := resources["Service/bank-http"]
	status := resources["Service/bank-status"]

	require.Equal(t, "true", status.text("spec.publishNotReadyAddresses"))
	require.False(t, api.has("spec.publishNotReadyAddresses"))
	require.Equal(t, api.text("spec.selector"), status.text("spec.selector"))
	require.Equal(t, api.text("spec.ports"), status.text("spec.ports"))
}

func TestStatusServiceIsNotPublishedWithTheAPI(t *testing.T) {
	resources := render(t, "http: {service: {type: LoadBalancer, annotations: {hostname: bank.example}}}")
	api := resources["Service/bank-http"]
	status := resources["Service/bank-status"]

	require.Equal(t, "LoadBalancer", api.text("spec.type"))
	require.Equal(t, "ClusterIP", status.text("spec.type"))
	require.False(t, status.has("metadata.annotations"))

	// A ServiceMonitor that selects the API's Service by its labels must not find both.
	require.NotEqual(t, api.text("metadata.labels"), status.text("metadata.labels"))
}

func TestStatusServiceExistsOnlyWithHTTPPods(t *testing.T) {
	require.NotContains(t, render(t, "http: {enabled: false}"), "Service/bank-status")
	require.NotContains(t, render(t, restoring), "Service/bank-status")
}

func TestStatusServiceHasAValidNameInTheLongestRelease(t *testing.T) {
	const maxNameBytes = 63 // of a Service
	longest := strings.Repeat("a", 40)
	name := longest + "-status"

	require.Contains(t, render(t, "fullnameOverride: "+longest), "Service/"+name)
	require.LessOrEqual(t, len(name), maxNameBytes)
}
