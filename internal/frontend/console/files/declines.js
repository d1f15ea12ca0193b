// An account's declined holds.

import { card, dot, el, update } from "./dom.js";
import { capital, moment, moneyIn, words } from "./format.js";
import { searchHolds } from "./payments.js";
import { holdAddress, holdTitle, shortName } from "./summary.js";
import { PagedList } from "./view.js";

/**
 * Returns a card with a payer's declined holds and their reasons. It is hidden if there are none.
 * @param {string} account
 * @param {AbortSignal} signal
 */
export function declinesCard(account, signal) {
  const items = el("ul", "list");
  let incomplete = false;
  /** @type {PagedList<api.Hold>} */
  const list = new PagedList({
    empty: "",
    async read(after) {
      const page = await searchHolds({ account, declined: true, limit: 5 }, after, signal);
      incomplete = Boolean(page.warning);
      return page;
    },
    show(holds, lastPage) {
      element.hidden = lastPage && !incomplete && !holds.length;
      update(items, holds.map((hold) => el("li", {},
        el("div", "row", el("a", { class: "in", href: holdAddress(hold) }, holdTitle(hold)), el("span", {}, moneyIn(hold.requested ?? "0", hold.currency))),
        el("p", {}, dot("no", capital(words(hold.reason)))),
        el("p", {}, `For ${shortName(hold.to, hold.currency)}, ${moment(hold.refused_at ?? "")}`))));
    },
  });
  const element = card("Declined holds", null, list.note, items, list.more);
  element.hidden = true;
  return { element, refresh: () => list.refresh() };
}
