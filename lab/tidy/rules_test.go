package tidy

import (
	"slices"
	"strings"
)

// pure lists the packages that do no I/O, read no clock, draw no randomness, start no goroutine and
// take no lock. Each may import other pure packages, the standard library except for impure, and the
// paths that begin with one of its exceptions. Test files are exempt.
var pure = map[string][]string{
	"internal/support/codec":     nil,
	"internal/support/invariant": {"sync/atomic"}, // to record which marked lines were reached
	"internal/support/mix":       nil,
	"internal/support/quota":     nil,
	"internal/text/excerpt":      nil,
	"internal/text/safetext":     nil,

	"internal/core/accounts": {"github.com/tidwall/btree"},
	// The seed of maphash keeps clients from choosing ids that collide; no result depends on it.
	"internal/core/ledger": {"github.com/oklog/ulid/", "github.com/tidwall/btree", "github.com/cespare/xxhash/v2", "hash/maphash"},
	"internal/core/shard":  nil,
	"internal/core/txn":    nil,
	"internal/core/wire":   nil,

	"api":                        {"time", "raftbank/internal/text/iso4217"},
	"internal/serverapi":         nil,
	"internal/serverapi/errcode": nil,
	"internal/serverapi/opsapi":  {"time"},
	"internal/serverapi/query":   nil,

	"internal/server/raftgroup":    {"go.etcd.io/raft/v3", "google.golang.org/protobuf/proto"},
	"internal/server/replica":      {"go.etcd.io/raft/v3"},
	"internal/server/restorepoint": nil,
	"internal/server/view":         {"github.com/tidwall/btree"},
	// These access the disk through the storage packages, and do no other I/O.
	"internal/server/eventloop": {"raftbank/internal/storage/"},
	"internal/server/repair":    {"raftbank/internal/storage/"},

	"internal/client/chart":     nil,
	"internal/client/growth":    nil,
	"internal/client/lane":      nil,
	"internal/client/netting":   nil,
	"internal/client/pastaudit": nil,
	"internal/client/refund":    nil,
	"internal/client/route":     nil,
	"internal/client/session":   nil,

	// Porcupine starts goroutines and reads the clock, but its verdict depends on neither.
	"lab/linear":  {"raftbank/client", "github.com/anishathalye/porcupine"},
	"lab/planted": {"embed", "sync"}, // to parse its own files once
}

func isPure(dir string) bool {
	_, listed := pure[dir]
	return listed
}

// isOrdered reports whether a package must not depend on the iteration order of maps.
func isOrdered(dir string) bool { return isPure(dir) || dir == "lab/sim" }

// folders lists the folders from the bottom up. A package imports only from its own folder
// and from earlier ones.
var folders = []string{
	"internal/support", "internal/text", "internal/core", "api", "internal/serverapi", "internal/config", "internal/network",
	"internal/storage", "internal/server", "internal/client", "client", "internal/opsclient", "internal/bank",
	"internal/frontend", "raftbanktest", "cmd", "packaging", "examples", "lab",
}

// height returns the position of a package's folder in folders, or -1 if it is in none.
func height(dir string) int {
	if dir == "examples" { // only embedded files
		return 0
	}
	if isLab(dir) {
		dir = "lab"
	}
	return slices.IndexFunc(folders, func(f string) bool { return strings.HasPrefix(dir+"/", f+"/") })
}

// impure lists the packages that a pure package must not import. Each entry includes its
// subpackages.
var impure = []string{
	"time", "os", "net", "sync", "context", "log", "math/rand", "crypto/rand", "hash/maphash",
	"syscall", "unsafe", "runtime", "embed",
}

// isLab reports whether a directory belongs to the laboratory.
func isLab(dir string) bool { return strings.HasPrefix(dir, "lab/") || dir == "cmd/raftlab" }
