// The demo's fault buttons, and the output of the commands that they run.

import { asProblem, call } from "./api.js";
import { button, el, fill } from "./dom.js";

export class Faults {
  output = el("pre", { class: "output", role: "status", hidden: true });
  /** @type {Record<string, string>} what the demo has done to each server: "", killed, paused or cut off */
  conditions = {};
  #line = "";
  #signal;

  /** @param {AbortSignal} signal */
  constructor(signal) {
    this.#signal = signal;
  }

  /** @param {number} n a server */
  buttons(n) {
    /** @param {string} verb */
    const named = (verb) => ({ "aria-label": `${verb} server ${n}` });
    switch (this.conditions[n]) {
      case "killed":
        return button("restart", "Restart", () => this.run(`Restart ${n}`), named("Restart"));
      case "paused":
        return button("resume", "Resume", () => this.run(`Resume ${n}`), named("Resume"));
      case "cut off":
        return button("reconnect", this.#cutOff().length > 1 ? "Reconnect all" : "Reconnect", () => this.run("Heal"), named("Reconnect"));
      default:
        return [
          button("kill", "Kill", () => this.run(`Kill ${n}`), named("Kill")),
          button("pause", "Pause", () => this.run(`Pause ${n}`), named("Pause")),
          button("cut-off", "Cut off", () => this.#isolate(n), named("Cut off")),
        ];
    }
  }

  #cutOff() {
    return Object.keys(this.conditions).filter((server) => this.conditions[server] === "cut off");
  }

  /**
   * Cuts off a server, in addition to those that are cut off already.
   * @param {number} n
   */
  #isolate(n) {
    const alone = [...this.#cutOff(), String(n)];
    const others = Object.keys(this.conditions).filter((server) => !alone.includes(server));
    return this.run(`Partition ${[...alone, others.join(",")].join("|")}`);
  }

  /** @param {string} line a fault command of the demo's shell, or a transfer */
  async run(line) {
    this.#line = line;
    this.output.hidden = false;
    fill(this.output, `> ${line}`);
    const { text } = await call("POST", "/demo/faults", { body: { line }, signal: this.#signal })
      .catch((/** @type {unknown} */ error) => ({ text: asProblem(error).message }));
    if (line === this.#line) fill(this.output, `> ${line}\n${text.trim()}`);
    dispatchEvent(new Event("bankchange"));
  }

  /**
   * Reports whether a command is the last one that this page has run.
   * @param {string | undefined} line
   */
  hasRun(line) {
    return line === this.#line;
  }

  /**
   * Hides the output unless it belongs to a command.
   * @param {string | undefined} line
   */
  showOutputOf(line) {
    this.output.hidden = !this.hasRun(line);
  }
}
