// Shows the user's unfinished requests: in a notice on every page, and before every form that moves money.

import { asProblem, call, orNull } from "./api.js";
import { openDialog, Warning } from "./dialog.js";
import { button, byID, dot, el, fill, update } from "./dom.js";
import { counted, moment, moneyIn } from "./format.js";
import { deliver, forget, outcomeOf, overtaken, Unfinished, unfinishedRequests } from "./once.js";
import { may, session } from "./session.js";

/** @typedef {import("./once.js").Request} Request */

/**
 * Opens a dialog that moves money, but first shows what is unfinished. The user can leave a request
 * for later, unless it has the dialog's subject.
 * @param {import("./dialog.js").Dialog & {subject?: string}} options
 */
export function openMoneyDialog(options) {
  const requests = unfinishedRequests();
  const same = requests.find((request) => request.subject === options.subject);
  if (same) {
    openUnfinishedDialog(same);
    return;
  }
  showInTurn(requests, () => { openDialog({ ...options, run: (progress) => runOrShowUnfinished(options.run, progress) }); });
}

/**
 * Shows each request until the user leaves it for later.
 * @param {Request[]} requests
 * @param {() => void} [then]
 */
function showInTurn(requests, then) {
  const [first, ...others] = requests;
  if (requests.length === 0) then?.();
  else if (then || others.length > 0) openUnfinishedDialog(first, { later: () => { showInTurn(others, then); } });
  else openUnfinishedDialog(first);
}

/**
 * Replaces a form whose request is unfinished, so that its button never sends anything but what it shows.
 * @param {import("./dialog.js").Run} run
 * @param {import("./dialog.js").Progress} progress
 */
async function runOrShowUnfinished(run, progress) {
  try {
    return await run(progress);
  } catch (error) {
    if (error instanceof Unfinished && !progress.signal.aborted) {
      progress.close();
      openUnfinishedDialog(error.request, { why: error.message });
    }
    throw error;
  }
}

/**
 * @param {Request} request
 * @param {{why?: string, later?: () => void}} options
 */
function openUnfinishedDialog(request, { why, later } = {}) {
  const { kind, description, sentMs, id } = request;
  const status = el("p", { role: "status" });
  fill(status, why && dot("warn", why));
  const mayCancel = may("transfer") && !(kind === "hold" && session.owner);
  const dialog = openDialog({
    title: `Unfinished ${kind}`,
    intro: `Your ${description}, sent on ${moment(sentMs)}, got no response. It may or may not have been made. Finishing it cannot make it twice.`,
    body: !mayCancel && kind !== "hold" && el("p", "soft", "You cannot cancel it. An operator can, with ", el("code", {}, `raftbank cancel ${id}`), ". Then finish it here."),
    status,
    submit: button("finish", `Finish the ${kind}`, null),
    extra: [
      mayCancel && button("cancel-request", `Cancel the ${kind}`, () => dialog.run((progress) => cancel(request, progress))),
      later && button("later", "Leave it for later", () => {
        dialog.close();
        later();
      }),
    ],
    closeLabel: "Close",
    run: (progress) => finish(request, progress),
  });
}

/**
 * @param {Request} request
 * @param {import("./dialog.js").Progress} progress
 */
async function finish(request, progress) {
  // The lookup also settles a request that the user may no longer send.
  const outcome = await orNull(outcomeOf(request, progress.signal));
  if (outcome && outcome !== "in-doubt") {
    forget(request);
    if (outcome === "overtaken") return new Warning(overtaken(request));
    return outcome === "committed" ? alreadyMade(request) : new Warning(`The ${request.description} was refused or cancelled. No money was moved.`);
  }
  try {
    await deliver(request, true, progress);
    return `Made the ${request.description}.`;
  } catch (error) {
    if (error instanceof Unfinished) throw error;
    return new Warning(`The ${request.description} was refused: ${asProblem(error).message}`);
  }
}

/** @param {Request} request */
const alreadyMade = ({ description }) => `The bank had already made the ${description}. It was not made again.`;

/**
 * Uses up a request's id at the bank, so that a copy that is still on its way is refused.
 * @param {Request} request
 * @param {import("./dialog.js").Progress} progress
 */
async function cancel(request, { signal }) {
  const { kind, id, description } = request;
  if (kind === "hold") return cancelHold(request, signal);
  try {
    await call("DELETE", "/v1/transfers/{id}", { path: { id }, signal });
  } catch (error) {
    const outcome = await orNull(outcomeOf(request, signal));
    if (outcome !== "committed" && outcome !== "overtaken") throw error;
    forget(request);
    return new Warning(outcome === "overtaken" ? overtaken(request) : `It is too late to cancel. ${alreadyMade(request)}`);
  }
  forget(request);
  return `Cancelled the ${description}. No money was moved.`;
}

/**
 * Cancels a hold that has not arrived, or releases what is left of it.
 * @param {Request} request
 * @param {AbortSignal} signal
 */
async function cancelHold(request, signal) {
  const hold = await call("DELETE", "/v1/holds/{id}", { path: { id: request.id }, query: { from: request.parts[0].from }, signal });
  forget(request);
  if (hold.captured === "0") return `Cancelled the ${request.description}. Nothing is held for it now.`;
  return new Warning(`Nothing is held now, but ${moneyIn(hold.captured, hold.currency)} of the ${request.description} had been captured.`);
}

/** Keeps the notice about unfinished requests up to date. Call it once the user is known. */
export function watchUnfinished() {
  const review = button("review-unfinished", "Review", () => { showInTurn(unfinishedRequests()); });
  const text = el("span");
  const notice = el("p", { class: "line", role: "status" }, text, review);
  const show = () => {
    const { length } = unfinishedRequests();
    notice.hidden = length === 0;
    update(text, `You have ${counted(length, "unfinished request")}.`);
  };
  for (const type of ["unfinishedchange", "hashchange", "focus"]) addEventListener(type, show);
  // Another tab stores every request while it sends it, so only a removal is news.
  addEventListener("storage", ({ newValue }) => {
    if (newValue === null) show();
  });
  show();
  byID("notices").append(notice);
}
