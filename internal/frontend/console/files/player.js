// Steps through a scene: the buttons, the sentence of the current step, and the diagram.

import { button, el, update } from "./dom.js";
import { counted, duration } from "./format.js";
import { sequenceDiagram } from "./sequence.js";

/** Play shows a step for a time that depends on the length of its sentence. */
const baseMs = 600;
const msPerCharacter = 22;

export class Player {
  #play = button("play", "Play", () => { this.#toggle(); });
  #position = el("span", "soft");
  #sentence = el("p", { class: "sentence", role: "status" });
  #diagram = el("div", { class: "sequence", tabindex: 0, role: "group", "aria-label": "Sequence diagram" });
  element = el("section", "card player",
    el("div", "line", button("back", "Back", () => { this.#step(-1); }), button("next", "Next", () => { this.#step(1); }), this.#play, this.#position),
    this.#sentence, this.#diagram);
  /** @type {api.Consensus | undefined} */
  #report;
  /** The number of the current step. 0 shows the whole scene, and the servers as they are now. */
  #current = 0;
  #timer = 0;
  #logs;

  /**
   * @param {import("./logs.js").Logs} logs
   * @param {AbortSignal} signal
   */
  constructor(logs, signal) {
    this.#logs = logs;
    signal.addEventListener("abort", () => { this.#stop(); });
    addEventListener("keydown", (event) => { this.#onKey(event); }, { signal });
    this.#diagram.addEventListener("click", ({ target }) => {
      const step = target instanceof Element && target.closest("[data-step]")?.getAttribute("data-step");
      if (step) this.#step(Number(step) - this.#current);
    });
  }

  /** @param {api.Consensus} report */
  show(report) {
    if (report.scene?.number !== this.#report?.scene?.number) {
      this.#stop();
      this.#current = 0;
      this.#diagram.scrollTo(0, 0);
    }
    this.#report = report;
    this.#current = Math.min(this.#current, this.#steps.length);
    this.#draw();
  }

  get #steps() {
    return this.#report?.scene?.steps ?? [];
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const elsewhere = event.target instanceof Element && event.target.closest("input, select, dialog");
    if (elsewhere || event.altKey || event.metaKey || !["ArrowLeft", "ArrowRight"].includes(event.key)) return;
    event.preventDefault();
    this.#step(event.key === "ArrowLeft" ? -1 : 1);
  }

  /** @param {number} distance */
  #step(distance) {
    this.#stop();
    this.#move(distance);
  }

  /**
   * Moves by some steps. The whole scene is shown between the last step and the first.
   * @param {number} distance
   */
  #move(distance) {
    const positions = this.#steps.length + 1;
    this.#current = (this.#current + distance + positions) % positions;
    this.#draw();
    this.#diagram.querySelector(".current")?.scrollIntoView({ block: "nearest", inline: "nearest" });
  }

  #toggle() {
    if (this.#timer) this.#stop();
    else this.#advance();
  }

  #advance() {
    this.#step(1);
    if (!this.#current) return;
    const { sentence } = this.#steps[this.#current - 1];
    this.#timer = setTimeout(() => { this.#advance(); }, baseMs + msPerCharacter * sentence.length);
    update(this.#play, "Stop");
  }

  #stop() {
    clearTimeout(this.#timer);
    this.#timer = 0;
    update(this.#play, "Play");
  }

  #draw() {
    if (!this.#report?.scene) return;
    const { scene, clusters, servers } = this.#report;
    const past = scene.steps.slice(0, this.#current);
    const step = past.at(-1);
    const states = step ? [...scene.before, ...past.flatMap((s) => s.changed)] : servers;
    const replicas = new Map(states.map((s) => [s.server, s]));
    update(this.#position, step ? `Step ${this.#current} of ${scene.steps.length}, after ${duration(step.at_us)}` : summary(scene));
    update(this.#sentence, step ? [step.sentence, step.repeats !== undefined && ` This happens ${step.repeats + 1} times.`] : invitation(scene));
    update(this.#diagram, scene.steps.length > 0 && sequenceDiagram(scene, clusters, this.#current));
    this.#logs.show(step ? `Servers after step ${this.#current}` : "Servers now", clusters, replicas);
  }
}

/** @param {api.Scene} scene */
function summary({ title, steps, heartbeats, shortened }) {
  const folded = heartbeats ? `, and ${counted(heartbeats, "heartbeat")} not drawn` : "";
  return `${title}: ${shortened ? "only the first " : ""}${counted(steps.length, "step")}${folded}`;
}

/** @param {api.Scene} scene */
function invitation({ running, steps, unsent }) {
  if (running) return "Recording …";
  if (unsent) return "No server received this transfer: its client crashed first, found it invalid, or found that a cluster has no leader.";
  if (!steps.length) return "No server has recorded anything for this action.";
  return "Press Next, Play or the arrow keys to follow what the servers did. Then send a transfer, or kill a leader.";
}
