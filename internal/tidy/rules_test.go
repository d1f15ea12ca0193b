package tidy

import "strings"

// layer says what a package may import.
type layer struct {
	// Pure packages do no I/O, read no clock, draw no randomness, start no goroutine and take no lock.
	Pure bool
	// Ordered packages may do I/O, but walk no map where the order could show, as pure ones.
	Ordered bool
	// Own lists the packages of this module that it may import, as directories.
	Own []string
	// Outside lists prefixes of third-party imports. Only pure packages are held to it.
	Outside []string
	// Allow lists imports that a pure package may have all the same.
	Allow []string
}

// layers is the picture of docs/ARCHITECTURE.md: arrows point inward only. Tests are free.
var layers = map[string]layer{
	"internal/invariant": {Pure: true, Allow: []string{"sync/atomic"}}, // the register of reached lines
	"internal/planted":   {Pure: true},                                 // the bug of a process is state, in builds with the tag alone
	"internal/api":       {Pure: true},
	"internal/shard":     {Pure: true, Own: own("invariant")},
	"internal/ledger": {Pure: true, Own: own("invariant", "planted", "shard"), Outside: []string{"github.com/oklog/ulid/", "github.com/tidwall/btree"},
		// The seed keeps clients from choosing ids that collide; no result depends on it.
		Allow: []string{"hash/maphash"}},
	"internal/txn":  {Pure: true, Own: own("invariant", "planted", "shard", "ledger")},
	"internal/wire": {Pure: true, Own: own("invariant", "planted", "shard", "ledger", "txn")},
	"internal/raftgroup": {Pure: true, Own: own("invariant", "planted", "shard", "ledger", "wire"),
		Outside: []string{"go.etcd.io/raft/v3", "google.golang.org/protobuf/proto"}},
	"internal/view": {Pure: true, Own: own("shard", "ledger", "wire", "api", "raftgroup")},
	"internal/replica": {Pure: true, Own: own("invariant", "planted", "shard", "ledger", "txn", "wire", "api", "raftgroup", "view"),
		Outside: []string{"go.etcd.io/raft/v3"}},
	"internal/session": {Pure: true, Own: own("invariant", "planted", "shard", "ledger", "txn", "wire")},

	"internal/config":    {Own: own("shard", "textenc")},
	"internal/datadir":   {Own: own("textenc", "shard", "txn")},
	"internal/raftlog":   {Own: own("invariant", "planted", "datadir")},
	"internal/store":     {Own: own("invariant", "planted", "shard", "ledger", "wire", "datadir", "raftlog")},
	"internal/backup":    {Own: own("api")},
	"internal/restore":   {Own: own("api", "shard", "ledger", "config", "backup", "datadir", "raftlog", "store", "legacy")},
	"internal/legacy":    {Own: own("shard", "ledger", "datadir", "raftlog", "store")},
	"internal/keys":      {Own: own("txn", "textenc")},
	"internal/transport": {Own: own("invariant", "shard", "ledger", "txn", "wire", "keys")},
	// It reaches the disk through the rooms below, and nothing else of the world.
	"internal/server": {Pure: true, Own: own("planted", "shard", "ledger", "wire", "raftgroup", "replica", "datadir", "raftlog", "store")},
	"internal/node":   {Own: own("iso4217", "shard", "ledger", "txn", "wire", "api", "raftgroup", "replica", "datadir", "raftlog", "store", "server", "transport", "keys")},
	"client":          {Own: own("iso4217", "invariant", "shard", "ledger", "txn", "wire", "api", "session", "transport", "clienthook", "keys", "backup", "config", "excerpt")},
	// What tests, the demo and the command line may do with a client, and others may not.
	"internal/clienthook": {Own: own("shard", "ledger", "txn", "wire", "api", "transport")},
	// The bank over HTTP, through the public client.
	"internal/httpapi": {Own: append(own("safetext", "excerpt", "textenc"), "client")},

	"internal/iso4217": {},
	// Tables of payments and accounts, and the temporary storage that they are read into.
	"internal/payfile": {Own: append(own("shard", "spool", "textenc"), "client")},
	"internal/spool":   {},

	"internal/excerpt":  {Pure: true},
	"internal/safetext": {Pure: true},
	"internal/workbook": {},
	"internal/textenc":  {},
	// The bank in a browser.
	"internal/console": {Own: []string{"client"}},
	// What commands print beside the client's own answers.
	"internal/report": {Own: []string{"client"}},
	// Load and its measurement, through the public client.
	"internal/loadtest": {Own: append(own("shard", "ledger", "report", "clienthook", "buildinfo"), "client")},
	// The page of the deprecated bench --report.
	"internal/benchpage": {Own: own("report")},
	"internal/cli": {Own: append(own("payfile", "spool", "safetext", "workbook", "benchpage", "buildinfo", "invariant", "planted", "shard", "ledger", "txn", "api", "report", "clienthook", "config", "node", "loadtest", "transport", "wire", "freeport", "httpapi", "console", "keys", "datadir", "backup", "restore", "legacy", "excerpt", "textenc"),
		"client", "examples")},
	"cmd/raftbank":      {Own: own("cli")},
	"examples":          {},
	"examples/wallet":   {Own: []string{"client"}},
	"examples/gen":      {Own: own("shard", "ledger", "config", "cli")},
	"internal/tidy":     {},
	"internal/freeport": {},

	// The version of this build.
	"internal/buildinfo": {},

	// The laboratory may import the whole product; nothing of the product imports it. The search is Porcupine's: it starts
	// goroutines and looks at the time, its verdict does not depend on either.
	"lab/linear":      {Pure: true, Own: []string{"client"}, Outside: []string{"github.com/anishathalye/porcupine"}},
	"lab/sessiontest": {},
	"lab/clienttest":  {},
	"lab/sim":         {Ordered: true},
	"lab/bench":       {},
	"lab/recorder":    {},
	"lab/cli":         {},
	"lab/process":     {},
	"lab/certs":       {},
	"lab/e2e":         {},
	"lab/chaos":       {},
	"lab/upgrade":     {},
	"lab/compat":      {},
	"lab/browser":     {},
	"lab/clients":     {},
	"lab/machines":    {},
	"lab/packages":    {},
	"lab/install":     {},
	"cmd/raftlab":     {},

	"lab/deprecated/linear": {},
}

// isLab reports whether a directory belongs to the laboratory.
func isLab(dir string) bool { return strings.HasPrefix(dir, "lab/") || dir == "cmd/raftlab" }

func own(names ...string) []string {
	dirs := make([]string, len(names))
	for i, n := range names {
		dirs[i] = "internal/" + n
	}
	return dirs
}

// impure lists what a pure package must not import. An entry stands for everything below it too.
var impure = []string{
	"time", "os", "net", "sync", "context", "log", "math/rand", "crypto/rand", "hash/maphash",
	"syscall", "unsafe", "runtime", "embed",
}
