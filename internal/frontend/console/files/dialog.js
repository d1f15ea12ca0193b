// A dialog with a form that sends one request.

import { asProblem } from "./api.js";
import { button, byID, dot, el, fill, toast } from "./dom.js";

/**
 * @typedef {object} Progress
 * @property {(text: string) => void} say shows what the request is waiting for
 * @property {AbortSignal} signal aborts when the dialog is closed
 */

/**
 * @typedef {object} Dialog
 * @property {string} title
 * @property {import("./dom.js").Child} [intro]
 * @property {import("./dom.js").Child} [body]
 * @property {HTMLButtonElement} submit
 * @property {import("./dom.js").Child} [extra] further buttons
 * @property {HTMLElement} [status] where messages appear, if the caller writes some too
 * @property {(progress: Progress) => Promise<import("./dom.js").Child>} run sends the request and
 *   returns a confirmation. If it throws a Problem, the dialog stays open and shows it.
 */

/**
 * Opens a dialog. After it has succeeded, the current page reads the bank again.
 * @param {Dialog} options
 */
export function openDialog({ title, intro, body, submit, extra, status = el("p", { role: "status" }), run }) {
  const open = new AbortController();
  const close = () => { dialog.close(); };
  const form = el("form", {}, el("h2", { id: "dialog-title" }, title), intro && el("p", {}, intro), body, status,
    el("div", "line", submit, extra, button("cancel", "Cancel", close)));
  const dialog = el("dialog", { "aria-labelledby": "dialog-title" }, form);
  submit.classList.add("main");

  let busy = false; // the button is not disabled, because it would lose the keyboard focus
  const send = async () => {
    busy = true;
    submit.ariaDisabled = "true";
    fill(status, "Sending …");
    try {
      const confirmation = await run({ say: (text) => { fill(status, dot("warn", text)); }, signal: open.signal });
      close();
      byID("main").focus({ preventScroll: true }); // a repeated Enter must not open the dialog again
      toast(dot("", confirmation));
      dispatchEvent(new Event("bankchange"));
    } catch (error) {
      if (open.signal.aborted) return;
      const problem = asProblem(error);
      fill(status, dot(problem.temporary ? "warn" : "no", problem.message));
      busy = false;
      submit.ariaDisabled = null;
    }
  };
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    if (!busy) void send();
  });
  for (const type of ["input", "change", "click"]) form.addEventListener(type, () => { fitAmounts(form); });
  fitAmounts(form);
  dialog.addEventListener("close", () => {
    open.abort();
    dialog.remove();
  });
  addEventListener("hashchange", close, { signal: open.signal });
  document.body.append(dialog);
  dialog.showModal();
}

/**
 * Lets amounts.css shrink the text of large amount fields until all digits are visible.
 * @param {HTMLFormElement} form
 */
function fitAmounts(form) {
  for (const field of /** @type {NodeListOf<HTMLInputElement>} */ (form.querySelectorAll(".money input"))) {
    field.style.setProperty("--characters", String(field.value.length || 1));
  }
}
