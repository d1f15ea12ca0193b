// Shows the accounts of a scene as their clusters have them. The servers recorded every amount.

import { columns, el, update } from "./dom.js";

const amountNames = /** @type {const} */ (["balance", "reserved", "pending_in", "available"]);

export class Money {
  element = el("section", { class: "card balances", "aria-label": "Accounts" });

  /**
   * @param {api.Scene | undefined} scene
   * @param {number} current the number of a step, or 0 for the end of the scene
   */
  show(scene, current) {
    const accounts = scene?.steps.at(current - 1)?.accounts;
    if (!accounts) {
      update(this.element, el("h2", {}, "Accounts"), el("p", "soft", withoutAccounts(scene)));
      return;
    }
    const earlier = current > 1 ? scene.steps[current - 2].accounts : undefined;
    update(this.element, el("table", {},
      columns([current ? "Account" : "At the end"], ["Balance", "n"], ["Reserved", "n"], ["Pending in", "n"], ["Available", "n"]),
      el("tbody", {}, accounts.map((account, i) => accountRow(account, earlier?.at(i)?.amounts)))));
  }
}

/** @param {api.Scene | undefined} scene */
function withoutAccounts(scene) {
  if (!scene) return "The payer and the payee of your transfer appear here, as each cluster has them at each step.";
  return scene.too_many_accounts ? "This action has too many accounts to show." : "No step of this action concerns an account.";
}

/**
 * @param {api.SceneAccount} account
 * @param {api.SceneAmounts | undefined} earlier its amounts at the previous step
 */
function accountRow({ number, amounts, effect }, earlier) {
  const name = el("td", {}, el("b", {}, number), amounts?.unit && ` (${amounts.unit})`,
    amounts && el("span", "soft", ` on ${amounts.cluster}`), effect && [" ", el("span", `effect ${effect}`, effect)]);
  if (!amounts) return el("tr", {}, name, el("td", { class: "soft", colspan: amountNames.length }, "not recorded at this step"));
  return el("tr", {}, name, amountNames.map((field) => {
    const changed = earlier !== undefined && earlier[field] !== amounts[field];
    return el("td", "n", changed ? el("mark", {}, amounts[field]) : amounts[field]);
  }));
}
