// Package machines tries a bank on three machines: raftbank init --hosts, the files copied, the servers started; then one machine is gone,
// one cut off, one replaced, while clients move money. It runs on Linux as root:
//
//	go test -tags machines -count=1 -v ./lab/suites/machines -delay 2ms
//
// A machine is a network namespace with an /etc/hosts of its own. Nothing of it has a name outside, so that all of it ends with the
// test's process, however that ends. The machines are joined here, frame by frame, since not every kernel can delay packets.
package machines
