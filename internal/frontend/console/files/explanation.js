// The questions and answers below the page "Consensus", and below a saved recording.

import { card, el } from "./dom.js";

export function explanation() {
  /** @param {string} question @param {string} answer */
  const item = (question, answer) => el("div", {}, el("h3", {}, question), el("p", {}, answer));
  return card("How to read this page", null, el("div", "questions",
    item("When is a log entry committed?", "Each cluster has one shard of the accounts, and keeps one Raft log. Its leader, which is elected for a numbered term, appends an entry and sends it " +
      "to the followers. An entry of the leader's term is committed once two of the three servers have it on disk, and so are all entries before it. " +
      "Until then, a new leader may overwrite it. In the diagram, a server's lane is wide and blue while it acts as a leader."),
    item("What is a split vote?", "A server has one vote in each term, and a candidate gives it to itself. If two servers become candidates at almost the same time, " +
      "and the third is away, neither gets a majority. That term has no leader. Election timeouts are random, so one of them usually tries the next term first, and wins."),
    item("When is a transfer committed?", "Within a cluster, a transfer commits with its log entry. Between clusters, the client coordinates two-phase commit: " +
      "PREPARE asks the payer's and the payee's cluster to vote, and the transfer is committed at the moment when both have committed a YES to their logs. " +
      "FINISH only tells them afterwards. Servers sign their votes, so that a client cannot forge one."),
    item("When does the money move?", "A YES vote moves nothing yet. It reserves the amount on the payer's account, which cannot spend it again, and marks it as pending on the payee's. " +
      "When a cluster commits the outcome, it changes the balance or releases the amount. " +
      "The table shows each account as its cluster has applied it. Followers apply the same entries a moment after their leader."),
    item("Why does a dead coordinator block nothing?", "In the textbook protocol, only the coordinator knows the decision. Here the votes are the decision, " +
      "and they are replicated. A cluster that gets no FINISH asks the other for its vote after one second. " +
      "After five, it asks the other to vote NO unless it has voted."),
    item("What does block?", "A cluster without a majority does. It can commit nothing, so its accounts can neither pay nor be paid. " +
      "If the other cluster has voted YES and cannot learn this cluster's vote, it may neither commit nor abort: " +
      "the amount stays reserved until the majority is back. Transfers among the other clusters continue."),
    item("Is this a simulation?", "No. Every step and every amount was recorded by a real server process, apart from the faults, which were injected on this page or in the demo's shell. " +
      "Retries are folded into one arrow, as in ×3. Heartbeats, reads and the replication of bookkeeping entries, such as the greetings between clusters after an election, are not drawn.")));
}
