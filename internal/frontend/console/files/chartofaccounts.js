// The chart of accounts, and the dialogs that open a company account and change its settings.

import { call, get, invalid } from "./api.js";
import { openDialog } from "./dialog.js";
import { button, card, columns, el, input, labelled, select } from "./dom.js";
import { capital } from "./format.js";
import { may } from "./session.js";
import { accountLink } from "./summary.js";

const types = {
  asset: "Asset: money that you have", liability: "Liability: money that you owe", equity: "Equity: the owners' capital",
  revenue: "Revenue: what you earn", expense: "Expense: what you spend",
};

// The settings that are either Yes or No. "is" completes the sentence "The account is ...".
const settings = {
  refundable: {
    label: "Refundable",
    is: "refundable",
    intro: "The right refund can pay only from refundable accounts. Choose No if money other than taxes leaves the company through this one. @world, @fx, assets and accounts without a type are never refundable.",
  },
  payout: {
    label: "Payout account",
    is: "a payout account",
    intro: "An account with no debits can pay fees out of a sale, but not to a payout account. Choose Yes if this account's money is paid out later, as with a shop's sales account. Refunds are not affected. @world, @fx, assets, and non-revenue accounts that are set to not refundable are always payout accounts.",
  },
};

/** @param {api.Chart} chart */
export const chartCard = ({ accounts }) => card("Company accounts",
  may("accounts") && button("open-company-account", "Open an account", () => { openCompanyAccountDialog(); }, { class: "main" }),
  el("p", "soft lead", "Each takes every currency and has no limit. Its type says where reports show it."),
  el("table", {}, columns(["Account"], ["Type"], ["Refundable"], ["Payout"]), el("tbody", {}, accounts.map(({ name, type, refundable, payout }) => el("tr", {},
    el("td", {}, accountLink(name)), el("td", "whole", typeCell(name, type)),
    el("td", {}, settingCell(name, "refundable", refundable)), el("td", {}, settingCell(name, "payout", payout)))))));

/**
 * @param {string} name
 * @param {string} type
 */
function typeCell(name, type) {
  const text = capital(type);
  if (!may("accounts")) return text;
  return button("set-type", text, () => { openTypeDialog(name, type); }, { "aria-label": `${text}: set type of ${name}` });
}

/**
 * @param {string} name
 * @param {keyof typeof settings} setting
 * @param {boolean} current
 */
function settingCell(name, setting, current) {
  const text = current ? "Yes" : "No";
  if (!may("accounts")) return text;
  return button("change-setting", text, () => { openSettingDialog(name, setting, current); }, { "aria-label": `${text}: set whether ${name} is ${settings[setting].is}` });
}

/** @param {string} selected */
function typeField(selected) {
  const field = select("type", Object.hasOwn(types, selected) ? types : { "": "Choose a type", ...types }, selected);
  field.required = true;
  return field;
}

/** @param {HTMLSelectElement} field from typeField */
const chosenType = (field) => /** @type {keyof typeof types} */ (field.value);

/** Returns the question whether an account is refundable. The bank requires an answer for a new liability. */
function refundableQuestion() {
  const answer = select("refundable", { "": "Not chosen", yes: "Yes, as for VAT or revenue", no: "No, as for payouts" });
  return {
    element: labelled("Refundable: the right refund can pay from it", answer),
    /** Returns the field refundable of the request. */
    read: () => answer.value ? answer.value === "yes" : undefined,
  };
}

function openCompanyAccountDialog() {
  const name = input("name", { required: true, placeholder: "@vat or @revenue:usage" });
  const type = typeField("");
  const question = refundableQuestion();
  const takesPayouts = input("payout", { type: "checkbox" });
  openDialog({
    title: "Open a company account",
    intro: "Its name begins with @. It cannot be renamed or removed later.",
    body: [
      labelled("Name", name), labelled("Type", type), question.element,
      el("label", "check", takesPayouts, "Payout account: an account with no debits cannot pay it as a fee"),
    ],
    submit: button("confirm-open-company-account", "Open", null),
    async run({ signal }) {
      const { accounts } = await get("/v1/books", { signal });
      const existing = accounts.find((account) => account.name === name.value.trim());
      if (existing) throw invalid(`${existing.name} exists already, with the type ${existing.type}. Nothing was changed.`);
      const refundable = question.read();
      const payout = takesPayouts.checked ? true : undefined;
      const opened = await call("POST", "/v1/books/accounts", { body: { name: name.value.trim(), type: chosenType(type), refundable, payout }, signal });
      return ["Opened ", accountLink(opened.name), "."];
    },
  });
}

/**
 * @param {string} name
 * @param {string} current
 */
function openTypeDialog(name, current) {
  const type = typeField(current);
  const question = refundableQuestion();
  openDialog({
    title: `Set type of ${name}`,
    intro: "No balance changes. The account moves to another section of the reports. Closed periods keep the type that it had at their close. Reports and journals that end later use the new type for all earlier payments too, which can change the retained earnings that they bring forward.",
    body: [labelled("Type", type), question.element],
    submit: button("confirm-set-type", "Save", null),
    async run({ signal }) {
      const body = { type: chosenType(type), refundable: question.read() };
      const changed = await call("PATCH", "/v1/books/accounts/{name}", { path: { name }, body, signal });
      return `${changed.name} has the type ${changed.type}.`;
    },
  });
}

/**
 * @param {string} name
 * @param {keyof typeof settings} setting
 * @param {boolean} current
 */
function openSettingDialog(name, setting, current) {
  const { label, is, intro } = settings[setting];
  const choice = select(setting, { yes: "Yes", no: "No" }, current ? "yes" : "no");
  openDialog({
    title: `Set whether ${name} is ${is}`,
    intro,
    body: labelled(label, choice),
    submit: button("confirm-change-setting", "Save", null),
    async run({ signal }) {
      const yes = choice.value === "yes";
      const body = setting === "payout" ? { payout: yes } : { refundable: yes };
      const changed = await call("PATCH", "/v1/books/accounts/{name}", { path: { name }, body, signal });
      return `${changed.name} is ${changed[setting] ? is : `not ${is}`}.`;
    },
  });
}
