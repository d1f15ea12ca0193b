// Package seaweed runs SeaweedFS, an S3-compatible server, for tests. Its program weed must be on
// the PATH. It listens on loopback, and sends no telemetry.
package seaweed
