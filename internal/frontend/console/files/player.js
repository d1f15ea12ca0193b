// Steps through a scene: the buttons, the sentence of the current step and the diagram, and beside
// them the accounts and the logs.

import { button, el, update } from "./dom.js";
import { counted, duration } from "./format.js";
import { Money } from "./money.js";
import { sequenceDiagram } from "./sequence.js";

/** Play shows a step for a time that depends on the length of its sentence. */
const baseMs = 600;
const msPerCharacter = 22;

/**
 * @typedef {object} Material what a player shows
 * @property {api.Group[]} clusters
 * @property {api.Scene} [scene] is missing before the first action
 * @property {api.Replica[]} [servers] their current state, which a saved recording lacks
 */

export class Player {
  #play = button("play", "Play", () => { this.#toggle(); });
  #position = el("span", "soft");
  #sentence = el("p", { class: "sentence", role: "status" });
  #fields = el("p", { class: "fields", role: "status" });
  #diagram = el("div", { class: "sequence", tabindex: 0, role: "group", "aria-label": "Sequence diagram" });
  /** The place for the page's own controls. */
  tools = el("span", "tools");
  #controls = el("div", "line",
    button("back", "Back", () => { this.#step(-1); }), button("next", "Next", () => { this.#step(1); }), this.#play, this.#position, this.tools);
  element = el("section", "card player", this.#controls, this.#sentence, this.#fields, this.#diagram);
  /** The scene's command, and what it reported. */
  output = el("pre", { class: "output", role: "status", hidden: true });
  #money = new Money();
  /** The accounts and the logs at the current step. */
  state = el("div", "moment", this.#money.element);
  /** @type {Material | undefined} */
  #material;
  /** The number of the current step. 0 shows the whole scene. */
  #current = 0;
  #timer = 0;
  #logs;
  #onMove;

  /**
   * @param {import("./logs.js").Logs} logs
   * @param {AbortSignal} signal
   * @param {(step: number) => void} onMove is called when another step or scene is shown
   */
  constructor(logs, signal, onMove) {
    this.#logs = logs;
    this.#onMove = onMove;
    this.state.append(logs.element);
    signal.addEventListener("abort", () => { this.#stop(); });
    addEventListener("resize", () => { this.#draw(); }, { signal }); // the labels need other rows
    addEventListener("keydown", (event) => { this.#onKey(event); }, { signal });
    this.#diagram.addEventListener("click", ({ target }) => {
      const step = target instanceof Element && target.closest("[data-step]")?.getAttribute("data-step");
      if (step) this.#step(Number(step) - this.#current);
    });
  }

  /**
   * @param {Material} material
   * @param {number} step where to begin, if the scene is another one than before
   */
  show(material, step = 0) {
    const sameScene = this.#material !== undefined && material.scene?.number === this.#material.scene?.number;
    this.#material = material;
    if (sameScene && this.#current <= this.#steps.length) {
      this.#draw();
      return;
    }
    this.#stop();
    this.#diagram.scrollTo(0, 0);
    this.#goTo(Math.min(sameScene ? this.#current : step, this.#steps.length));
  }

  /** Whether the user is at a step, and not at the whole scene. */
  get stepping() {
    return this.#current > 0;
  }

  get #steps() {
    return this.#material?.scene?.steps ?? [];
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
    this.#goTo((this.#current + distance + positions) % positions);
  }

  /** @param {number} step */
  #goTo(step) {
    this.#current = step;
    this.#draw();
    this.#onMove(step);
    // The page scrolls once, and not with every step, which would move Next from under a finger.
    if (step) this.#diagram.scrollIntoView({ block: "nearest" });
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
    if (!this.#material) return;
    const { scene, clusters, servers } = this.#material;
    const step = this.#current ? this.#steps[this.#current - 1] : undefined;
    this.element.classList.toggle("empty", !scene);
    this.#controls.hidden = !scene;
    this.#diagram.hidden = !scene;
    this.#fields.hidden = !scene?.steps.length;
    this.output.hidden = !scene?.result;
    update(this.output, scene?.result && `> ${scene.title}\n${scene.result}`);
    this.#money.show(scene, this.#current);
    if (step) this.#logs.show(`Servers after step ${this.#current}`, clusters, this.#replicasAfter(this.#current));
    else if (servers) this.#logs.show("Servers now", clusters, byServer(servers));
    else this.#logs.show("Servers at the end", clusters, this.#replicasAfter(this.#steps.length));
    if (!scene) {
      update(this.#sentence, el("b", {}, "Send a transfer."), " Press Transfer above, or type one in the demo's shell. " +
        "You can then follow each message between the servers, and see where the money is at each step.");
      return;
    }
    update(this.#position, step ? `Step ${this.#current} of ${scene.steps.length}, after ${duration(step.at_us)}` : summary(scene));
    update(this.#sentence, step ? [step.sentence, step.repeats !== undefined && ` This happens ${step.repeats + 1} times.`] : invitation(scene, !!servers));
    update(this.#fields, fieldsOf(step));
    update(this.#diagram, scene.steps.length > 0 && sequenceDiagram(scene, clusters, this.#current, this.#diagram));
  }

  /** @param {number} count of steps */
  #replicasAfter(count) {
    return byServer([...this.#material?.scene?.before ?? [], ...this.#steps.slice(0, count).flatMap((s) => s.changed)]);
  }
}

/**
 * Returns the last state of each server.
 * @param {api.Replica[]} states
 */
const byServer = (states) => new Map(states.map((s) => [s.server, s]));

/** @param {api.SceneStep | undefined} step */
function fieldsOf(step) {
  if (!step?.fields) return "Click a message, or step to it, to see its fields.";
  return [el("b", {}, step.message), ...step.fields.flatMap(({ name, value }) => [" ", el("span", {}, `${name}: `, el("b", {}, value))])];
}

/** @param {api.Scene} scene */
function summary({ steps, heartbeats, shortened }) {
  const folded = heartbeats ? `; ${counted(heartbeats, "heartbeat")} not drawn` : "";
  return `${shortened ? "Only the first " : ""}${counted(steps.length, "step")}${folded}`;
}

/**
 * @param {api.Scene} scene
 * @param {boolean} live the bank is running
 */
function invitation({ running, steps, unsent }, live) {
  if (running) return live ? "Recording …" : "This action had not ended when the recording was saved.";
  if (unsent) return "No server received this transfer: its client crashed first, found it invalid, or found that a cluster has no leader.";
  if (!steps.length) return "No server has recorded anything for this action.";
  const next = live ? "Or send a transfer of your own, or kill a leader." : "Then choose the next action above.";
  return `Press Next, Play or the arrow keys to follow what the servers did. ${next}`;
}
