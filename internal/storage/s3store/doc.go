// Package s3store is a backup.Store in a bucket of Amazon S3 or of a compatible server.
//
// A draft is kept in a temporary file, and uploaded with one PUT request that carries its length
// and MD5 checksum. An interrupted upload therefore leaves neither an object nor the parts of one.
//
// Every request is retried during an outage (retry.go), and a broken download resumes (download.go).
//
// Package client must not import this package, so that its users do not link the S3 library.
//
// Read first: Open in settings.go.
package s3store
