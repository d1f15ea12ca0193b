package wire

// Kinds of AdminRequest: request body -> reply body.
const (
	AdminStatus    = "status"    // none -> opsapi.ServerStatus
	AdminDatastore = "datastore" // opsapi.DatastoreQuery -> opsapi.ServerDatastore
	AdminExplain   = "explain"   // serverapi.ExplainQuery -> api.ShardTransfer; unlike query.Transfer, also during a replay or an alarm
	AdminInDoubt   = "in-doubt"  // none -> serverapi.ServerInDoubt
	AdminCheck     = "check"     // none -> opsapi.ServerCheck
	AdminFault     = "fault"     // transport.Faults -> the same; only with --allow-faults
	AdminTrace     = "trace"     // trace.Cursor -> trace.Page; only in the demo
	AdminAbandon   = "abandon"   // serverapi.AbandonRequest -> serverapi.AbandonReply
	AdminReplace   = "replace"   // opsapi.ReplaceRequest -> opsapi.ReplaceReply
	AdminGrow      = "grow"      // the steps of a split: see grow.go in package serverapi
	AdminScrub     = "scrub"     // serverapi.ScrubRequest -> serverapi.ScrubReply
	AdminRepair    = "repair"    // serverapi.RepairRequest -> serverapi.RepairReply; also while the server waits for a repair
	AdminAddresses = "addresses" // none -> shard.Addresses; also before the server has joined its cluster

	// AdminHello asks a server for its current keys and revocations. The request has no body. The
	// reply's Body is the frame of the HelloReply that a new connection would get, without Topology and
	// Table. A server answers it outside its event loop, in every state.
	AdminHello = "hello"
)
