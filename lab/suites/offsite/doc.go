// Package offsite tests backups to a real S3-compatible server, and measures what frequent backups
// cost. It needs SeaweedFS's program weed on the PATH, which ".ci/run offsite" installs:
//
//	go test -tags offsite -v ./lab/suites/offsite
//	go test -tags offsite -v ./lab/suites/offsite -run S3/Disaster -every 1m -payers 64
//	go test -tags offsite -v ./lab/suites/offsite -run '^$' -bench . -benchtime 1x -timeout 20m
//
// BenchmarkDistantBucket has its own server, and needs no SeaweedFS.
//
// The servers listen only on loopback, and no test uses the machine's own AWS settings.
package offsite
