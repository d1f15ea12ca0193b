// Package payrun pays the transfers of a payment file, each at most once however often the file is
// run.
//
// Package payfile has read the file before. A run passes over it twice, one window of lines at a
// time, so its memory does not grow with the file. Call these methods in order: Check, CheckRerun,
// CheckRights, WarnOfRepeat, and then either Preview, or Begin, Send and WriteRejected.
//
// A Reversal pays back what a run paid. It derives the same ids, and also works in windows.
//
// Every request goes through package bank. This package has what depends on the file: its windows,
// its numbering, the order of sending, and the messages.
//
// Read first: bank.FileBatch, which explains how lines get their ids.
package payrun
