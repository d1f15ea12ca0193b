// The page "Consensus". In the demo, it replays what the servers recorded after each action.
// Other banks record nothing, and have the page "Servers" in its place.

import { asProblem, get, prepare, saveFile } from "./api.js";
import { button, dot, el, heading, input, labelled, select, toast, update } from "./dom.js";
import { explanation } from "./explanation.js";
import { Faults } from "./faults.js";
import { Logs } from "./logs.js";
import { readPlace, writePlace } from "./place.js";
import { Player } from "./player.js";
import { Servers } from "./servers.js";
import { isDemo } from "./session.js";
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
  if (!await isDemo(signal)) return serversPage(view);
  const place = readPlace();
  const first = await get("/demo/consensus", { query: { action: place.action }, signal });
  const replay = new Replay(signal);
  showPage(view, "Consensus", el("div", "consensus",
    el("div", "scene", el("div", "bar", el("h1", {}, "Consensus"), transferForm(replay.faults, first.clusters)), replay.player.element, replay.player.output),
    replay.player.state), explanation());
  replay.open(first, place);
  await every(500, signal, () => replay.refresh());
}

/** Decides which action the player shows: the one that the user has chosen, or a newer one. */
class Replay {
  faults;
  player;
  #actions = select("action", {});
  #save = button("save-recording", "Save", saveRecording, { title: "Saves all actions as one HTML file, which replays without a server" });
  /** The number of the action to show, or 0 for the newest. */
  #wanted = 0;
  #shown = 0;
  #newest = 0;
  #signal;

  /** @param {AbortSignal} signal */
  constructor(signal) {
    this.#signal = signal;
    this.faults = new Faults(signal, (_line, _result, error) => {
      if (error && error.fields.code !== "refused") toast(dot("no", error.message)); // otherwise its scene has it
    });
    this.player = new Player(new Logs(this.faults), signal, (step) => { writePlace({ action: this.#shown, step }, signal); });
    this.player.tools.append(this.#actions, this.#save);
    this.#actions.ariaLabel = "Action to replay";
    this.#actions.addEventListener("change", () => {
      this.#wanted = Number(this.#actions.value);
      dispatchEvent(new Event("bankchange"));
    });
  }

  /**
   * Shows the first report, at the place in the page's address.
   * @param {api.Consensus} report
   * @param {import("./place.js").Place} place
   */
  open(report, { action, step }) {
    const found = report.scene?.number === action;
    if (action && !found) toast(`The demo has no action ${action}. It keeps only its latest ones, and none after it exits.`);
    this.#newest = report.actions.at(-1)?.number ?? 0;
    this.#show(report, found ? step : 0);
  }

  async refresh() {
    const asked = this.#wanted;
    const report = await get("/demo/consensus", { query: { action: asked }, signal: this.#signal });
    if (asked !== this.#wanted) return;
    const latest = report.actions.at(-1);
    const isNew = latest !== undefined && latest.number !== this.#newest;
    this.#newest = latest?.number ?? 0;
    this.#show(report);
    if (isNew && latest.number !== this.#shown) this.#announce(latest);
  }

  /**
   * Moves on to a new action, unless it began elsewhere while the user is in the middle of a scene.
   * @param {api.Action} action
   */
  #announce({ number, title }) {
    if (this.player.stepping && !this.faults.hasRun(title)) {
      toast("A new action has begun: ", el("a", { href: `#/consensus?action=${number}` }, `${number}. ${title}`));
      return;
    }
    this.#wanted = number;
    dispatchEvent(new Event("bankchange"));
  }

  /**
   * @param {api.Consensus} report
   * @param {number} [step]
   */
  #show(report, step) {
    const number = report.scene?.number ?? 0;
    this.#shown = number;
    this.#wanted = number;
    this.faults.conditions = Object.fromEntries(report.servers.map((s) => [s.server, s.condition]));
    update(this.#actions, report.actions.toReversed().map((a) => el("option", { value: a.number }, `${a.number}. ${a.title}`)));
    this.#actions.value = String(number);
    this.player.show(report, step);
  }
}

async function saveRecording() {
  try {
    await saveFile(prepare("GET", "/demo/recording", {}), "raftbank-recording.html");
  } catch (error) {
    toast(dot("no", asProblem(error).message));
  }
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
  // A transfer can be over before the second click of a double click.
  form.addEventListener("click", (event) => {
    if (event.detail > 1 && event.target instanceof HTMLButtonElement) event.preventDefault();
  });
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const words = transfer.value.replace(/^\s*transfer/i, "").match(/[^\s,()]+/g) ?? ["?"];
    void faults.run([failure.value, ...words].join(" "));
  });
  return form;
}

/**
 * Shows the roles and terms of a bank whose servers record nothing.
 * @param {import("./view.js").View} view
 */
function serversPage(view) {
  const servers = new Servers(view.signal);
  servers.element.open = true;
  showPage(view, "Servers", heading("Servers", "Each cluster keeps its accounts on all of its servers, one of which leads. " +
    "Its payments continue while more than half of them work."), servers.element);
  return every(1000, view.signal, () => servers.refresh("Servers"));
}
