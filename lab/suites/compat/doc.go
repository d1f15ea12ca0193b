// Package compat checks that this version keeps the two compatibility promises of docs/reference/formats.md
// for every release:
//
//	go test -tags compat ./lab/suites/compat
//
// With -short, it checks only the oldest and the newest release, apart from the recorded commands and
// corpus, which cost nothing more. It builds only the newest, and runs only that one's session script.
//
// Each directory of testdata that is named by a commit holds what that release did:
//
//	commands.txt      its commands and flags
//	corpus.txt        what it paid for each file of testdata/corpus; see TestCorpus
//	*.script          commands and HTTP requests, each followed by the facts of its answer
//	*.tar.zst         data directories and backups that the script of the same name left behind
//	superseded.txt    facts that a later release contradicts, with the reason
//	*.api             the exported API of packages client, api and raftbanktest, for apidiff
//	python.txt        the public names of an SDK, which lab/suites/clients checks; likewise typescript.txt
//	program/          a Go program that uses them, and its output; its generated declarations.go
//	                  names what the release added with exact types, for the compiler to check
//
// Every recorded fact must still hold. Answers may have more: fields and trailing columns can be
// added. Facts are recorded by running the release itself, and are never edited by hand. To add a
// release, or to record one again after adding lines to its scripts:
//
//	make compat-record COMMIT=1a2b3c4
//
// A new release starts with the scripts and the program of the latest one. Add to the scripts, but
// replace what the program does with what is new, since the earlier programs keep running.
//
// TestAnswers needs no recording: it sends testdata/answers/requests.txt to each release, and again
// after an upgrade. Add a request there whenever a change accepts or refuses something new.
//
// TestOldClientDuringSplit checks the one exception: after a split, clients of 0.2.0 get an error.
//
// # Scripts
//
// A line that starts with a tab is a fact about the step above it. The steps are:
//
//	$ ARGS [< FILE] [> FILE]     run raftbank, in a directory with the files of testdata/files
//	GET URL [BODY]               send an HTTP request; likewise PUT, POST, PATCH and DELETE
//	serve                        start a client server at $HTTP
//	start [N] [FLAGS]            start server N, or all, and wait until the bank is idle
//	launch N [FLAGS]             the same without waiting
//	kill [N]                     kill -9 server N, or all
//	wipe N                       delete the data directory of server N
//	data DIR                     start servers on DIR/N from now on, instead of data/N
//	token FILE                   use this token to see whether the bank is idle
//	nowait, wait                 stop or resume waiting for an idle bank after each step
//	configure 'SETTING'          add a line at the top of the configuration, which is not archived
//	child SHARD                  add a cluster that is split from SHARD, with server 6 at $CHILD
//	fill                         run transfers until every server has a checkpoint
//	pad                          the same through the client server, for a smaller archive
//	pack                         run transfers on C2 until server 4 has packed a history file
//	packed                       fail unless that file is packed
//	store                        see below
//
// For answers that vary from run to run, a step can end with "  # types only" or "  # without PATH".
//
// The steps before "store" run only when recording. They write the archive, which the test unpacks
// instead. If a server refuses that data and names a migration command, the test runs it.
//
// Read first: TestScripts, then the scripts of 2b3a65b.
package compat
