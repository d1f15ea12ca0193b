// The card with the clusters and their servers. In the demo it has buttons that inject faults.

import { call, get, orNull } from "./api.js";
import { button, dot, el, heading, svg, update } from "./dom.js";
import { Faults } from "./faults.js";
import { clock, counted, digits, duration } from "./format.js";
import { answers, assess, farBehind, hasDamage, health, scrubText, serves } from "./health.js";
import { isDemo, may } from "./session.js";
import { learnersRow } from "./split.js";

/** @typedef {ReturnType<typeof assess>} Cluster */

const salesRunning = "The sales are invented: a simulated marketplace makes them while this page is open. Kill any server, and watch them continue.";
const salesStopped = "The simulated marketplace is stopped. Start it to watch invented sales continue while servers fail.";

/** Servers that reach each other elect a leader in about a second. */
const stalledAfterMs = 5000;

export class Servers {
  #summary = el("summary", {}, dot("open", "Asking the servers …"));
  #figures = el("div", "figures");
  #clusters = el("div");
  #learners = el("div");
  #marketplace = el("span");
  #sales = el("span");
  #inside = el("div", "inside", this.#clusters, this.#learners, this.#figures);
  element = el("details", "card servers", this.#summary, this.#inside);
  demo = false;
  /** @type {api.Status | undefined} */
  status;
  #faults;
  #output = el("pre", { class: "output", role: "status", hidden: true });
  /** @type {Map<string, HTMLElement>} the places that are updated, so that a button survives a refresh */
  #places = new Map();
  /** @type {Map<number, number>} */
  #lastSeenMs = new Map();
  /** @type {Map<string, number>} since when each cluster has had no majority that follows a leader */
  #leaderlessSinceMs = new Map();
  #signal;

  /** @param {AbortSignal} signal */
  constructor(signal) {
    this.#signal = signal;
    this.#faults = new Faults(signal, (line, result) => {
      this.#output.hidden = false;
      update(this.#output, `> ${line}\n${result}`.trim());
    });
    this.#inside.append(this.#output);
  }

  async detectDemo() {
    this.demo = await isDemo(this.#signal);
  }

  /** Returns the title of the demo's overview, with the buttons that concern the whole bank. */
  demoHeading() {
    /** @type {HTMLButtonElement} */
    const grow = button("grow", "Grow", () => this.#grow(grow), { title: "Starts three more servers and moves half of C1's accounts to them" });
    const crash = button("crash-coordinator", "Kill a coordinator", () => this.#runInView("CrashClient 4"), { title: "Kills a client in the middle of two-phase commit" });
    return heading("Demo bank", this.#sales, may("operate") && [this.#marketplace, grow, crash]);
  }

  /** @param {HTMLButtonElement} pressed */
  async #grow(pressed) {
    pressed.disabled = true;
    await this.#runInView("Grow C1");
    pressed.disabled = false;
  }

  /**
   * Runs a command whose button is far from the output, which is below the servers.
   * @param {string} line
   */
  #runInView(line) {
    this.element.open = true;
    const done = this.#faults.run(line);
    this.#output.scrollIntoView({ block: "nearest" });
    return done;
  }

  /** @param {boolean} on */
  async #switchMarketplace(on) {
    await call("POST", "/demo/marketplace", { body: { on }, signal: this.#signal });
    dispatchEvent(new Event("bankchange"));
  }

  /** @param {string} title of the page while all is well */
  async refresh(title = "Overview") {
    const [status, live, demo] = await Promise.all([
      get("/v1/status", { signal: this.#signal }),
      orNull(get("/console/live", { signal: this.#signal })), // without a leader, only the status is served
      this.demo && get("/demo", { query: { page: "overview" }, signal: this.#signal }), // keeps the marketplace running
    ]);
    this.status = status;
    if (demo) {
      this.#faults.conditions = demo.servers;
      update(this.#sales, demo.marketplace ? salesRunning : salesStopped);
      const label = `${demo.marketplace ? "Stop" : "Start"} the marketplace`;
      update(this.#marketplace, button("marketplace", label, () => this.#switchMarketplace(!demo.marketplace)));
    }
    const clusters = status.shards.map((cluster) => assess(cluster, this.#isStalled(assess(cluster))));
    const { state, sentence, detail } = health(status, clusters);
    update(this.#summary, dot(state, sentence), el("span", "soft", detail));
    document.title = `${state ? sentence : title} – raftbank`;
    update(this.#figures, live && figures(live.seconds));
    for (const cluster of clusters) {
      const row = this.#place(cluster.cluster, this.#clusters, () => el("div", { class: "cluster", role: "group", "aria-label": cluster.cluster }));
      update(this.#place(`about ${cluster.cluster}`, row, () => el("div", "about")),
        el("b", {}, cluster.cluster), el("small", {}, `term ${Math.max(...cluster.servers.map((s) => s.term))}`),
        !cluster.majority && el("small", {}, dot("no", "no majority")),
        cluster.parent !== undefined && el("small", {}, `split from C${cluster.parent}`), size(cluster));
      for (const server of cluster.servers) this.#showServer(server, cluster, row);
    }
    update(this.#learners, learnersRow(status));
  }

  /**
   * Reports whether a cluster lacks a majority that could elect a leader. The demo knows its faults.
   * In any other bank, only an election that does not end shows that servers cannot reach each other.
   * @param {Cluster} assessed
   */
  #isStalled({ cluster, voters, mostServe }) {
    if (mostServe) {
      this.#leaderlessSinceMs.delete(cluster);
      return false;
    }
    const sinceMs = this.#leaderlessSinceMs.get(cluster) ?? performance.now();
    this.#leaderlessSinceMs.set(cluster, sinceMs);
    const faulty = voters.filter(({ server }) => this.#faults.conditions[server]);
    return faulty.length >= voters.length / 2 || performance.now() - sinceMs > stalledAfterMs;
  }

  /**
   * Returns the element with a name, and adds it to a parent the first time.
   * @param {string} name
   * @param {HTMLElement} parent
   * @param {() => HTMLElement} create
   */
  #place(name, parent, create) {
    const element = this.#places.get(name) ?? parent.appendChild(create());
    this.#places.set(name, element);
    return element;
  }

  /**
   * @param {api.Server} server
   * @param {Cluster} cluster
   * @param {HTMLElement} row
   */
  #showServer(server, { leader, newest }, row) {
    const { server: n, up, applied, note } = server;
    if (up) this.#lastSeenMs.set(n, Date.now());
    const lastSeen = this.#lastSeenMs.get(n);
    const leads = serves(server) && leader === n;
    const box = this.#place(`server ${n}`, row, () => el("div"));
    box.className = `server ${leads ? "leader" : serves(server) ? "" : answers(server) ? "apart" : "down"}`;
    box.title = scrubText(server);
    const role = this.#faults.conditions[n] || (answers(server) ? server.role : "down");
    const log = newest - applied > farBehind ? `${digits(newest - applied)} entries behind` : `entry ${digits(applied)}`;
    update(this.#place(`state ${n}`, box, () => el("div")), el("span", {}, `Server ${n}`), el("span", "role", role),
      el("progress", { value: up && newest ? Math.min(1, applied / newest).toFixed(2) : 0, "aria-label": `Log of server ${n}` }),
      el("small", {}, answers(server) ? note ?? (hasDamage(server) ? "data is damaged" : log) : lastSeen ? `last seen at ${clock(lastSeen, "seconds")}` : "not responding"));
    if (this.demo && may("operate")) update(this.#place(`faults ${n}`, box, () => el("div", "faults")), this.#faults.buttons(n));
  }
}

/**
 * Shows how many accounts a cluster has, if its leader reports that.
 * @param {Cluster} cluster
 */
function size({ servers, leader }) {
  const accounts = servers.find((s) => s.server === leader)?.accounts;
  return accounts !== undefined && el("small", {}, counted(accounts, "account"));
}

/**
 * Shows the last minute of the transfers that went through this client server.
 * @param {api.Second[]} seconds
 */
function figures(seconds) {
  /** @param {api.Second} s */
  const answered = (s) => s.committed + s.refused;
  const recent = seconds.slice(-5);
  const total = recent.reduce((n, s) => n + answered(s), 0);
  const latency = recent.findLast(answered)?.p50_us;
  return [
    sparkline("Transfers/s here", digits(Math.round(total / recent.length)), seconds.map(answered)),
    sparkline("Median latency", latency === undefined ? "–" : duration(latency), seconds.map((s) => s.p50_us)),
    sparkline("Cross-cluster", total ? `${Math.round((100 * recent.reduce((n, s) => n + s.between, 0)) / total)} %` : "–", seconds.map((s) => s.between / (answered(s) || 1))),
  ];
}

/**
 * @param {string} label
 * @param {string} value
 * @param {number[]} history
 */
function sparkline(label, value, history) {
  const most = Math.max(...history) || 1;
  return el("div", {}, el("div", {}, el("small", {}, label), el("b", {}, value)),
    svg("svg", { viewBox: `0 0 ${history.length - 1} 32`, preserveAspectRatio: "none", "aria-hidden": "true" },
      svg("path", { d: history.map((v, i) => `${i ? "L" : "M"}${i} ${(30 - (28 * v) / most).toFixed(1)}`).join("") })));
}
