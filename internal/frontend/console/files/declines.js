// An account's declined transfers and holds.

import { card, dot, el, listAmount, update } from "./dom.js";
import { capital, moment, reasonText } from "./format.js";
import { payeeScanSize, searchHolds, searchPayments } from "./payments.js";
import { fundsThen, holdAddress, holdTitle, shortName, summarize, titleOf, transferAddress } from "./summary.js";
import { PagedList } from "./view.js";

/**
 * @typedef {object} Decline
 * @property {string} address
 * @property {string} title
 * @property {HTMLElement} amount with its currency
 * @property {string} reason in words
 * @property {string} parties
 * @property {string} time
 */

const pageSize = 5;

/**
 * Returns a card with a payer's declined transfers and their reasons. It is hidden if there are none.
 * @param {string} account
 * @param {AbortSignal} signal
 */
export const declinedTransfersCard = (account, signal) => declinesCard("Declined transfers", async (after) => {
  const page = await searchPayments({ account, declined: true, limit: pageSize }, after, signal);
  return { ...page, items: page.items.map((transfer) => declinedTransfer(transfer, account)) };
});

/**
 * Like declinedTransfersCard, for the payments to an account. The bank indexes declines only by their
 * payers, so this reads those of all accounts, newest first.
 * @param {string} account
 * @param {AbortSignal} signal
 */
export const declinedCreditsCard = (account, signal) => declinesCard("Declined payments to this account", async (after) => {
  const page = await searchPayments({ payee: account, declined: true, limit: payeeScanSize }, after, signal);
  const own = page.items.filter(({ summary }) => !summary?.payers.includes(account));
  return { ...page, items: own.map((transfer) => declinedTransfer(transfer, account)) };
});

/**
 * Like declinedTransfersCard, for holds.
 * @param {string} account
 * @param {AbortSignal} signal
 */
export const declinedHoldsCard = (account, signal) => declinesCard("Declined holds", async (after) => {
  const page = await searchHolds({ account, declined: true, limit: pageSize }, after, signal);
  return { ...page, items: page.items.map(declinedHold) };
});

/**
 * @param {api.Transfer} transfer
 * @param {string} account whose page this is
 * @returns {Decline}
 */
function declinedTransfer(transfer, account) {
  const { reason, reason_account: cause = account, refused_at = "" } = transfer;
  const { payers, payees, amount, currency } = summarize(transfer);
  const alone = transfer.summary?.payers.every((payer) => payer === account);
  return {
    address: transferAddress(transfer),
    title: titleOf(transfer),
    amount: transfer.parts?.at(0)?.amount === "all" ? el("span", {}, "Everything") : listAmount(amount, currency),
    reason: (cause === account ? reasonText(reason) : `${reasonText(reason)}: ${shortName(cause, currency)}`) + fundsThen(transfer),
    parties: alone ? `To ${payees}` : `From ${payers} to ${payees}`,
    time: refused_at,
  };
}

/**
 * @param {api.Hold} hold
 * @returns {Decline}
 */
function declinedHold(hold) {
  return {
    address: holdAddress(hold),
    title: holdTitle(hold),
    amount: listAmount(hold.requested ?? "0", hold.currency),
    reason: reasonText(hold.reason) + fundsThen(hold),
    parties: `For ${shortName(hold.to, hold.currency)}`,
    time: hold.refused_at ?? "",
  };
}

/**
 * @param {string} heading
 * @param {(after: string) => Promise<import("./view.js").Page<Decline>>} search
 */
function declinesCard(heading, search) {
  const items = el("ul", "list");
  let incomplete = false;
  /** @type {PagedList<Decline>} */
  const list = new PagedList({
    empty: "",
    async read(after) {
      const page = await search(after);
      incomplete = Boolean(page.warning);
      return page;
    },
    show(declines, lastPage) {
      element.hidden = lastPage && !incomplete && !declines.length;
      update(items, declines.map(({ address, title, amount, reason, parties, time }) => el("li", {},
        el("div", "row", el("a", { class: "in", href: address }, title), amount),
        el("p", {}, dot("no", capital(reason))),
        el("p", {}, `${parties}, ${moment(time)}`))));
    },
  });
  const element = card(heading, null, list.note, items, list.more);
  element.hidden = true;
  return { element, refresh: () => list.refresh() };
}
