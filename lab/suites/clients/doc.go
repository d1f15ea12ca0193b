// Package clients tests the HTTP API through programs that are generated from docs/openapi.json:
//
//	go test -tags clients ./lab/suites/clients
//
// It needs Python 3.15 or later and Node.js 26 or later, and installs pinned generators, linters
// and schemathesis into a temporary directory. To keep them between runs, add -tools DIR.
//
// For each language, the test generates a client, lints and type-checks the example of
// examples/clients and the driver in testdata, and runs both against a protected bank of real
// processes. A proxy in between fails the test if the driver leaves out an operation, loses
// responses to test the example's retries, and plays a later version with new fields and values.
// Schemathesis then sends generated requests, and compares the responses with the document. For a
// longer run, add -run TestClients/schemathesis -seed 7 -examples 100. After changing a route, update
// the document with go test ./internal/frontend/httpapi -run OpenAPI -rewrite.
//
// Further tests run the examples that use the Python SDK. Those of examples/books,
// examples/importer and examples/lending compare their figures with hledger's, and so need hledger.
//
// TestSDKScenarios runs the table in scenarios_test.go through sdk/python and sdk/typescript. The
// drivers in testdata/sdk only make the calls, faults_test.go is the proxy, and oracle_test.go
// checks the outcomes. The released SDKs run it too, except for scenarios that were fixed later; see
// released_test.go. The table runs again with calls combined into batches. To run a part of it, add
// -run TestSDKScenarios/python-async/capture.
//
// TestSDKAndAPIAdviceCanBeFollowed obeys the answers to every error code in advicerows_test.go, through
// HTTP, Go and both SDKs, against banks in memory. A new code needs a row there. Codes that cannot be
// provoked, such as overflow and internal, come from a proxy, and so do not run in Go.
//
// TestSDKCallsEndByTheirDeadlines makes many calls of one client through a faulty proxy; see -calls.
//
// TestSDKDuringOutages takes out each cluster while an application runs; see -timed-outages.
// TestTransferInDoubt checks what each interface says about an account that waits for such a cluster.
// In TestSDKLeavesAClientServerThatLacksACluster, a cluster is down for only one client server.
//
// TestSDKInHosts runs a shop in real web servers and pools, and compares each of its answers with
// the ledger. With -short, it uses fewer hosts and payments.
//
// Read first: TestClients and TestSDKScenarios.
package clients
