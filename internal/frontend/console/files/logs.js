// Shows each server's role, term and last log entries, with the demo's fault buttons.

import { dot, el, update } from "./dom.js";

const shownEntries = 8;
const termColours = 6; // in consensus.css
const letters = { transfer: "T", prepare: "P", finish: "F", tombstone: "X", empty: "N", bookkeeping: "" };

export class Logs {
  #title = el("h2");
  #terms = el("span", "log");
  #clusters = el("div");
  element = el("section", "card logs", el("div", "head", this.#title, this.#terms), this.#clusters,
    el("p", "soft", "An entry is hollow until its server knows that it is committed. " +
      "T transfer, P prepare, F finish, X tombstone, N new term. The rest is bookkeeping."));
  /** @type {Map<string, HTMLElement>} the places that are updated, so that a button survives a refresh */
  #places = new Map();
  #faults;

  /** @param {import("./faults.js").Faults | null} faults a saved recording has none */
  constructor(faults) {
    this.#faults = faults;
  }

  /**
   * @param {string} title
   * @param {api.Group[]} clusters
   * @param {Map<number, api.Replica>} replicas a server that has not started is missing
   */
  show(title, clusters, replicas) {
    /** @type {Set<number>} */
    const terms = new Set();
    update(this.#title, title);
    for (const cluster of clusters) {
      const members = cluster.servers.map((n) => replicas.get(n) ?? { server: n, role: "starting", term: 0, commit: 0, condition: "" });
      const end = Math.max(shownEntries, ...members.map((s) => s.log?.at(-1)?.index ?? 0));
      const majority = members.filter((s) => !s.condition).length > members.length / 2;
      update(this.#place(cluster.name, this.#clusters, "group"), el("b", {}, cluster.name),
        cluster.last > 0 && el("small", {}, `accounts ${cluster.first}–${cluster.last}`), !majority && dot("no", "no majority"),
        this.#faults && el("span", "faults", this.#faults.splitVoteButton(cluster.name)));
      for (const replica of members) {
        const entries = (replica.log ?? []).filter((entry) => entry.index > end - shownEntries);
        for (const { term } of entries) terms.add(term);
        this.#showServer(replica, entries, end);
      }
    }
    update(this.#terms, [...terms].sort((a, b) => a - b).map((term) => el("span", `entry committed ${colour(term)}`, `term ${term}`)));
  }

  /**
   * @param {api.Replica} replica
   * @param {api.LogEntry[]} entries
   * @param {number} end the index of the last column
   */
  #showServer({ server, role, term, term_suffix = "", commit, condition, log }, entries, end) {
    const row = this.#place(`server ${server}`, this.#clusters, "replica");
    row.dataset.server = String(server);
    update(this.#place(`state ${server}`, row, "state"), `Server ${server} `,
      condition !== "killed" && el("span", role, `${role}, term ${term}${term_suffix} `), condition && el("span", "condition", condition));
    if (this.#faults) update(this.#place(`faults ${server}`, row, "faults"), this.#faults.buttons(server));
    const cells = entries.map(({ index, term, kind }) => {
      const state = index <= commit ? "committed" : "uncommitted";
      const description = `Entry ${index} of term ${term}: ${kind}, ${state}`;
      const cell = el("span", { class: `entry ${state} ${colour(term)}`, role: "img", "aria-label": description, title: description },
        String(index), el("b", {}, letters[kind]));
      cell.style.setProperty("grid-column", String(index - end + shownEntries));
      return cell;
    });
    const lastIndex = log?.at(-1)?.index;
    update(this.#place(`log ${server}`, row, "log"), cells.length || !lastIndex ? cells : el("small", {}, `The log ends at entry ${lastIndex}.`));
  }

  /**
   * Returns the element with a name, and adds it to a parent the first time.
   * @param {string} name
   * @param {HTMLElement} parent
   * @param {string} className
   */
  #place(name, parent, className) {
    const element = this.#places.get(name) ?? parent.appendChild(el("div", className));
    this.#places.set(name, element);
    return element;
  }
}

/** @param {number} term */
const colour = (term) => `term${term % termColours}`;
