// The period lock: its state and history, the bank's time zone, and the dialogs that change them.

import { call, get } from "./api.js";
import { openDialog } from "./dialog.js";
import { button, card, columns, dot, el, input, labelled, update } from "./dom.js";
import { byActor, date, moment } from "./format.js";
import { periodOf } from "./periods.js";
import { may } from "./session.js";

/**
 * Says up to which day the books are closed.
 * @param {api.Chart} chart
 */
export const lockState = ({ closed_through, closing_through }) => [
  closed_through ? `The books are closed through ${date(closed_through)}.` : "No period is closed.",
  closing_through && " ",
  closing_through && dot("warn", `Closing through ${date(closing_through)} has not finished. If it was interrupted, close that period again.`),
];

/**
 * Returns the buttons that close and reopen a period.
 * @param {() => api.Chart} current
 */
export const lockButtons = (current) => [
  may("operate") && (current().closed_through ?? current().closing_through) && button("reopen", "Reopen", () => { openReopenDialog(current()); }),
  may("accounts") && button("close-period", "Close a period", async () => {
    if (current().time_zone_fixed) openCloseDialog(current());
    else await openZoneDialog({ toClose: true });
  }),
];

/** @param {api.Chart} chart */
export const lockCards = ({ changes, type_changes, time_zone, time_zone_fixed }) => el("div", "two",
  card("Closes and reopenings", null, changes.length === 0
    ? el("p", "soft", "No period has been closed yet. Closing one makes its amounts final.")
    : el("table", {}, columns(["When"], ["What"]), el("tbody", {}, [...changes].reverse().map((change) => el("tr", {}, el("td", "when", moment(change.time)),
      el("td", {}, change.action === "closed" ? dot("", `Closed through ${date(change.date)}`) : dot("warn", `Reopened from ${date(change.date)}`), byActor(change.actor))))))),
  card("Time zone", may("accounts") && !time_zone_fixed && button("set-zone", "Set time zone", () => openZoneDialog({ toClose: false })),
    el("p", {}, time_zone),
    el("p", "soft", "A payment without an effective date counts on the day of its commit in this zone. ",
      time_zone_fixed ? "The zone can no longer be changed." : "Set it before the first close. You can set it only once.")),
  type_changes && card("Changes of type", null, el("table", {}, columns(["When"], ["What"]), el("tbody", {}, [...type_changes].reverse().map((change) =>
    el("tr", {}, el("td", "when", moment(change.time)), el("td", {}, `${change.name} from ${change.previous} to ${change.type}`, byActor(change.actor))))))));

/**
 * Repeats a date field's day on the button that confirms it.
 * @param {HTMLButtonElement} submit
 * @param {string} label
 * @param {HTMLInputElement} field
 */
function confirming(submit, label, field) {
  const preview = () => { update(submit, `${label} ${field.value ? date(field.value, "short") : "…"}`); };
  field.addEventListener("input", preview);
  preview();
  return submit;
}

/** @param {api.Chart} chart */
function openCloseDialog({ today, closing_through }) {
  const through = input("through", { type: "date", required: true, value: closing_through ?? periodOf(today, 1, 1).to });
  openDialog({
    title: "Close the books?",
    intro: "Payments dated on this day or earlier are refused from now on, and the amounts of those days become final. Reopening needs the right operate.",
    body: labelled("Last day to close", through),
    submit: confirming(button("confirm-close-period", "", null), "Close through", through),
    async run({ signal, say }) {
      say("Waiting for the transfers that are under way …");
      const chart = await call("POST", "/v1/books/close", { body: { through: through.value }, signal });
      return [chart.unchanged ? "Nothing changed. " : "", ...lockState(chart)];
    },
  });
}

/** @param {api.Chart} chart */
function openReopenDialog({ closed_through, closing_through, today }) {
  const last = closing_through ?? closed_through ?? today;
  const from = input("from", { type: "date", required: true, max: last, value: periodOf(last, 1).from });
  openDialog({
    title: "Reopen the books?",
    intro: "This day and all later ones accept payments again, so reports that you have handed out can change. The reopening is recorded.",
    body: labelled("First day to reopen", from),
    submit: confirming(button("confirm-reopen", "", null), "Reopen from", from),
    async run({ signal }) {
      const chart = await call("POST", "/v1/books/reopen", { body: { from: from.value }, signal });
      return [chart.unchanged ? "Nothing changed. " : "Reopened. ", ...lockState(chart)];
    },
  });
}

/** @param {{toClose: boolean}} options toClose goes on to the dialog that closes a period */
async function openZoneDialog({ toClose }) {
  // Browsers have former names, such as Asia/Calcutta, which the bank refuses.
  const renamed = await get("/console/zones", {});
  /** @param {string} name */
  const current = (name) => renamed[name] ?? name;
  const names = new Set(Intl.supportedValuesOf("timeZone").map(current).sort());
  const zone = input("time_zone", { required: true, list: "zones", value: current(Intl.DateTimeFormat().resolvedOptions().timeZone) });
  if (document.querySelector("dialog[open]")) return; // the button was pressed again meanwhile
  openDialog({
    title: "Set the time zone?",
    intro: `${toClose ? "A period can be closed only after the bank's time zone is set. " : ""}It also applies to earlier payments, and cannot be changed afterwards.`,
    body: [labelled("Time zone", zone), el("datalist", { id: "zones" }, [...names].map((value) => el("option", { value })))],
    submit: button("confirm-set-zone", "Set permanently", null),
    async run({ signal, close }) {
      const chart = await call("PUT", "/v1/books/time-zone", { body: { time_zone: zone.value.trim() }, signal });
      close();
      if (toClose) openCloseDialog(chart);
      return `The bank's time zone is ${chart.time_zone}.`;
    },
  });
}
