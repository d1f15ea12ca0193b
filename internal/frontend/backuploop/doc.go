// Package backuploop takes backups at a fixed interval, for "raftbank backup --every". It decides
// when to take one and what to log, and exports the metrics. The caller supplies the backup itself.
package backuploop
