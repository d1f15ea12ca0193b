// The dialog that increases or decreases a hold.

import { invalid, prepare } from "./api.js";
import { openDialog } from "./dialog.js";
import { button, el, input, labelled } from "./dom.js";
import { invalidAmount, moneyIn, parseMoney } from "./format.js";
import { sendOnce, unansweredOrder } from "./once.js";
import { explainRefusal } from "./pay.js";
import { may } from "./session.js";

/**
 * @param {api.Hold} hold
 * @param {"increase" | "decrease"} direction
 */
export function openAdjustDialog(hold, direction) {
  const { currency, from } = hold;
  const increases = direction === "increase";
  const verb = increases ? "Increase" : "Decrease";
  const subject = `${direction} ${hold.key}`;
  const unanswered = unansweredOrder(subject);
  const field = input("amount", { inputmode: "decimal", required: true });
  const reference = input("reference", { maxlength: 140 });
  const force = input("force", { type: "checkbox" });

  /** @param {string} adjustment */
  const create = (adjustment) => {
    const amount = String(parseMoney(field.value, currency));
    const change = increases ? { increase: amount, force: force.checked || undefined } : { decrease: amount };
    const body = { ...change, reference: reference.value.trim() || undefined };
    return {
      ...prepare("PUT", "/v1/holds/{id}/adjustments/{adjustment}", { path: { id: hold.key, adjustment }, query: { from }, body }),
      description: `${direction} of ${moneyIn(amount, currency)}`,
    };
  };
  openDialog({
    title: `${verb} the hold`,
    intro: unanswered ? `The outcome of the ${unanswered.description} is unknown. Sending it again cannot apply it twice.`
      : `${moneyIn(hold.rest, currency)} is held.${increases ? "" : " Giving back all of it ends the hold."}`,
    body: !unanswered && [labelled(`${verb} by`, el("span", "money", field, el("span", {}, currency))), labelled("Reference", reference),
      increases && may("accounts") && el("label", "check", force, "Force: skip the checks of funds and freezes")],
    submit: button("confirm-adjust", unanswered ? "Send again" : `${verb} the hold`, null),
    async run(progress) {
      if (!unansweredOrder(subject) && !parseMoney(field.value, currency)) throw invalid(invalidAmount(field.value, currency));
      try {
        const applied = await sendOnce(subject, create, progress);
        return `${verb}d the hold by ${moneyIn(applied[direction] ?? "0", currency)}.`;
      } catch (error) {
        throw explainRefusal(error, [{ from, amount: "", currency }]);
      }
    },
  });
}
