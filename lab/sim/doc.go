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
// package daemon, the HTTP API or Pebble. For those, see docs/internals/testing/real-processes.md.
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
// The first violation ends the run and names its checker. docs/internals/testing/checkers.md lists
// the promise that each checker guards.
//
// # The fault model
//
// At most a minority of a shard's replicas lose their disks, and each block of the history stays
// intact on at least one replica (docs/internals/testing/simulation.md). Crashes, power failures,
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
//	Damaged data    diskdamage.go, lastblock.go, loss.go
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
package sim
