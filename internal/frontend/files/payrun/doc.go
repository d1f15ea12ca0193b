// Package payrun pays the transfers of a payment file, each at most once however often the file is
// run.
//
// The rule: a line is paid a second time only with --again. A run that cannot be sure sends nothing,
// and prints the command that settles it. numbering.go gives the lines their ids. usedids.go finds
// ids that another batch has used, repeats.go files without such ids that another batch has run, and
// copies.go edited copies of either. rerun.go, undone.go and stillpaid.go check a batch that has run
// or was undone, and advice.go says how to go on. The section below covers refused lines,
// and docs/guide/pay-a-file.md lists what cannot be detected.
//
// Package payfile has read the file before. A run passes over it twice, one window of lines at a
// time, so its memory does not grow with the file. Call these methods in order: Check, CheckRerun,
// CheckRights, Review, and then either Preview, or Begin, Send and FinishReport.
//
// A Reversal pays back what a run paid. It derives the same ids, and also works in windows.
//
// Every request goes through package bank. This package has what depends on the file: its windows,
// its numbering, the order of sending (schedule.go, history.go and holdback.go), and the messages.
//
// Read first: bank.FileBatch, which explains how lines get their ids.
//
// # Refused lines
//
// Each place in a file, or each id in its id column, has a chain of ids (bank.Attempt). A run sends a
// line under the first of them. After a refusal, only a run with Options.Retry goes on to the next,
// with the line that is then in that place. A line is paid at most once, because:
//
//  1. One id of a chain can commit. Before anything is sent under an id, every cluster has promised
//     to apply nothing under the ids before it (useUpEarlier). Had one of those committed, that promise
//     would have failed. This does not depend on what a file or a look-up says, so it holds after a
//     crash, an unknown outcome or a restore, and for concurrent runs.
//  2. A run sends nothing unless every paid or undecided attempt equals the line in its place
//     (applyOwn, compareTexts), and none is beyond the end of the file (followGaps, renumbered.go).
//  3. It sends each other line under the chain of its own place.
//
// By 1, each place has at most one payment. By 2 and 3, that payment is the line in the place. So the
// batch's payments are a subset of the file's lines, however the refused lines were edited or moved.
//
// A retry is never implicit, because the user may have paid the line in another way. So a refusal
// always uses up its id (useUpInvalid), and edits.go stops any other run whose refused lines have changed.
//
// The argument has two limits:
//
//   - Step 2 is a look-up. It misses a run at the same moment whose file has the lines in other places.
//     With an id column, it also misses a paid line that was given another id.
//   - Earlier releases wrote refused lines to a rejected file, which can still be paid; see oldfiles.go.
//     From 0.8.0, such a line names its chain, so 1 applies, and markTaken stops it once a retry may have
//     moved it to another. Before that it had no chain, so a retry takes only the lines that were refused
//     after the marker by which those releases recorded that they write retry ids (markRetryIDs).
package payrun
