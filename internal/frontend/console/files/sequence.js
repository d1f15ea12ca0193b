// Draws a scene as a sequence diagram, with a lane for the client and for each server that takes part.

import { el, svg } from "./dom.js";

const client = 0;

/** Rows shrink until the diagram has this many pixels, which fit a laptop's screen. */
const fittingHeight = 470;
const minRowHeight = 15;
const maxRowHeight = 24;

/**
 * Returns the lanes' names, which stay in view, and the diagram.
 * @param {api.Scene} scene
 * @param {api.Group[]} clusters
 * @param {number} current the number of the step to highlight, or 0
 * @param {HTMLElement} box will contain the diagram
 */
export function sequenceDiagram({ before, steps }, clusters, current, box) {
  const leaders = leadersAfterEach(steps, before);
  const lanes = lanesOf(steps, clusters);
  const rows = rowsOf(steps, lanes, labelWidths(box, lanes.length));
  const rowCount = Math.max(...rows) + 1.5;
  const rowHeight = Math.max(minRowHeight, Math.min(maxRowHeight, Math.floor(fittingHeight / rowCount)));
  /** @param {number} actor */
  const percent = (actor) => (100 * (lanes.indexOf(actor) + 0.5)) / lanes.length;
  const names = lanes.map((n) => laneName(n, clusters, leaders.at(current - 1)?.has(n) ?? false));
  // A step's part of a lane reaches down to the next step.
  const tops = [0, ...rows.slice(1).map((row) => (row + 1) * rowHeight), rowCount * rowHeight];
  const leading = leaders.flatMap((servers, i) => lanes.filter((n) => servers.has(n)).map((n) =>
    svg("line", { class: "lane leader", x1: `${percent(n)}%`, x2: `${percent(n)}%`, y1: tops[i], y2: tops[i + 1] })));
  const drawn = steps.map((step, i) => {
    const phase = !current || i + 1 < current ? "" : i + 1 === current ? "current" : "future";
    return svg("svg", { y: (rows[i] + 1) * rowHeight, height: 1, overflow: "visible" },
      svg("g", { class: `step ${step.style} ${phase}`, "data-step": i + 1 }, svg("title", {}, step.sentence), shapes(step, percent)));
  });
  const diagram = el("div", {}, el("div", "names", names),
    svg("svg", { height: rowCount * rowHeight, "aria-hidden": "true" },
      lanes.map((n) => svg("line", { class: "lane", x1: `${percent(n)}%`, x2: `${percent(n)}%`, y1: 0, y2: "100%" })), leading, drawn));
  diagram.style.setProperty("--lanes", String(lanes.length));
  return diagram;
}

/**
 * Returns the servers that act as leaders after each step. A cluster has two while its old leader
 * does not know that it has been replaced.
 * @param {api.SceneStep[]} steps
 * @param {api.Replica[]} before
 */
function leadersAfterEach(steps, before) {
  const states = new Map(before.map((s) => [s.server, s]));
  return steps.map(({ changed }) => {
    for (const state of changed) states.set(state.server, state);
    const leaders = [...states.values()].filter((s) => s.role === "leader" && s.condition !== "killed");
    return new Set(leaders.map((s) => s.server));
  });
}

/**
 * @param {number} actor
 * @param {api.Group[]} clusters
 * @param {boolean} leads
 */
function laneName(actor, clusters, leads) {
  if (actor === client) return el("b", {}, "Client");
  const cluster = clusters.find((c) => c.servers.includes(actor))?.name ?? "";
  return el("b", { class: leads && "leader" }, el("small", {}, `${cluster} `), `${leads ? "Leader" : "Server"} ${actor}`);
}

/**
 * Returns who takes part in a step. A fault or a decision has no lane of its own.
 * @param {api.SceneStep} step
 */
const actors = ({ from, to, style }) => (to ? [from, ...to] : style === "note" ? [from] : []);

/**
 * Returns the servers of the clusters that take part. The client goes between the first two
 * clusters, so that their arrows do not cross.
 * @param {api.SceneStep[]} steps
 * @param {api.Group[]} clusters
 */
function lanesOf(steps, clusters) {
  const active = new Set(steps.flatMap(actors));
  const groups = clusters.map((c) => c.servers).filter((servers) => servers.some((n) => active.has(n)));
  if (active.has(client)) groups.splice(groups.length > 1 ? 1 : 0, 0, [client]);
  return groups.flat();
}

/** @param {api.SceneStep} step */
const labelOf = ({ label, repeats }) => (repeats ? `${label} ×${repeats + 1}` : label);

/**
 * Returns the position of a step's label: on its server, or halfway to the nearest recipient.
 * @param {api.SceneStep} step
 * @param {(actor: number) => number} position
 */
function labelPosition({ from, to = [from] }, position) {
  const start = position(from);
  const nearest = to.map(position).reduce((a, b) => (Math.abs(a - start) <= Math.abs(b - start) ? a : b));
  return (start + nearest) / 2;
}

const ruler = new OffscreenCanvas(1, 1).getContext("2d");

/**
 * Returns a function that measures a label in lanes. It assumes the bold type of the current step.
 * @param {HTMLElement} box
 * @param {number} laneCount
 */
function labelWidths(box, laneCount) {
  const style = getComputedStyle(box);
  const laneWidth = Math.max(Number(style.getPropertyValue("--lane")), box.clientWidth / laneCount);
  if (ruler) ruler.font = `700 ${style.fontSize} ${style.fontFamily}`;
  return (/** @type {string} */ label) => (ruler?.measureText(`${label} `).width ?? 0) / laneWidth;
}

/**
 * Returns each step's row. A step shares the row of the one before if neither their lanes nor their
 * labels overlap.
 * @param {api.SceneStep[]} steps
 * @param {number[]} lanes
 * @param {(label: string) => number} widthOf
 */
function rowsOf(steps, lanes, widthOf) {
  let row = 0;
  /** @type {{left: number, right: number}[]} */
  let taken = [];
  return steps.map((step) => {
    const columns = actors(step).map((n) => lanes.indexOf(n));
    const middle = labelPosition(step, (n) => lanes.indexOf(n));
    const half = widthOf(labelOf(step)) / 2;
    const left = columns.length ? Math.min(...columns, middle - half) : -Infinity;
    const right = columns.length ? Math.max(...columns, middle + half) : Infinity;
    if (taken.some((other) => other.left <= right && left <= other.right)) {
      row++;
      taken = [];
    }
    taken.push({ left, right });
    return row;
  });
}

/**
 * @param {api.SceneStep} step
 * @param {(actor: number) => number} percent
 */
function shapes(step, percent) {
  const { style, from, to, lost } = step;
  /** @param {number} x */
  const text = (x) => svg("text", { x: `${x}%`, y: to ? -4 : -1 }, labelOf(step));
  if (style === "note") return [text(percent(from))];
  if (!to) return [svg("rect", { y: -12.5, width: "100%", height: 15, rx: 4 }), text(50)];
  const start = percent(from);
  return [text(labelPosition(step, percent)), svg("circle", { cx: `${start}%`, r: 2.5 }), ...to.flatMap((n) => arrow(start, percent(n), lost?.includes(n) ?? false))];
}

/**
 * Draws an arrow between two positions in percent. A lost message ends in a cross.
 * @param {number} start
 * @param {number} end
 * @param {boolean} lost
 */
function arrow(start, end, lost) {
  const back = end > start ? -8 : 8;
  const head = lost ? "M-4 -4L4 4M-4 4L4 -4" : `M0 0L${back} -3V3z`;
  return [
    svg("line", { class: "target", x1: `${start}%`, x2: `${end}%` }),
    svg("line", { class: lost && "lost", x1: `${start}%`, x2: `${end}%` }),
    svg("svg", { x: `${end}%`, overflow: "visible" }, svg("path", { class: lost && "lost", d: head })),
  ];
}
