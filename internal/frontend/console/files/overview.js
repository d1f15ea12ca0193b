// The overview: how the money has moved in the last 30 days, how the servers are, and what needs attention.
// The demo has no such past, so its overview begins with the servers.

import { openAccountDialog } from "./accounts.js";
import { attentionCard } from "./attention.js";
import { button, card, el, heading, update } from "./dom.js";
import { openPayDialog } from "./pay.js";
import { inUse, searchHolds, searchPayments } from "./payments.js";
import { Servers } from "./servers.js";
import { may } from "./session.js";
import { holdRow, paymentRow } from "./summary.js";
import { Totals } from "./totals.js";
import { every, PagedList, showPage } from "./view.js";

const maxLatest = 9;

/** @param {import("./view.js").View} view */
export async function overviewPage(view) {
  const { signal, query } = view;
  const servers = new Servers(signal);
  await servers.detectDemo();
  servers.element.open = servers.demo || query.has("servers");
  const amounts = new Totals(view, servers.demo);
  const attention = attentionCard(signal, servers.demo);
  const [top, first, body] = [el("div"), el("div", { hidden: true }), el("tbody")];
  const latest = new PagedList({
    empty: "No payments yet.",
    async read() {
      const [payments, holds] = await Promise.all([searchPayments({ limit: maxLatest }, "", signal), searchHolds({ limit: maxLatest }, "", signal)]);
      fresh = !servers.demo && !payments.items.length && !payments.next && !payments.warning;
      const rows = [
        ...payments.items.map((t) => ({ time: t.committed_at, row: paymentRow(t) })),
        ...holds.items.filter((h) => h.status === "held").map((h) => ({ time: h.placed_at, row: holdRow(h) })),
      ].sort((a, b) => Date.parse(b.time ?? "9999") - Date.parse(a.time ?? "9999"));
      return { items: rows.slice(0, maxLatest).map(({ row }) => row), warning: [payments.warning, holds.warning].find(Boolean) };
    },
    show: (rows) => { update(body, rows); },
  });
  const lists = el("div", "two", attention.element, card("Latest payments", null, latest.note, el("table", {}, body), el("a", { class: "more", href: "#/transfers" }, "All payments")));
  let fresh = false;
  const layOut = () => {
    update(top, fresh && heading("Your bank is ready.", "It has no payments yet."));
    update(first, fresh && firstSteps());
    for (const element of [top, first]) element.hidden = !fresh;
    for (const element of [amounts.element, lists]) element.hidden = fresh;
  };
  layOut();
  const parts = servers.demo ? [servers.demoHeading(), servers.element, amounts.element] : [top, first, amounts.element, servers.element];
  showPage(view, "Overview", parts, lists);
  await Promise.all([
    every(1000, signal, () => servers.refresh()),
    every(servers.demo ? 1000 : 5000, signal, () => amounts.refresh()),
    // The servers add up all accounts for this one.
    every(servers.demo ? 1000 : 15_000, signal, () => amounts.refreshOwed()),
    every(2000, signal, () => attention.refresh(servers.status)),
    every(2000, signal, async () => {
      if (!inUse(body)) await latest.refresh();
      layOut();
    }),
  ]);
}

function firstSteps() {
  /** @param {string} title @param {import("./dom.js").Child} text @param {string} command @param {HTMLElement | false} action */
  const step = (title, text, command, action) => el("li", {}, el("b", {}, title), el("p", {}, text), el("pre", {}, command), action);
  return card("Make your first payment", null, el("ol", "steps",
    step("Open two accounts", "Give each one a name and a currency.", "raftbank account open mia:eur\nraftbank account open bakery:eur",
      may("accounts") && button("first-account", "Open an account", () => { openAccountDialog(); }, { class: "main" })),
    step("Pay money in", [el("code", {}, "@world"), " stands for everything outside the bank."], 'raftbank transfer "@world" mia:eur 50.00',
      may("accounts") && button("first-top-up", "Pay in", () => { openPayDialog({ from: "@world" }); })),
    step("Pay", "The payment and its fee are applied together, or not at all.", 'raftbank transfer mia:eur bakery:eur 6.83 + bakery:eur "@fees" 0.13',
      may("transfer") && button("first-payment", "Move money", openPayDialog))));
}
