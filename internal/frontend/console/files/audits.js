// Audits: is all the money there, now or at the end of a past day?

import { asProblem, call, get, orNull, prepare } from "./api.js";
import { button, card, columns, dot, el, fill, heading, input, labelled } from "./dom.js";
import { clock, counted, day, digits, duration, isoDate, midnight, moment, money } from "./format.js";
import { lastBackupMs } from "./health.js";
import { may } from "./session.js";
import { downloadButtons, showPage } from "./view.js";

/** @param {import("./view.js").View} view */
export async function auditsPage(view) {
  const { signal } = view;
  const sentence = "An audit adds up all accounts at one moment, without stopping payments. Each currency must sum to zero.";
  if (!may("operate")) {
    showPage(view, "Audits", heading("Audits", `${sentence} It requires a token with the right operate.`), historyCard(signal));
    return;
  }
  const status = el("p", { role: "status" });
  const results = el("div", "stack");
  let running = false;
  /** @param {() => Promise<HTMLElement>} audit */
  const run = async (audit) => {
    if (running) return;
    running = true;
    fill(status, "Adding up the accounts …");
    try {
      results.prepend(await audit());
      fill(status);
    } catch (error) {
      fill(status, dot("warn", asProblem(error).message));
    }
    running = false;
  };
  const auditNow = () => run(async () => currentCard(await call("POST", "/v1/audits", { signal })));
  const yesterday = isoDate(midnight(isoDate(Date.now()), -1));
  const date = input("day", { type: "date", required: true, value: yesterday, max: isoDate(Date.now()) });
  const time = input("time", { type: "time", step: "any" });
  const form = el("form", "filter flush", labelled("Day", date), labelled("Time (optional)", time), button("audit-day", "Audit this day", null), status);
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const lastNanosecond = new Date(midnight(date.value, 1).getTime() - 1).toISOString().replace("Z", "999999Z");
    const at = time.value ? new Date(`${date.value}T${time.value}`).toISOString() : lastNanosecond;
    const label = time.value ? `on ${day(midnight(date.value))} at ${time.value}` : `at the end of ${day(midnight(date.value))}`;
    void run(async () => closingCard(await get("/v1/audit", { query: { at }, signal }), label, at));
  });
  showPage(view, "Audits", heading("Audits", sentence, button("audit", "Run audit", auditNow, { class: "main" })),
    el("section", "card", el("h2", {}, "Audit a past day"),
      el("p", "soft lead", `The books at the end of a day, or at a time of that day, in ${Intl.DateTimeFormat().resolvedOptions().timeZone}. This goes by commit time and changes nothing. `,
        "To lock a period, use ", el("a", { href: "#/books/periods" }, "Books"), "."), form),
    results, historyCard(signal));
  await auditNow();
}

/**
 * Says how an auditor proves that the past is unchanged. The console cannot do that: the proof must
 * not depend on the bank's own servers.
 * @param {AbortSignal} signal
 */
function historyCard(signal) {
  const backup = el("span", { class: "soft", role: "status" });
  void orNull(get("/v1/status", { signal })).then((status) => { fill(backup, lastBackup(status)); });
  /** @param {string} title @param {string} text @param {string} command */
  const step = (title, text, command) => el("li", {}, el("b", {}, title), el("p", {}, text),
    el("pre", {}, command.split(/( )/).map((word) => (word === " " ? word : el("span", {}, word))))); // a flag must not break at its hyphens
  return card("Verify the signed history", backup,
    el("p", "soft lead", "Signed backups let an auditor prove that no past entry was changed, without access to the bank."),
    el("ol", "steps",
      step("Create a key, once", "Give audit.key.pub to the auditor.", "raftbank backup keygen audit.key"),
      step("Sign every backup", "Send the new checkpoints to the auditor regularly.", "raftbank backup BACKUPS --signing-key audit.key --checkpoints SIGNED"),
      step("Verify a backup", "The auditor uses the checkpoints received earlier.", "raftbank backup verify BACKUPS --checkpoints RECEIVED --public-key audit.key.pub")));
}

/** @param {api.Status | null} status */
function lastBackup(status) {
  if (!status?.shards.some((cluster) => cluster.servers.some((server) => server.up))) return dot("warn", "The time of the last backup is unavailable");
  const takenMs = lastBackupMs(status);
  return takenMs ? `Last backup: ${moment(takenMs)}` : dot("warn", "The servers know of no backup");
}

/** @param {api.Audit} audit */
const currentCard = (audit) => resultCard(audit, `at ${clock(Date.now(), "seconds")}`,
  `Audit ${audit.epoch} added up ${counted(audit.accounts, "account")} in ${duration(audit.duration_us)}. ` +
    `The totals include ${counted(audit.unfinished, "transfer")} in progress between clusters.`,
  downloadButtons(() => prepare("GET", "/v1/audits/{audit}/balances", { path: { audit: audit.epoch } }), { prefix: "Balances as " }));

/**
 * @param {api.PastAudit} audit
 * @param {string} label
 * @param {string} at
 */
const closingCard = (audit, label, at) => resultCard(audit, label,
  `${counted(audit.accounts, "account")}${audit.in_transit.length ? `, and ${counted(audit.in_transit.length, "transfer")} in transit between clusters` : ""}.`,
  downloadButtons(() => prepare("GET", "/v1/audit/balances", { query: { at } }), { prefix: "Balances as " }));

/** @typedef {{currency?: string, customers: string, bank: string, in_transit?: string}} Total */

/**
 * @param {{ok: boolean | null, error?: {message: string}, totals: Total[], shards: {cluster: string, totals: Total[]}[]}} audit
 * @param {string} time
 * @param {string} detail
 * @param {HTMLElement} download
 */
function resultCard({ ok, error, totals, shards }, time, detail, download) {
  const transit = totals.some((t) => BigInt(t.in_transit ?? 0));
  /** @param {string} column @param {string} amount */
  const cell = (column, amount) => el("td", { class: "n", "data-column": column }, amount);
  /** @param {string} label @param {Total} total */
  const cells = (label, { currency, customers, bank, in_transit = "0" }) => el("tr", {}, el("td", {}, label),
    cell("Customers", money(customers, currency)), cell("The bank", money(bank, currency)), transit && cell("In transit", money(in_transit, currency)));
  /** @param {string} first @param {HTMLElement[]} rows */
  const table = (first, rows) => el("div", "scroll", el("table", {},
    columns([first], ["Customers", "n"], ["The bank", "n"], .../** @type {[string, string][]} */ (transit ? [["In transit", "n"]] : [])), el("tbody", {}, rows)));
  return el("section", "card",
    el("div", "head wrap", el("h2", {}, dot(ok ? "" : "no", `The books ${ok ? "balance" : "do not balance"} ${time}`)), download),
    el("p", "soft lead", error?.message, " ", detail),
    totals.length > 0 && table("Currency", totals.map((total) => cells(total.currency ?? "Units", total))),
    totals.length > 0 && el("details", "note", el("summary", {}, `By cluster (${digits(shards.length)})`),
      table("Cluster", shards.flatMap((s) => s.totals.map((total) => cells(`${s.cluster} ${total.currency ?? "units"}`, total))))));
}
