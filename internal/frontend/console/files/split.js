// Shows a split that is under way: the new cluster, and the progress of its servers.

import { el } from "./dom.js";
import { digits } from "./format.js";

/**
 * Describes a split in one sentence.
 * @param {api.Split} split
 */
export function splitSentence({ parent, child, stage }) {
  switch (stage) {
    case "planned": return `A split of C${parent} is planned.`;
    case "handover": return `C${parent} is handing accounts over to C${child}.`;
    case "cancelled": return `The split of C${parent} is being cancelled.`;
    default: return `C${child} is copying the data of C${parent}.`;
  }
}

/**
 * Returns the row of a new cluster that is not part of the bank yet, or false if there is none.
 * @param {api.Status} status
 */
export function learnersRow({ split, shards }) {
  if (!split || split.stage === "cancelled" || shards.some((c) => c.shard === split.child)) return false;
  return el("div", { class: "cluster", role: "group", "aria-label": `C${split.child}` },
    el("div", "about", el("b", {}, `C${split.child}`), el("small", {}, `splitting from C${split.parent}`)),
    split.learners.map((learner) => el("div", "server learner",
      el("span", {}, `Server ${learner.server}`), el("span", "role", "learner"),
      el("progress", { value: (learner.percent / 100).toFixed(2), "aria-label": `Copy on server ${learner.server}` }),
      el("small", {}, learner.note ?? progress(learner)))));
}

/** @param {api.Learner} learner */
function progress({ phase, percent, behind }) {
  switch (phase) {
    case undefined: return "not started";
    case "waiting": return "not connected";
    case "streaming": return `${percent} % of the checkpoint`;
    case "learner": return `${digits(behind)} entries behind`;
    default: return "caught up";
  }
}
