// Package payrun pays the transfers of a payment file, each at most once however often the file is
// run.
//
// The rule: a line is paid a second time only if the user asked for that, with --again, a new batch
// name of their own, or a printed command that says it pays again. Where compatibility or missing
// knowledge forbids a refusal, the run warns before it sends anything. repeats.go and rerun.go apply
// the rule to other batches, and retries.go to the file of refused lines.
//
// Package payfile has read the file before. A run passes over it twice, one window of lines at a
// time, so its memory does not grow with the file. Call these methods in order: Check, CheckRerun,
// CheckRights, Warn, and then either Preview, or Begin, Send and WriteRejected.
//
// A Reversal pays back what a run paid. It derives the same ids, and also works in windows.
//
// Every request goes through package bank. This package has what depends on the file: its windows,
// its numbering, the order of sending, and the messages.
//
// Read first: bank.FileBatch, which explains how lines get their ids.
package payrun
