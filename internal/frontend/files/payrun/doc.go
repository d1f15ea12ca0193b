// Package payrun pays the transfers of a payment file, each at most once however often the file is
// run.
//
// The rule: a line is paid a second time only with --again. A run that cannot be sure sends nothing,
// and prints the command that settles it. numbering.go gives the lines their ids. usedids.go finds
// ids that another batch has used, repeats.go files without such ids that another batch has run, and
// copies.go edited copies of either. rerun.go, undone.go and stillpaid.go check a batch that has run
// or was undone, and advice.go says how to go on. The section below covers refused lines,
// and docs/reference/file-batches.md lists what cannot be detected.
//
// Package payfile has read the file before. A run passes over it twice, one window of lines at a
// time, so its memory does not grow with the file. Call these methods in order: Check, CheckRerun,
// CheckRights, Review, and then either Preview, or Begin, Send and WriteRejected.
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
// A refused line has a chain of ids (bank.Attempt), which begins with the id that its batch gave it.
// Every rejected file, of whichever generation, names that first id in the line's retry_id. The line
// is paid at most once, because:
//
//  1. It has one chain. The chain depends only on the first id, and not on the batch, the position or
//     the content of a retry. Package payfile refuses a damaged or repeated retry_id, and origin.go a
//     missing one. The original file sends nothing but the first id.
//  2. One id of a chain can commit. Before anything is sent under an id, every cluster has promised
//     to apply nothing under the ids before it (useUpEarlier). Had one of those committed, that promise
//     would have failed. This does not depend on what a file or a look-up says, so it holds after a
//     crash, an unknown outcome or a restore, and for concurrent runs.
//  3. An id pays once. A run asks every cluster about it first, and sends no other content under an id
//     that is committed or unfinished.
//
// Following a chain (retries.go) only chooses the id to try, and keeps the reports true: a line whose
// chain has committed is reported, and reversed, as the payment that was made. For that it must be the
// refused line or its correction; see applyRetried.
//
// The argument has two limits:
//
//   - Without an id column, the first id is a position in the original file. If the bank has not stored
//     a refused line's content, moving the line there can give it a second chain. moved.go stops the
//     run where that leaves a trace.
//   - Releases up to 0.7.0 identified a retry by its place in the batch that NextAttempt names. A line
//     must never be offered in both ways, so only a batch that was marked at its start (markRetryIDs)
//     writes retry ids. For a bank-wide id, which batches share, its bank.Claim decides; see offers.go.
//     An older client can still write a marked batch's lines without them; origin.go refuses its file.
package payrun
