// An account's active holds.

import { get } from "./api.js";
import { card, el, listAmount, update } from "./dom.js";
import { moment } from "./format.js";
import { session } from "./session.js";
import { holdAddress, holdTitle, shortName, termsMark } from "./summary.js";
import { PagedList } from "./view.js";

/**
 * Returns a card with the holds that an account has placed, or that others have placed for it.
 * @param {string} account
 * @param {"holds" | "incoming-holds"} kind
 * @param {AbortSignal} signal
 */
export function holdsCard(account, kind, signal) {
  const items = el("ul", "list");
  const incoming = kind === "incoming-holds";
  /** @type {PagedList<api.Hold>} */
  const list = new PagedList({
    empty: "No money is held.",
    async read(after) {
      const page = await get(`/v1/accounts/{account}/${kind}`, { path: { account }, query: { after }, signal });
      return { items: page.holds, next: page.next };
    },
    show(holds, complete) {
      element.hidden = incoming && complete && !holds.length;
      update(items, holds.map((hold) => el("li", {},
        el("div", "row", el("a", { class: "in", href: holdAddress(hold) }, holdTitle(hold)), listAmount(hold.rest, hold.currency)),
        el("p", {}, termsMark(hold), `${incoming ? "From" : "For"} ${shortName(incoming ? hold.from : hold.to, hold.currency)}, until ${moment(hold.expires_at)}`))));
    },
  });
  const element = card(incoming ? `Held for ${session.owner ? account : "this account"}` : "Open holds", null, list.note, items, list.more);
  element.hidden = incoming;
  return { element, refresh: () => list.refresh() };
}
