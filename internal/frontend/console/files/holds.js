// The active holds of an account: those it has placed, and those placed for it.

import { call, get, Problem } from "./api.js";
import { account, clock, day, el, money, rows, state, tell } from "./page.js";

/** Returns the two lists and a dialog for extending a hold. look() refreshes the lists. */
export function holdLists(path, signal) {
  const dialog = extendDialog(signal, () => look());
  const placed = list("Holds on this account", `${path}/holds`, "Payee", signal,
    (h) => [account(h.to), el("button", { onclick: () => dialog.open(h) }, "Extend")]);
  const incoming = list("Holds for this account", `${path}/incoming-holds`, "Payer", signal, (h) => [account(h.from), ""]);
  const look = () => Promise.all([placed.look(), incoming.look()]);
  return { elements: [placed.element, incoming.element, dialog.element], look };
}

/** A paged list that is hidden while it is empty. cells returns a hold's other party and its action. */
function list(title, path, party, signal, cells) {
  const body = el("tbody");
  const problem = el("p", { role: "status" });
  const more = el("button", { hidden: true }, "Show more");
  const element = el("section.card", { hidden: true }, el("h2", {}, title), problem, el("table", {}, el("thead", {}, el("tr", {},
    el("th", {}, party), el("th.wide", {}, "Hold"), el("th", {}, "Expires"), el("th.n", {}, "Still held"), el("th", {}, ""))), body), more);
  let pages = 1;
  const look = async () => {
    const holds = [];
    let next = "";
    try {
      for (let n = 0; n < pages && (n === 0 || next); n++) {
        const page = await get(next ? `${path}?after=${encodeURIComponent(next)}` : path, signal);
        holds.push(...page.holds);
        next = page.next ?? "";
      }
      tell(problem, "");
      element.hidden = !holds.length;
    } catch (p) { // another cluster may be down while this account's own is up
      if (!(p instanceof Problem)) throw p;
      tell(problem, `The list is not available: ${p.message}`);
      element.hidden = false;
    }
    more.hidden = !next;
    rows(body, holds, (h) => [h.key, h.from, h.rest, h.expires_at].join(), (h) => {
      const [other, action] = cells(h);
      return el("tr", {}, el("td", {}, other), el("td.wide", {}, el("code", {}, h.id), h.reference ? el("span.soft", {}, ` ${h.reference}`) : ""),
        el("td", {}, `${day(h.expires_at)} ${clock(h.expires_at)}`), el("td.n", {}, money(h.rest, h.currency)), el("td.n", {}, action));
    });
  };
  more.onclick = () => {
    pages++;
    return look();
  };
  return { element, look };
}

function extendDialog(signal, done) {
  const field = el("input", { type: "datetime-local", name: "until", required: true });
  const result = el("p", { role: "status" });
  const form = el("form", { method: "dialog" }, el("h2", {}, "Extend the hold"), el("label", {}, "New expiry", field), result,
    el(".line", {}, el("button.main", {}, "Set expiry"), el("button", { type: "button", onclick: () => dialog.close() }, "Keep expiry")));
  const dialog = el("dialog", {}, form);
  let hold;
  form.addEventListener("submit", async (e) => {
    e.preventDefault();
    try {
      await call("PUT", `v1/holds/${hold.key}/expiry?from=${encodeURIComponent(hold.from)}`, { body: { expires_at: new Date(field.value).toISOString() }, signal });
      dialog.close();
      await done();
    } catch (p) {
      if (!(p instanceof Problem)) throw p;
      result.replaceChildren(state("no", p.message));
    }
  });
  return {
    element: dialog,
    open(h) {
      hold = h;
      const suggested = new Date(Date.parse(h.expires_at) + 24 * 3600e3);
      field.value = new Date(suggested - suggested.getTimezoneOffset() * 60e3).toISOString().slice(0, 16);
      field.max = "9999-12-30T23:59";
      tell(result, "");
      dialog.showModal();
    },
  };
}
