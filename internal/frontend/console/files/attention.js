// What needs an operator's attention: payments in doubt, the bank's own warnings, an old backup and frozen accounts.

import { asProblem, get, url } from "./api.js";
import { card, el, update } from "./dom.js";
import { capital, moment, moneyIn } from "./format.js";
import { lastBackupMs } from "./health.js";
import { resolveButton } from "./payment.js";
import { may } from "./session.js";
import { shortName, transferAddress } from "./summary.js";

/** A nightly backup is late after this time. */
const backupOverdueMs = 25 * 3_600_000;

const maxFrozen = 3;

/** Looking for frozen accounts reads many accounts, so it is done less often than the rest. */
const frozenEveryMs = 30_000;

/**
 * @param {"warn" | "open"} kind
 * @param {string} title
 * @param {import("./dom.js").Child} text
 * @param {import("./dom.js").Content[]} actions
 */
const item = (kind, title, text, ...actions) =>
  el("li", {}, el("b", `dot ${kind}`, title), el("p", {}, text), actions.some(Boolean) && el("div", "line", actions));

/** @param {string} href @param {string} label */
const linkButton = (href, label) => el("a", { class: "button", href }, label);

/**
 * @param {AbortSignal} signal
 * @param {boolean} demo looks for frozen accounts at every refresh, because the demo freezes one just after the page opens
 */
export function attentionCard(signal, demo) {
  const list = el("ul", "list");
  const element = card("Needs attention", null, list);
  element.classList.add("side");
  /** @type {api.AccountPage} */
  let frozen = { accounts: [] };
  let frozenAt = -Infinity;
  let frozenUnknown = false;
  const readFrozen = async () => {
    frozenAt = performance.now();
    try {
      frozen = await get("/v1/accounts", { query: { state: "frozen", limit: maxFrozen + 1 }, signal });
      frozenUnknown = false;
    } catch (error) {
      asProblem(error); // the servers' card says which cluster is unavailable
      frozenUnknown = true;
      frozenAt = -Infinity;
    }
    show();
  };
  /** @type {api.InDoubt} */
  let doubts = { transfers: [], more: false };
  /** @type {api.Status | undefined} */
  let status;
  const show = () => {
    const items = [...doubtItems(doubts), ...statusItems(status), ...frozenItems(frozen)];
    if (frozenUnknown) items.push(item("warn", "This list is incomplete", "Frozen accounts cannot be read at the moment."));
    update(list, items.length ? items : el("li", "soft", "Nothing at the moment."));
  };
  return {
    element,
    /** @param {api.Status | undefined} latest */
    async refresh(latest) {
      status = latest;
      if (demo || performance.now() - frozenAt > frozenEveryMs) void readFrozen();
      doubts = await get("/console/in-doubt", { signal });
      show();
    },
  };
}

/** @param {api.InDoubt} doubts */
const doubtItems = ({ transfers, more }) => transfers.map((t, i) => item("warn", "A payment is in doubt",
  `${moneyIn(t.amount, t.currency)} from ${shortName(t.from, t.currency)} to ${shortName(t.to, t.currency)} is waiting for a cluster's vote.` +
    (more && i === transfers.length - 1 ? " There are more: raftbank in-doubt lists them all." : ""),
  may("transfer") && resolveButton(t.id), linkButton(transferAddress(t), "View payment")));

/** @param {api.Status | undefined} status */
function statusItems(status) {
  if (!status) return [];
  const backup = lastBackupMs(status);
  return [
    ...(status.problems.length ? [item("warn", "The bank reports problems", status.problems.map((problem) => `${capital(problem)}. `))] : []),
    ...(backup && Date.now() - backup > backupOverdueMs
      ? [item("warn", "The last backup is over a day old", [`Taken on ${moment(backup)}. Take one with `, el("code", {}, "raftbank backup DIR"), "."])] : []),
  ];
}

/** @param {api.AccountPage} page */
const frozenItems = ({ accounts }) => accounts.slice(0, maxFrozen).map(({ account, name = account, balance, currency }, i) =>
  item("open", `${name} is frozen`, `Its balance is ${moneyIn(balance, currency)}.`, linkButton(url`#/accounts/${name}`, "View account"),
    i === maxFrozen - 1 && accounts.length > maxFrozen && linkButton("#/accounts?state=frozen", "All frozen accounts")));
