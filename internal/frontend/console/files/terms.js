// The optional fields of a payment that need the right accounts: its effective date, overdraw and force.

import { el, input, labelled } from "./dom.js";
import { may } from "./session.js";

/**
 * Returns the fields, or false in their place if the user may not set them, and a function that
 * returns them for the body of a request.
 * @param {{overdraw: boolean}} options a capture cannot overdraw
 */
export function termsFields({ overdraw }) {
  const day = input("effective_date", { type: "date" });
  const skipFunds = input("overdraw", { type: "checkbox" });
  const force = input("force", { type: "checkbox" });
  const element = el("details", "terms", el("summary", {}, overdraw ? "Effective date, overdraw and force" : "Effective date and force"),
    labelled("Effective date: the day in whose books it counts", day),
    overdraw && el("label", "check", skipFunds, "Overdraw: pay even without sufficient funds, as for a chargeback"),
    el("label", "check", force, "Force: skip the checks of funds, freezes and maximum balances"));
  day.addEventListener("invalid", () => { element.open = true; });
  return {
    element: may("accounts") && element,
    read: () => ({ effective_date: day.value || undefined, overdraw: skipFunds.checked || undefined, force: force.checked || undefined }),
  };
}
