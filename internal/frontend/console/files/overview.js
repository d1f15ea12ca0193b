// The overview: how the bank is, in a sentence; its figures; its servers; what moved last.

import { call, get, Problem } from "./api.js";
import { farBehind, health, look } from "./health.js";
import { account, clock, digits, money, el, every, ms, rows, shortID, state, svg, tell } from "./page.js";

const seen = new Map(); // when each server was last seen up
let proven = null; // the last audit, and when

export async function overview(main, signal) {
  const title = el("h1", {}, "…");
  const more = el("p", { "aria-live": "polite" });
  const figures = new Figures();
  const clusters = el("section.card", { "aria-label": "Clusters" }, el("h2", {}, "Clusters"));
  const demo = new Demo(signal);
  const recent = el("tbody");
  main.replaceChildren(
    el("div", {}, title, more), figures.all, clusters, demo.card,
    el("section.card", {}, el("h2", {}, "Recent transfers through this server"), transferTable(recent)),
  );
  const boxes = new Map();
  await demo.ask();
  const audits = demo.on ? every(10_000, signal, () => figures.audit(signal)) : figures.showAudit();
  await Promise.all([audits, every(1000, signal, async () => {
    const [status, live] = await Promise.all([get("v1/status", signal), get("console/live", signal), demo.ask()]);
    const h = health(status);
    tell(title, h.sentence);
    tell(more, h.more);
    document.title = h.state ? `${h.sentence} – raftbank` : "raftbank";
    for (const shard of status.shards) {
      const c = look(shard);
      if (!boxes.has(c.shard)) {
        const box = new Cluster(c, demo);
        boxes.set(c.shard, box);
        clusters.append(box.all);
      }
      boxes.get(c.shard).show(c);
    }
    figures.show(live);
    showTransfers(recent, live.recent);
  })]);
}

/** Figures are the four cards below the sentence. */
class Figures {
  constructor() {
    this.rate = new Figure("Transfers/s");
    this.time = new Figure("Median latency");
    this.between = new Figure("Cross-cluster");
    this.sum = el("strong", {}, "–");
    this.proof = el("small", {}, "not audited yet");
    const card = el("a.card", { href: "#/audits" }, el("small", {}, "Customer total"), this.sum, this.proof);
    this.all = el("section.figures", { "aria-label": "Metrics" }, this.rate.card, this.time.card, this.between.card, card);
  }
  show({ seconds }) {
    const total = (s) => s.committed + s.refused;
    const last = seconds.slice(-3).filter(total);
    const sum = (f) => last.reduce((n, s) => n + f(s), 0);
    this.rate.show(last.length ? digits(Math.round(sum(total) / 3)) : "0", seconds.map(total));
    this.time.show(last.length ? ms(last.at(-1).p50_us) : "–", seconds.map((s) => s.p50_us));
    this.between.show(last.length ? `${Math.round((100 * sum((s) => s.between)) / sum(total))} %` : "–", seconds.map((s) => (total(s) ? s.between / total(s) : 0)));
  }
  async audit(signal) {
    try {
      proven = { ...(await call("POST", "v1/audits", { signal })), at: Date.now() };
    } catch (e) {
      if (!(e instanceof Problem)) throw e; // the next one may be proven, and the sentence above says what is wrong
    }
    this.showAudit();
  }
  showAudit() {
    if (!proven) return;
    tell(this.sum, digits(proven.total));
    this.proof.replaceChildren(proven.ok ? state("", `audited at ${clock(proven.at)}`) : state("no", `expected ${digits(proven.expected)}`));
  }
}

/** Figure is a card with a number and its last minute. */
class Figure {
  constructor(name) {
    this.value = el("strong", {}, "–");
    this.line = svg("path");
    this.card = el(".card", {}, el("small", {}, name), this.value,
      svg("svg", { viewBox: "0 0 59 32", preserveAspectRatio: "none", "aria-hidden": "true" }, this.line));
  }
  show(text, values) {
    tell(this.value, text);
    const most = Math.max(...values, 1e-9);
    this.line.setAttribute("d", values.map((v, i) => `${i ? "L" : "M"}${i + 60 - values.length} ${(30 - (28 * v) / most).toFixed(1)}`).join(""));
  }
}

/** Cluster is a row of servers. */
class Cluster {
  constructor(c, demo) {
    this.term = el("span");
    this.servers = new Map(c.servers.map((s) => [s.server, new Server(s, demo)]));
    this.all = el(".cluster", { role: "group", "aria-label": c.cluster },
      el(".about", {}, el("b", {}, c.cluster), el("small", {}, el("span", {}, `accounts ${c.first_account}–${c.last_account}`), this.term)),
      [...this.servers.values()].map((s) => s.box));
  }
  show(c) {
    tell(this.term, `term ${Math.max(...c.servers.map((s) => s.term))}`);
    for (const s of c.servers) this.servers.get(s.server)?.show(s, c);
  }
}

/** Server is a server's box, and in the demo its buttons. */
class Server {
  constructor(s, demo) {
    this.role = el("span.role");
    this.bar = el("progress", { value: 0, max: 1, "aria-label": "log" });
    this.log = el("small");
    this.buttons = demo.on && el(".faults");
    this.demo = demo;
    this.box = el(".server", {}, el("span", {}, `Server ${s.server}`), this.role, this.bar, this.log, this.buttons);
  }
  show(s, c) {
    const up = s.up && !s.note;
    if (s.up) seen.set(s.server, Date.now());
    const fate = this.demo.fates[s.server];
    const leads = up && c.leader === s.server;
    this.box.className = `server${leads ? " leader" : ""}${up ? "" : " down"}`;
    tell(this.role, fate || (leads ? "leader" : up ? s.role : s.up ? "starting" : "down"));
    const behind = c.newest - s.applied;
    if (s.up) this.bar.value = c.newest ? Math.min(1, s.applied / c.newest) : 0;
    tell(this.log, s.up ? s.note || (behind > farBehind ? `${digits(behind)} entries behind` : `log index ${digits(s.applied)}`)
      : seen.has(s.server) ? `last seen at ${clock(seen.get(s.server))}` : "not responding");
    if (this.buttons) this.demo.show(this.buttons, s.server);
  }
}

/** Demo has the buttons that make faults. They run the shell's own commands. */
class Demo {
  constructor(signal) {
    this.signal = signal;
    this.on = null; // not known yet
    this.fates = {};
    this.told = el("ol.told", { "aria-live": "polite" });
    const crash = el("button", { onclick: () => this.run("CrashClient 4", crash) }, "Kill a coordinator during two-phase commit");
    this.card = el("section.card", { hidden: true }, el("h2", {}, "Inject faults"),
      el("p.soft", {}, "This is a demo bank. Kill, pause or cut off any server above to see how the bank recovers. The demo's shell has the same commands."), crash, this.told);
  }
  async ask() {
    if (this.on === false) return;
    try {
      this.fates = (await get("demo", this.signal)).servers;
      this.on = true;
      this.card.hidden = false;
    } catch (e) {
      if (!(e instanceof Problem) || e.retry === "same_id") throw e;
      this.on = false;
    }
  }
  /** Shows the buttons that fit what has become of a server. */
  show(place, n) {
    const fate = this.fates[n] ?? "";
    if (place.dataset.fate === fate && place.children.length) return;
    place.dataset.fate = fate;
    const cut = Object.keys(this.fates).filter((m) => this.fates[m] === "cut off" && m !== String(n));
    const partition = () => {
      const alone = [...Object.keys(this.fates).filter((m) => this.fates[m] === "cut off"), n].map(Number);
      const others = Object.keys(this.fates).map(Number).filter((m) => !alone.includes(m));
      return `Partition ${[...alone, others.join(",")].join("|")}`;
    };
    const button = (name, line) => el("button", { onclick: (e) => this.run(line(), e.currentTarget), "aria-label": `${name} server ${n}` }, name);
    place.replaceChildren(...{
      killed: [button("Restart", () => `Restart ${n}`)],
      paused: [button("Resume", () => `Resume ${n}`)],
      "cut off": [button(cut.length ? "Reconnect all" : "Reconnect", () => "Heal")],
    }[fate] ?? [button("Kill", () => `Kill ${n}`), button("Pause", () => `Pause ${n}`), button("Cut off", partition)]);
  }
  async run(line, button) {
    const entry = el("li", {}, el("code", {}, line), el("pre", {}, "…"));
    this.told.prepend(entry);
    while (this.told.children.length > 5) this.told.lastChild.remove();
    button.disabled = true;
    try {
      tell(entry.lastChild, (await call("POST", "demo/faults", { body: { line }, signal: this.signal })).text);
    } catch (e) {
      if (!(e instanceof Problem)) throw e;
      tell(entry.lastChild, e.message);
    }
    button.disabled = false;
    await this.ask();
  }
}

/** A table for showTransfers. */
export const transferTable = (body) => el("table", {}, el("thead", {}, el("tr", {}, el("th.wide", {}, "Time"), el("th.wide", {}, "Transfer"), el("th", {}, "From → to"),
  el("th.n", {}, "Amount"), el("th.after", {}, "Outcome"))), body);

const outcome = (t) => ({
  committed: () => state("", `committed in ${ms(t.latency_us)}`),
  aborted: () => state("no", t.detail || t.reason),
  unknown: () => state("warn", "outcome unknown"),
}[t.outcome] ?? (() => state("warn", "not applied")))();

/** Shows transfers that went through this server, newest first. */
export function showTransfers(body, list) {
  rows(body, list, (t) => t.id + t.outcome, (t) => el("tr", {},
    el("td.wide", {}, clock(t.at)), el("td.wide", {}, shortID(t.id)), el("td.way", {}, account(t.from), " → ", account(t.to)), el("td.n", {}, money(t.amount, t.currency)),
    el("td.after", {}, el("a.plain", { href: `#/transfers/${t.id}` }, outcome(t)))));
  if (!list.length) rows(body, [0], () => "none", () => el("tr", {}, el("td.soft", { colspan: 5 }, "No transfers have been sent through this server yet.")));
}
