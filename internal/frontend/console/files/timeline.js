// Draws a transfer's way through the clusters, from the rows that each of them has written.

import { get, orNull } from "./api.js";
import { button, columns, el, svg } from "./dom.js";
import { clock, digits, duration, listed, words } from "./format.js";

/**
 * Returns a collapsed card with a timeline for each transfer of an order, or null if it has none.
 * @param {import("./payment.js").Step[]} steps
 * @param {string} selectedID the id or key of the transfer to show first
 * @param {AbortSignal} signal
 */
export function timelineCard(steps, selectedID, signal) {
  const drawn = steps.filter((s) => rowsOf(s.transfer).length);
  if (!drawn.length) return null;
  const views = drawn.map((s) => timeline(s.transfer, signal));
  const tabs = drawn.map((s, i) => button("tab", s.label, () => { show(i); }));
  /** @param {number} selected */
  const show = (selected) => {
    for (const [i, tab] of tabs.entries()) {
      tab.ariaPressed = String(i === selected);
      views[i].hidden = i !== selected;
    }
  };
  show(Math.max(0, drawn.findIndex(({ transfer }) => [transfer.id, transfer.key].includes(selectedID))));
  return el("details", "card folded", el("summary", {}, "Across the clusters"),
    tabs.length > 1 && el("div", { class: "tabs", role: "group", "aria-label": "Step" }, tabs), el("div", "views", views));
}

/**
 * Returns one row for each thing that a cluster did with a transfer.
 * @param {api.Transfer} transfer
 */
const rowsOf = (transfer) => (transfer.steps ?? [])
  .filter((row) => !row.later && row.kind !== "erase" && row.outcome !== "moved")
  .map((row) => ({ ...row, cluster: row.written_by ?? row.cluster }));

/**
 * Returns a time in microseconds. Date has only milliseconds.
 * @param {string} time
 */
const microseconds = (time) => Date.parse(time) * 1000 + Number((/\.\d{3}(\d{1,3})/.exec(time)?.[1] ?? "").padEnd(3, "0"));

/** @param {api.Step} row */
function describe({ kind, outcome, reason }) {
  if (kind === "prepare") return outcome === "yes" ? "prepared, voted YES" : `voted NO: ${words(reason)}`;
  if (kind === "tombstone") return "id blocked from committing";
  if (kind === "abort") return "aborted";
  return outcome === "committed" ? "committed" : `refused: ${words(reason)}`;
}

/**
 * @param {api.Transfer} transfer
 * @param {AbortSignal} signal
 */
function timeline(transfer, signal) {
  const rows = rowsOf(transfer);
  const lanes = [...new Set(rows.map((row) => row.cluster))].sort().map((cluster) => rows.filter((row) => row.cluster === cluster));
  const begin = Math.min(...rows.map((row) => microseconds(row.time)));
  const tookUs = Math.max(...rows.map((row) => microseconds(row.time))) - begin;
  const stepUs = scaleStep(tookUs);
  const ticks = Math.max(2, Math.ceil((1.45 * tookUs) / stepUs)); // leaves room for the last word
  /** @param {api.Step} row */
  const percent = (row) => (100 * (microseconds(row.time) - begin)) / (ticks * stepUs);
  const [headline, explanation] = verdict(transfer, lanes, tookUs);
  const view = el("div", "view", el("p", {}, el("b", {}, headline), " ", el("span", "soft", explanation)),
    el("div", { class: "lanes", role: "img", "aria-label": `${headline} ${explanation}` },
      lanes.map((lane) => [el("b", {}, lane[0].cluster, el("small", {}, `term ${[...new Set(lane.map((row) => row.term))].join(" → ")}`)), drawLane(lane, percent)]),
      tookUs > 0 && [el("span", "wide"), drawScale(ticks, stepUs)]),
    el("details", {}, el("summary", {}, "Log entries"), el("table", {}, columns(["Time"], ["Cluster"], ["Term", "wide"], ["Entry", "n wide"], ["What"]),
      el("tbody", {}, rows.map((row) => el("tr", {}, el("td", "when", clock(row.time, "ms")), el("td", {}, row.cluster), el("td", "wide", String(row.term)),
        el("td", "n wide", digits(row.index)), el("td", {}, describe(row))))))));
  void addMessages(view, transfer.key, signal);
  return view;
}

/**
 * Says in two sentences how a transfer went.
 * @param {api.Transfer} transfer
 * @param {api.Step[][]} lanes
 * @param {number} tookUs
 */
function verdict({ status, refund_of }, lanes, tookUs) {
  if (status === "in-doubt") return ["Waiting for votes.", `Only ${listed(lanes.map((lane) => lane[0].cluster))} had voted when this page was read.`];
  if (status !== "committed") return ["Refused.", "No cluster has moved money."];
  const verb = refund_of ? "Refunded" : "Paid";
  if (lanes.length === 1 && lanes[0].length === 1) return [`${verb} in one log entry.`, "Only one cluster was involved."];
  const heir = lanes.find((lane) => lane[0].kind === "commit");
  if (heir) return [`${verb} in ${duration(tookUs)}.`, `${heir[0].cluster} was split off in between, and took over its parent's vote. It was applied once.`];
  const elected = lanes.filter((lane) => lane.some((row) => row.term !== lane[0].term)).map((lane) => lane[0].cluster);
  return [tookUs ? `${verb} in ${duration(tookUs)}.` : `${verb}.`, elected.length
    ? `${listed(elected)} elected a leader in between, which went on with the same log. It was applied once.`
    : `${lanes.length === 2 ? "Both" : `All ${lanes.length}`} clusters prepared it before any committed. Each cluster's own clock dates its entries.`];
}

/**
 * Returns 1, 2 or 5 times a power of ten microseconds, so that a few ticks span a duration.
 * @param {number} us
 */
function scaleStep(us) {
  const power = 10 ** Math.floor(Math.log10(Math.max(us, 300) / 3));
  return [1, 2, 5].map((n) => n * power).find((step) => us / step <= 3.5) ?? 10 * power;
}

/**
 * @param {api.Step[]} lane
 * @param {(row: api.Step) => number} percent
 */
function drawLane(lane, percent) {
  const [first, last] = [lane[0], lane[lane.length - 1]];
  const prepared = first.outcome === "yes";
  const waiting = prepared && first === last;
  const [from, to] = [percent(first), waiting ? 100 : percent(last)];
  const good = last.outcome === "committed";
  return svg("svg", {}, svg("line", { x1: 0, x2: "100%", y1: "50%", y2: "50%" }), svg("svg", { y: "50%", overflow: "visible" },
    prepared
      ? svg("rect", { class: waiting && "open", x: `${from}%`, width: `${Math.max(0.6, to - from)}%`, y: -12, height: 24, rx: 6 })
      : svg("circle", { class: good && "ok", cx: `${to}%`, r: 5 }),
    prepared && to - from > 12 && svg("text", { class: to - from < 24 && "wide", x: `${from}%`, dx: 9, y: 4.5 }, "prepared"),
    !waiting && svg("text", { class: good ? "done" : "done dead", x: `${to}%`, dx: 12, y: 4.5 }, good ? "committed" : prepared ? "aborted" : "refused")));
}

/**
 * @param {number} ticks
 * @param {number} stepUs
 */
function drawScale(ticks, stepUs) {
  const [unit, unitUs] = stepUs >= 1e6 ? ["s", 1e6] : ["ms", 1000];
  return svg("svg", { class: "scale" }, Array.from({ length: ticks + 1 }, (_, i) =>
    svg("text", { x: `${(100 * i) / ticks}%`, y: 15, "text-anchor": i === 0 ? "start" : i === ticks ? "end" : "middle" }, i ? digits((i * stepUs) / unitUs) : `0 ${unit}`)));
}

/**
 * Adds the messages that this client server sent and received, if it has traced the transfer.
 * @param {HTMLElement} view
 * @param {string} key
 * @param {AbortSignal} signal
 */
async function addMessages(view, key, signal) {
  const seen = await orNull(get("/console/seen/{id}", { path: { id: key }, signal }));
  if (!seen?.steps) return;
  view.append(el("details", {}, el("summary", {}, "Messages of the client"), el("table", {}, columns(["After", "n"], ["Who"], ["What"]),
    el("tbody", {}, seen.steps.map((step) => el("tr", {}, el("td", "n when", duration(step.at_us)), el("td", {}, step.actor), el("td", {}, step.text)))))));
}
