// The page "Consensus". In the demo, it replays what the servers recorded after each action.
// It never requests /demo, because that starts the marketplace.

import { find, get } from "./api.js";
import { button, card, el, heading, input, labelled, select, update } from "./dom.js";
import { Faults } from "./faults.js";
import { Logs } from "./logs.js";
import { Player } from "./player.js";
import { Servers } from "./servers.js";
import { every, showPage } from "./view.js";

/** What can go wrong during a transfer, by the shell's command. */
const failures = {
  Transfer: "None",
  "CrashClient 1": "1: Coordinator crashes before any message",
  "CrashClient 2": "2: Coordinator crashes after one PREPARE",
  "CrashClient 3": "3: Coordinator crashes after both PREPAREs",
  "CrashClient 4": "4: Coordinator crashes after both YES votes",
  "CrashClient 5": "5: Coordinator crashes after one FINISH",
  "CrashClient 6": "6: Coordinator crashes after a NO (pay too much)",
  CutLeader: "The payer's leader is cut off",
};

/** @param {import("./view.js").View} view */
export async function consensusPage(view) {
  const { signal } = view;
  const first = await find("/demo/consensus", { signal });
  if (!first) return serversOnly(view);

  const faults = new Faults(signal);
  const logs = new Logs(faults);
  const player = new Player(logs, signal);
  const actions = select("action", {});
  /** @type {number | null} the action that the user has chosen, until there is a new one */
  let chosen = null;
  let newest = 0;
  /** @type {number | undefined} */
  let shown;
  actions.addEventListener("change", () => {
    chosen = Number(actions.value);
    dispatchEvent(new Event("bankchange"));
  });
  showPage(view, "Consensus", el("div", "consensus",
    el("div", "bar", el("h1", {}, "Consensus"), transferForm(faults, first.clusters), labelled("Action to replay", actions)),
    el("div", "scene", player.element, faults.output), logs.element), explanation());

  await every(500, signal, async () => {
    const asked = chosen;
    const report = await get("/demo/consensus", { query: { action: asked }, signal });
    const latest = report.actions.at(-1)?.number ?? 0;
    if (latest !== newest) chosen = null;
    newest = latest;
    if (asked !== chosen) return;
    faults.conditions = Object.fromEntries(report.servers.map((s) => [s.server, s.condition]));
    update(actions, report.actions.toReversed().map((a) => el("option", { value: a.number }, `${a.number}. ${a.title}`)));
    actions.value = String(report.scene?.number);
    if (report.scene?.number !== shown) faults.showOutputOf(report.scene?.title);
    shown = report.scene?.number;
    player.show(report);
  });
}

/**
 * @param {Faults} faults
 * @param {api.Group[]} clusters
 */
function transferForm(faults, clusters) {
  const example = `${clusters[0].first} ${clusters[1].first} 2`;
  const transfer = input("transfer", { value: example, required: true, size: 16 });
  const failure = select("failure", failures);
  const form = el("form", {}, labelled("Payer, payee and amount", transfer), labelled("Failure", failure),
    button("send-transfer", "Transfer", null, { class: "main" }));
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const words = transfer.value.replace(/^\s*transfer/i, "").match(/[^\s,()]+/g) ?? ["?"];
    void faults.run([failure.value, ...words].join(" "));
  });
  return form;
}

function explanation() {
  /** @param {string} question @param {string} answer */
  const item = (question, answer) => el("div", {}, el("h3", {}, question), el("p", {}, answer));
  return card("How to read this page", null, el("div", "questions",
    item("When is a log entry committed?", "Each cluster has one shard of the accounts, and keeps one Raft log. Its leader, which is elected for a numbered term, appends an entry and sends it " +
      "to the followers. An entry of the leader's term is committed once two of the three servers have it on disk, and so are all entries before it. " +
      "Until then, a new leader may overwrite it."),
    item("When is a transfer committed?", "Within a cluster, a transfer commits with its log entry. Between clusters, the client coordinates two-phase commit: " +
      "PREPARE asks the payer's and the payee's cluster to vote, and the transfer is committed at the moment when both have committed a YES to their logs. " +
      "FINISH only tells them afterwards. Servers sign their votes, so that a client cannot forge one."),
    item("Why does a dead coordinator block nothing?", "In the textbook protocol, only the coordinator knows the decision. Here the votes are the decision, " +
      "and they are replicated. A cluster that gets no FINISH asks the other for its vote after one second. " +
      "After five, it asks the other to vote NO unless it has voted."),
    item("Is this a simulation?", "No. Every step was recorded by a real server process, or is a fault that you injected. Transfers and faults from the shell appear here too. " +
      "Retries are folded into one arrow, as in ×3. Heartbeats, reads and the replication of bookkeeping entries, such as the greetings between clusters after an election, are not drawn.")));
}

/**
 * Shows the roles and terms of a bank whose servers record nothing.
 * @param {import("./view.js").View} view
 */
function serversOnly(view) {
  const servers = new Servers(view.signal);
  servers.element.open = true;
  showPage(view, "Consensus", heading("Consensus", ["Each cluster elects a leader with Raft. To watch the messages step by step, run ",
    el("code", {}, "raftbank demo"), "."]), servers.element);
  return every(1000, view.signal, () => servers.refresh("Consensus"));
}
