package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
	"raftbank/internal/serverapi/opsapi"
)

// statusAnswer is the status of every server, preceded by a summary for operators.
type statusAnswer struct {
	AnyMayStop bool                    `json:"any_server_may_stop" doc:"True if any single server can be stopped now without making an account unavailable."`
	Problems   []string                `json:"problems" nullable:"false" doc:"Descriptions of current problems. Empty if the bank is healthy."`
	Decimals   map[client.Currency]int `json:"decimals,omitempty" doc:"The number of decimal places of each currency that is not in ISO 4217, or that this bank counts differently. It can be 10 s old; to convert an amount, use GET /v1/currencies/{currency}."`
	opsapi.Status
}

// clustersAnswer is what an operator needs to choose a cluster for a split.
type clustersAnswer struct {
	Placement int                      `json:"placement_version"`
	Clusters  []opsapi.ClusterCapacity `json:"clusters" nullable:"false" doc:"The clusters, by number."`
	Forecast  *client.Forecast         `json:"forecast,omitempty" doc:"Present if the query asks for it."`
}

func (a *API) bankRoutes(api huma.API) {
	route(api, huma.Operation{
		OperationID: "getStatus", Method: http.MethodGet, Path: "/v1/status", Summary: "Get the bank's status",
		Description: "Returns every cluster with its leader and the state of its servers, and the progress of a split that is under way.",
	}, []string{codeBusy, codeUnavailable}, a.getStatus)
	route(api, huma.Operation{
		OperationID: "listClusters", Method: http.MethodGet, Path: "/v1/clusters", Summary: "List the clusters with their load and size",
		Description: "Returns each cluster's load, accounts and disk use. It takes about a second, during which the load is measured. " +
			"It fails if no server of some cluster responds.",
	}, []string{codeBusy, codeUnavailable}, a.listClusters)
	route(api, huma.Operation{
		OperationID: "audit", Method: http.MethodPost, Path: "/v1/audits", Summary: "Run an audit",
		Description: "Adds up all accounts at one consistent point in time, while transfers continue. 'ok' is true if the books balance in every currency. " +
			"All responses of the bank are delayed by about one round trip.",
	}, []string{codeBusy, codeUnavailable, codeConfigurations}, a.postAudit)
	a.closingRoutes(api)
	a.pastRoutes(api)
	a.currencyRoutes(api)
}

func (a *API) getStatus(ctx context.Context, _ *struct{}) (*body[statusAnswer], error) {
	s, err := a.bank.Status(ctx)
	if err != nil {
		return nil, problemOf(err)
	}
	out := statusAnswer{Decimals: a.bank.Decimals(), Status: s}
	out.Problems, out.AnyMayStop = s.Health()
	return answer(out)
}

func (a *API) listClusters(ctx context.Context, in *struct {
	Forecast bool `query:"forecast" doc:"Also estimate what splitting each cluster would give. This reads up to 5,000 recent payments."`
}) (*body[clustersAnswer], error) {
	v, err := a.bank.Capacity(ctx)
	if err == nil && v.Error != nil { // its zeros would look like an idle, empty cluster
		err = v.Error
	}
	if err != nil {
		return nil, problemOf(err)
	}
	out := clustersAnswer{Placement: v.Placement, Clusters: v.Clusters}
	if in.Forecast {
		out.Forecast = new(a.bank.Forecast(ctx))
	}
	return answer(out)
}

func (a *API) postAudit(ctx context.Context, _ *struct{}) (*body[client.Audit], error) {
	audit, full := a.limits.audits.take(ctx, "", 1)
	if full != nil {
		return nil, full
	}
	defer audit.release()
	v, err := a.bank.Audit(ctx)
	if err == nil && v.OK == nil && v.Error != nil { // the audit failed before it reached a verdict
		err = v.Error
	}
	if err != nil {
		return nil, problemOf(err)
	}
	return answer(v)
}
