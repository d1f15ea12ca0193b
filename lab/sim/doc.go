// Package sim tests raftbank by deterministic simulation. It runs a whole bank in one goroutine,
// injects faults, and checks the bank's promises at every applied entry and every reply. A seed
// decides everything, so any failure can be repeated and traced:
//
//	raftlab sim --seed 42 --seeds 1 --trace
//
// # What is real
//
// The code under test is the production code: the server's event loop, Raft, the ledger, the
// cross-shard protocol, the log and history files, the wire encoding and the client's session.
// The network, the file system, the clocks and the scheduling are simulated, and a table in memory
// replaces Pebble. The simulator therefore cannot find data races, or bugs in the TCP transport,
// package daemon, the HTTP API or Pebble. For those, see docs/internals/testing.md.
//
// # Terms
//
// The files assume these terms. docs/internals/glossary.md defines the protocol's other terms.
//
//   - The nemesis is the part of the simulator that injects faults.
//   - A content is one distinct operation, such as a transfer, that the workload has created.
//     Several contents may share an id. A submission is one request by a client, so a content that
//     is retried has several submissions.
//   - A shard's truth (shardTruth) is the checker's own copy of the shard, which no fault can
//     reach. It includes the reference model, an independent ledger that predicts each result.
//   - An entry is an element of a shard's Raft log. Applying it adds rows to the shard's history.
//   - The participants of a transfer are the shards that store its accounts. Each of them votes yes
//     or no. After a yes vote, the transfer is prepared there until it commits or aborts.
//   - A fact is what a shard permanently asserts about a transfer: YES, ABORTED or COMMITTED. A
//     certificate is a fact that the shard has signed. Clients carry certificates between shards.
//   - A cluster is the Raft group of servers that stores one shard.
//   - A transfer has one or more parts, each with a payer, a payee and an amount. Its text is its
//     reference and metadata, which can be erased later.
//   - A hold sets money aside in the payer's account until it is released or expires. A capture is
//     a transfer that is paid from a hold.
//   - Company accounts, such as @world and @fees, belong to the bank and exist on every shard.
//   - Founding accounts are the numbered accounts that the bank starts with. The clerks are the
//     part of the workload that opens and uses named accounts, which the card workload calls
//     wallets.
//   - An account's floor is the lowest balance that its credit line allows, and its cap is its
//     maximum balance. A sweep is a transfer of all that an account can pay.
//   - A cut is the position in a shard's log at which an audit takes its snapshot. In the network
//     faults, to cut a link is to disconnect it.
//   - A format level is a number that determines which features a shard may use. An upgrade raises
//     it. Constants such as ledger.LevelFacts and ledger.LevelNames are format levels.
//   - A split moves accounts from a shard, the parent, to a new shard, the child. It creates a new
//     version of the placement table, which assigns accounts to shards.
//   - To draw a value is to choose it at random, from a stream that the seed determines.
//
// # Terms for time
//
//   - True time is the simulator's own time: world.now, in microseconds since the run began. Each
//     server has a wall clock, which faults can set wrong (clocks.go).
//   - A turn is one iteration of a server's event loop. Timeouts are counted in ticks, which last
//     50 ms in a server and 10 ms in a client.
//   - A shard's clock is the latest timestamp in its log. It decides when holds expire.
//   - A row is dated with the shard's book time: the shard's clock, or the latest commit time that
//     the shard has recorded if that is later.
//   - A transfer's commit time is the time of its latest vote, so all participants agree on it. A
//     transfer is timed if it has a commit time, which requires that all its votes were cast at
//     ledger.LevelFacts or higher.
//   - A moment is final on a shard once no further transfer can commit there with that time or an
//     earlier time (docs/internals/protocol/commit-time.md).
//   - An effective date is the calendar day on which a client asks a payment to count in reports.
//
// # Terms for storage
//
//   - Data is durable once it is certain to survive a power failure. A torn write is a write of
//     which only some sectors survived.
//   - The Raft log is stored in files called segments. A segment's number is its generation, and it
//     consists of checksummed blocks.
//   - The history is the permanent record of what a shard has decided. It has its own files, which
//     consist of blocks of 31 rows.
//   - A checkpoint is a shard's state at one log index, saved on disk. A starting server loads its
//     checkpoint and replays the log after it. A replica that is too far behind fetches a peer's
//     checkpoint (Raft's snapshot) and installs it.
//   - A state directory contains a checkpoint and its history. diskdamage.go shows the layout.
//   - A server refuses its disk when it exits because it has found its data damaged or outdated.
//   - A server is in doubt after it has discarded the unreadable last block of its log, because it
//     may lack entries that it has acknowledged (lastblock.go).
//
// # A run
//
//  1. The seed determines a plan: the bank's size, the load, and the kinds and rates of faults.
//  2. In the safety phase, clients work while the nemesis injects faults. The bank may be
//     unavailable, but must never give a wrong answer.
//  3. In the liveness phase, the faults stop, and the bank must settle (become healthy and idle)
//     within a time limit. In half of the seeds, a minority of each shard's servers may stay faulty
//     until the other servers have settled.
//  4. The final checks examine the whole history.
//
// The first violation ends the run and names its checker. docs/internals/simulation.md lists the
// promise that each checker guards.
//
// In three seeds of ten, every message takes at least 6 to 15 ms, so that leaders keep several
// entries in flight. Most seeds have transfers over three or more shards, with payers on several.
//
// # What a run counts
//
// A fault is counted when it takes effect. Killing a server that is already down counts nothing,
// and neither does damage that the fault model forbids. I/O faults count once for each operation
// that they hit. "at-split" counts the aimed faults that took effect at once, and "beyond" counts
// the disks that were damaged beyond the fault model.
//
// Faults may defeat every query of a run's clients. The checkers "past" and "books" therefore also
// query the shards' final states, and fail if they cannot compare the results. The exceptions are
// an unfinished upgrade from format level 1, damage beyond the fault model, and an audit that waits
// for a prepared transfer. The report counts both the comparisons and these exceptions.
//
// # What other tests cover
//
//   - TestSplitsChangeNoAnswer compares every kind of read, including searches, between a bank that
//     splits and one that does not.
//   - Package store's tests crash at every file operation of packing, erasing and repairing.
//   - The tests of packages transport and replica check the rights.
//   - The checker "ids" leaves out a payment that a faulty client has sent straight to a server,
//     because it has no ticket. Without Options.IDCheck, clients act as with --skip-id-check.
//   - No leader proposes finish(commit) of an unknown transfer, so a unit test covers that rare line.
//
// Some faults occur only if --faults names them. These flags of go test run three of them longer:
//
//	-run Scarce -scarce-seeds 100
//	-run SlowDisks -slow-disk-handovers 100
//	-run KeyChanges -key-seeds 100
//
// # The fault model
//
// At most a minority of a shard's replicas lose their disks, and each block of the history stays
// intact on at least one replica (docs/internals/simulation.md). Crashes, power failures,
// partitions and wrong clocks may hit any number of servers.
//
// Some seeds exceed this model on purpose. With plan.beyond, the bank may stop but must stay
// correct. loss.go destroys committed data, and every server with evidence of the loss must
// detect it.
//
// # How the simulator is tested
//
// Package planted has deliberate bugs that the checkers must catch. marks.go lists rare paths of
// the product that some seed must reach. Tests compare the trace hashes of repeated runs; a trace
// hash covers the messages, the disk operations and the results of applied entries.
//
// # Invariants of the simulator
//
//   - The same seed and options give the same trace hash in every process. No code reads a real
//     clock or depends on the order of a map.
//   - Raft draws its election timeouts from crypto/rand.Reader, which Run replaces. A process can
//     therefore run only one simulation at a time.
//   - Messages on the network are encoded and decoded, so simulated processes share no memory.
//   - A server that crashes loses its memory. A power failure may also lose unsynced writes.
//   - An option that is off, such as Options.Splits, draws no random numbers, so a change to its
//     code does not affect the runs without it.
//
// # Files
//
// Read Run in world.go first, then server.go, faults.go and check.go.
//
//	The run         world.go, plan.go, random.go, topology.go, report.go, story.go (--trace)
//	Processes       server.go, clientproc.go
//	Environment     network.go, disk.go, diskfile.go, store.go, clocks.go
//	Faults          faults.go (the list), nemesis*.go, linger.go, install.go, slow*.go
//	Damaged data    diskdamage.go, lastblock.go, lostblock.go, loss.go
//	Faulty clients  liar.go, garbage.go
//	Operations      replace.go, returned.go, levels.go (upgrades)
//	Workload        workload*.go, clerks.go, and a file per feature, such as refunds.go
//	Checkers        checks.go (the list), check*.go
//	Model           ref*.go, except refund*.go: an independent ledger to compare results with
//	Scenarios       steadybank_test.go, scenarios_test.go: scripted faults instead of random ones
//
// The optional parts of a run are in these files:
//
//	Options.Splits   grow.go, operator.go, nemesissplit.go, checksplit.go
//	Options.IDCheck  reuse.go, checkids.go
//	Options.Rot      rot.go, historyfiles.go, checkhistory.go
//	Options.Books    accountant.go, terms.go, trial.go, checkbooks.go
//	Options.Cards    cards.go, checkcards.go
//	Options.Actors   actors.go
//	Options.Conditions  conditions.go, checkconditions.go
package sim
