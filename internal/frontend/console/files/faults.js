// The demo's fault buttons, and the commands that they run.

import { asProblem, call } from "./api.js";
import { button } from "./dom.js";

export class Faults {
  /** @type {Record<string, string>} what the demo has done to each server: "", killed, paused or cut off */
  conditions = {};
  #line = "";
  /** @type {Set<string>} the commands that have not returned */
  #running = new Set();
  #signal;
  #report;

  /**
   * @param {AbortSignal} signal
   * @param {(line: string, result: string, error?: import("./api.js").Problem) => void} report is called when the latest command begins and ends
   */
  constructor(signal, report) {
    this.#signal = signal;
    this.#report = report;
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

  /** @param {string} cluster */
  splitVoteButton(cluster) {
    return button("split-vote", "Split vote", () => this.run(`SplitVote ${cluster}`), { "aria-label": `Split vote in ${cluster}` });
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

  /**
   * Runs a command, unless it is running already.
   * @param {string} line a fault command of the demo's shell, or a transfer
   */
  async run(line) {
    if (this.#running.has(line)) return;
    this.#running.add(line);
    this.#line = line;
    this.#report(line, "");
    try {
      const { text } = await call("POST", "/demo/faults", { body: { line }, signal: this.#signal });
      if (line === this.#line) this.#report(line, text.trim());
    } catch (error) {
      const problem = asProblem(error);
      if (line === this.#line) this.#report(line, problem.message, problem);
    } finally {
      this.#running.delete(line);
    }
    dispatchEvent(new Event("bankchange"));
  }

  /**
   * Reports whether a command is the last one that this page has run.
   * @param {string | undefined} line
   */
  hasRun(line) {
    return line === this.#line;
  }
}
