// Audits: is all the money there?

import { call, Problem } from "./api.js";
import { clock, digits, el, money, ms, state, tell } from "./page.js";

export async function audits(main, signal) {
  const told = el("p", { role: "status" });
  const list = el("div.stack", {}, told);
  const run = async () => {
    button.disabled = true;
    tell(told, "Running the audit …");
    try {
      const a = await call("POST", "v1/audits", { signal });
      tell(told, "");
      told.after(card(a));
    } catch (p) {
      if (!(p instanceof Problem)) throw p;
      told.replaceChildren(state("warn", p.message));
    }
    button.disabled = false;
  };
  const button = el("button.main", { onclick: run }, "Run audit");
  main.replaceChildren(
    el(".top", {}, el("div", {}, el("h1", {}, "Audits"), el("p", {}, "An audit adds up all accounts at one consistent point in time, without stopping transfers.")), button), list);
  await run();
}

const card = (a) => el("section.card", {}, el("h2", {}, a.ok ? state("", `The books balance. Customer total: ${digits(a.total)}`) : state("no", `The books do not balance. Customer total: ${digits(a.total)}, expected: ${digits(a.expected)}`)),
  el("p.soft", {}, `Audit ${a.epoch} finished at ${clock(Date.now())} in ${ms(a.duration_us)} and covered ${digits(a.accounts)} accounts. Amount in transit between clusters: ${digits(a.in_flight)}.`),
  el("table", {}, el("thead", {}, el("tr", {}, el("th", {}, "Cluster"), el("th", {}, "Currency"), el("th.n", {}, "Customer balances"), el("th.n.wide", {}, "Incoming"), el("th.n.wide", {}, "Outgoing"), el("th.n", {}, "Bank's own accounts"))),
    el("tbody", {}, a.shards.flatMap((s) => s.totals.map((t) => el("tr", {}, el("td", {}, s.cluster), el("td", {}, t.currency ?? ""), el("td.n", {}, money(t.customers, t.currency)),
      el("td.n.wide", {}, money(t.in ?? "0", t.currency)), el("td.n.wide", {}, money(t.out ?? "0", t.currency)), el("td.n", {}, money(t.bank, t.currency))))))));
