// Package chaos runs a bank of nine real server processes under mixed faults drawn from a seed, with several clients
// at work, and checks afterwards what everybody was told against what the bank holds.
//
// The faults stay within what the bank promises to bear: one server of each cluster at a time, or all servers of a
// cluster or of the bank killed and started again. It runs on Linux, with the build tag chaos:
//
//	go test -tags chaos -count=1 -timeout 30m -v ./lab/suites/chaos -duration 5m -seed 1
//
// The seed draws the plan; processes and clocks are real, so that a seed does not repeat a run exactly.
//
// # Faults
//
//   - kill -9 of one server, a whole cluster or all nine: on average at least one server every 5 s.
//   - A server is paused, and resumed later.
//   - Servers are partitioned, or their messages are delayed, dropped or duplicated.
//   - A client's connection is slowed, held back, or broken in the middle of a frame.
//   - A directory is wiped, or a bit of the log is flipped. The server must stay out of its cluster
//     until its intact directory is put back.
//   - A disk is full. The server must exit, and work again once there is space.
//   - A client is killed at a crash point, while others try to complete its transfer.
//   - A client abandons an audit while the servers are withholding replies for it.
//
// # What must hold
//
//   - In a run of a minute or longer, every kind of fault occurs.
//   - Every completed audit reports exactly the bank's opening total.
//   - A cluster acknowledges transfers again within two minutes of the end of a fault.
//   - At the end, no transfer is prepared, all replicas agree, the bank matches the clients'
//     responses, and every account's history is linearizable.
//   - No server has grown by more than 26 goroutines, 36 open files or 256 MiB of memory.
//
// With a planted bug, the test must fail:
//
//	go test -tags chaos -overlay "$(go run ./lab/planted/mutate /tmp/planted)" ./lab/suites/chaos -plant stale-read
//
// # Splits
//
// TestSplits grows banks with raftbank grow while old and new servers, a client and grow itself are killed.
// It then sends every payment again and compares every balance:
//
//	go test -tags chaos -count=1 -timeout 30m -v ./lab/suites/chaos -run TestSplits -splits 50
package chaos
