// Package laptop tests what a student does first, on the system that the tests run on: the demo, the
// nine-server guide, the labs, and "raftbank start". It needs only Go:
//
//	go test -tags laptop ./lab/suites/laptop
//
// On Linux, it also runs the demo with the slow syncs of a Mac, which needs a C compiler, and the
// guide in PowerShell. ".ci/run laptop" installs those, and repeats the suite under Wine.
package laptop
