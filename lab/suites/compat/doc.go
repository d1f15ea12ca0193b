// Package compat checks that this version keeps the two compatibility promises of docs/reference/formats.md:
//
//	go test -tags compat ./lab/suites/compat
//
// It builds only the last release. With -short, it opens the data of the oldest and the newest.
//
// # Stored data
//
// Each directory of testdata that is named by a commit holds what that release stored:
//
//	*.script          commands and HTTP requests, each followed by the facts of its answer
//	*.tar.zst         data directories and backups that the script of the same name left behind
//	corpus.txt        what it paid for each file of testdata/corpus; see TestCorpus
//	files.tar.zst     banks in which those files are half paid or half reversed; see TestFilesResume
//	batches.tar.zst   batches that are finished, killed, retried or undone; see TestBatchesContinue
//	answers.tar.zst   a bank that has answered testdata/answers/requests.txt; see TestAnswers
//	webhook.tar.zst   a bank and a sender's position; see TestWebhooksResume
//	setup.tar.zst     generated configurations, a key and tokens; see setup_test.go
//
// Any other archive is described by the test that opens it. Add a request to requests.txt whenever a
// change accepts or refuses something new.
//
// # Programs
//
// testdata/last holds what programs of the last release rely on. Each release replaces it:
//
//	session.script    a script without stored data
//	commands.txt      its commands and flags
//	*.api             the exported API of packages client, api and raftbanktest, for apidiff
//	programs/         Go programs that use them, and their output
//	python.txt        the public names of an SDK, which lab/suites/clients checks; likewise typescript.txt
//
// # Recording
//
// Every recorded fact must still hold, unless testdata/breaks.txt lists it. Answers may have more:
// fields and trailing columns can be added. Facts are recorded by running the release itself, and are
// never edited by hand. To add a release, or to record the last one again:
//
//	make compat-record COMMIT=1a2b3c4
//
// A new release starts with the scripts of the one before. Add what is new to them and to testdata/last,
// and delete the patterns of breaks.txt that the tests then report as unused.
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
