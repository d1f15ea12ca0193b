// A transfer's way through the clusters.

import { call, get, Problem } from "./api.js";
import { payDialog } from "./account.js";
import { showTransfers, transferTable } from "./overview.js";
import { account, clock, day, digits, el, every, fill, money, ms, state, svg } from "./page.js";

export async function transfers(main, signal) {
  const body = el("tbody");
  const look = async () => showTransfers(body, (await get("console/live", signal)).recent);
  const dialog = payDialog("", signal, look);
  main.replaceChildren(
    el(".top", {}, el("div", {}, el("h1", {}, "Transfers"), el("p", {}, "These are the latest transfers sent through this server. To find any other, search for # followed by its id.")),
      el("button.main", { onclick: () => dialog.open() }, "New transfer")),
    dialog.element, el("section.card", {}, transferTable(body)));
  await every(1000, signal, look);
}

export async function oneTransfer(main, signal, id) {
  const head = el("div", {}, el("h1", {}, "Transfer"), el("p", {}, "…"));
  main.replaceChildren(head);
  document.title = `Transfer …${id.slice(-6)} – raftbank`;
  const told = el("p", { role: "status" });
  const sure = el("dialog", {}, el("form", { method: "dialog" }, el("h2", {}, "Erase the reference and metadata?"), el("p", {}, "The reference, date and metadata are erased permanently. The amounts, accounts and id are kept."), told,
    el(".line", {}, el("button.main", { type: "button", onclick: async () => {
      try {
        await call("DELETE", `v1/transfers/${encodeURIComponent(id)}/text`, { signal });
        sure.close();
        await show();
      } catch (p) {
        if (!(p instanceof Problem)) throw p;
        told.replaceChildren(state("no", p.message));
      }
    } }, "Erase"), el("button", {}, "Cancel"))));
  const erase = el("button", { onclick: () => sure.showModal() }, "Erase reference and metadata");
  const show = async () => {
    const [t, seen] = await Promise.all([get(`v1/transfers/${encodeURIComponent(id)}`, signal), client(id, signal)]);
    const one = t.parts?.length === 1 && t.parts[0];
    const amount = (p) => `${money(p.amount, p.currency)}${p.currency ? ` ${p.currency}` : ""}`;
    const open = t.status === "in-doubt";
    const how = {
      committed: () => state("", `Committed on ${day(t.committed_at)} at ${clock(t.committed_at, true)}`),
      aborted: () => state("no", `Aborted: ${(t.reason ?? "").replaceAll("_", " ")}. No money was moved`),
    }[t.status] ?? (() => state("open", "In progress. The clusters normally decide the outcome within a second"));
    fill(main,
      el("div", {}, el("h1", {}, one ? [amount(one), " from account ", account(one.from), " to account ", account(one.to)] : t.reference ?? "Transfer"), el("p", {}, how())),
      t.parts?.length > 1 && el("section.card", {}, el("h2", {}, "Parts (applied atomically)"), el("table", {}, el("tbody", {}, t.parts.map((p) => el("tr", {}, el("td", {}, account(p.from), " → ", account(p.to)), el("td.n", {}, amount(p))))))),
      t.hold && el("p.soft", {}, "Captured from hold ", el("code", {}, t.hold), " on account ", account(t.parts[0].from)),
      noteOf(t).length > 0 && el("section.card", {}, el("h2", {}, "Reference and metadata"), el("table", {}, el("tbody", {}, noteOf(t).map(([k, v]) => el("tr", {}, el("td", {}, k), el("td", {}, v))))),
        el(".line", {}, erase)),
      seen && el("section.card", {}, el("h2", {}, "Client timeline"), clientPicture(seen)),
      t.steps.length > 0 && el("section.card", {}, el("h2", {}, "Cluster logs"), clusterPicture(t.steps), logTable(t.steps)),
      sure, el("p.soft", {}, "Key: ", el("code", {}, t.key), ". A retry with the same id is never applied twice."));
    return !open;
  };
  for (;;) {
    if (await show()) return;
    await new Promise((done) => setTimeout(done, 500));
    signal.throwIfAborted();
  }
}

/** The text beside a transfer, as names and values. */
const noteOf = (t) => [["Reference", t.reference], ["Date", t.date], ...Object.entries(t.metadata ?? {})].filter(([, v]) => v);

/** What this server saw of a transfer, if it went through it a moment ago. */
async function client(id, signal) {
  try {
    const t = await get(`console/seen/${encodeURIComponent(id)}`, signal);
    return t.steps?.length ? t : null;
  } catch (e) {
    if (e instanceof Problem) return null;
    throw e;
  }
}

const left = 130;
const right = 1110;

/** Lanes, and a scale of time below them. */
function lanes(names, length, label, ...marks) {
  const height = 46 * names.length + 60;
  const step = scaleStep(length);
  const ticks = [];
  for (let t = 0; t <= length; t += step) {
    ticks.push(svg("text.t", { x: x(t, length), y: height - 8, "text-anchor": "middle" }, step < 1000 ? `${t / 1000} ms` : ms(t).replace(".0", "")));
  }
  return svg("svg.lanes", { viewBox: `0 0 1120 ${height}`, role: "img", "aria-label": label },
    svg("defs", {}, svg("marker", { id: "tip", viewBox: "0 0 8 8", refX: 7, refY: 4, markerWidth: 6, markerHeight: 6, orient: "auto" }, svg("path", { d: "M0 0L8 4L0 8z", fill: "context-stroke" }))),
    names.map((n, i) => [svg("text", { x: 0, y: y(i) + 4 }, n), svg("line.lane", { x1: left, x2: right, y1: y(i), y2: y(i) })]).flat(), marks.flat(), ticks);
}

const y = (lane) => 46 * lane + 34;
const x = (us, length) => Math.round(left + 20 + ((right - left - 120) * us) / length);

/** 1, 2 or 5 times a power of ten, so that about five marks fit. */
function scaleStep(length) {
  const power = 10 ** Math.floor(Math.log10(length / 5));
  return [1, 2, 5, 10].map((n) => n * power).find((s) => length / s <= 6);
}

/** The coordinator's side: what it sent and what it heard, by its own clock. */
function clientPicture(t) {
  const names = ["Client", ...new Set(t.steps.flatMap((s) => [s.actor, s.to ?? s.actor]).filter((a) => a !== "client").sort())];
  const length = Math.max(t.latency_us, ...t.steps.map((s) => s.at_us), 1);
  const marks = t.steps.flatMap((s) => {
    const at = x(s.at_us, length) + 7 * names.indexOf(s.to ?? s.actor); // side by side
    if (s.kind === "sent") return [svg("path.msg", { d: `M${at} ${y(0)}V${y(names.indexOf(s.to)) - 6}` }), svg("text", { x: at + 8, y: y(names.indexOf(s.to)) - 10 }, s.request)];
    const lane = names.indexOf(s.actor);
    if (lane > 0) return [svg(`path.msg${["voted_no", "refused"].includes(s.kind) ? ".no" : ".done"}`, { d: `M${at} ${y(lane)}V${y(0) + 6}` }), svg("text", { x: at + 8, y: y(lane) + 18 }, s.text)];
    return [svg("text.end", { x: at + 8, y: y(0) - 12 }, s.text)];
  });
  return el("div", {}, lanes(names, length, "Messages that the client sent and received", ...marks),
    el("details", {}, el("summary", {}, "Show as text"), el("ol", {}, t.steps.map((s) => el("li", {}, `${ms(s.at_us)}  ${s.actor}: ${s.text}`)))));
}

const did = {
  intra: (s) => (s.outcome === "committed" ? "committed" : `refused: ${(s.reason ?? "").replaceAll("_", " ")}`),
  prepare: (s) => (s.outcome === "yes" ? "prepared, voted YES" : `voted NO: ${(s.reason ?? "").replaceAll("_", " ")}`),
  commit: () => "committed", abort: () => "aborted", tombstone: () => "id blocked from committing", genesis: () => "opened", hold: () => "hold placed", "hold-end": () => "hold ended",
};
const what = (s) => (did[s.kind] ?? (() => s.kind))(s);

/** The clusters' side, by their leaders' clocks. */
function clusterPicture(steps) {
  const names = [...new Set(steps.map((s) => s.cluster))].sort();
  const at = (s) => (new Date(s.time) - new Date(steps[0].time)) * 1000;
  const length = Math.max(1000, ...steps.map(at));
  if (names.length < 2) return null; // one entry in one log: the table says it all
  const marks = names.flatMap((n, lane) => {
    const own = steps.filter((s) => s.cluster === n);
    const begin = x(at(own[0]), length);
    const end = own.length > 1 ? x(at(own.at(-1)), length) : right;
    const yes = own[0].outcome === "yes";
    return [
      yes && svg(`rect.span${own.length > 1 ? "" : ".open"}`, { x: begin, y: y(lane) - 11, width: Math.max(8, end - begin), height: 22, rx: 6 }),
      svg("text", { x: begin + 8, y: y(lane) + 4 }, yes ? "prepared" : what(own[0])),
      own.length > 1 && svg("text.end", { x: end + 8, y: y(lane) + 4 }, what(own.at(-1))),
    ].filter(Boolean);
  });
  return lanes(names, length, "How long the transfer was prepared on each cluster", ...marks);
}

const logTable = (steps) => el("table", {}, el("thead", {}, el("tr", {}, el("th", {}, "Cluster"), el("th", {}, "Log index"), el("th.wide", {}, "Term"), el("th", {}, "Event"), el("th.n", {}, "Time"))),
  el("tbody", {}, steps.map((s) => el("tr", {}, el("td", {}, s.cluster), el("td", {}, digits(s.index)), el("td.wide", {}, s.term), el("td", {}, what(s)), el("td.n", {}, clock(s.time, true))))));
