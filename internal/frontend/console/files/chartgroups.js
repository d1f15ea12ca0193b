// The chart's groups of customers' accounts, and the dialogs that change them.

import { call } from "./api.js";
import { openDialog } from "./dialog.js";
import { button, card, columns, el, input, labelled, select } from "./dom.js";
import { capital } from "./format.js";
import { may } from "./session.js";

const types = { asset: "Asset: customers owe you, as with loans", liability: "Liability: you owe the customers" };

/** @param {api.Chart} chart */
export const groupsCard = ({ groups = [] }) => card("Groups of customers' accounts",
  may("accounts") && button("add-group", "Add a group", () => { openGroupDialog("", "asset"); }),
  el("p", "soft lead", "Reports show a group as one line. An account is in the first group that matches its name. All other customers' accounts are liabilities."),
  groups.length > 0 && el("table", {}, columns(["Pattern"], ["Type"]), el("tbody", {}, groups.map(({ pattern, type }) => el("tr", {},
    el("td", {}, pattern), el("td", "whole", typeCell(pattern, type)))))));

/**
 * @param {string} pattern
 * @param {string} type
 */
function typeCell(pattern, type) {
  const text = capital(type);
  if (!may("accounts")) return text;
  return button("change-group", text, () => { openGroupDialog(pattern, type); }, { "aria-label": `${text}: change or remove the group ${pattern}` });
}

/**
 * @param {string} existing the group's pattern, or "" for a new group
 * @param {string} current its type
 */
function openGroupDialog(existing, current) {
  const name = input("pattern", { required: true, placeholder: "*:principal" });
  const choice = select("type", existing ? { ...types, none: "None: remove the group" } : types, current);
  openDialog({
    title: existing ? `Change the group ${existing}` : "Add a group",
    intro: "No balance changes. Closed periods keep the groups that they had at their close.",
    body: [!existing && labelled("Pattern, in which * is any text", name), labelled("Type", choice)],
    submit: button("confirm-group", "Save", null),
    async run({ signal }) {
      const path = { pattern: existing || name.value.trim() };
      if (choice.value === "none") {
        await call("DELETE", "/v1/books/groups/{pattern}", { path, signal });
        return `Removed the group ${path.pattern}.`;
      }
      const type = choice.value === "asset" ? "asset" : "liability";
      await call("PUT", "/v1/books/groups/{pattern}", { path, body: { type }, signal });
      return `${path.pattern} has the type ${type}.`;
    },
  });
}
