// A dialog with a form that sends one request.

import { asProblem, invalid } from "./api.js";
import { button, byID, dot, el, fill, input, toast } from "./dom.js";

/**
 * @typedef {object} Progress
 * @property {(text: string) => void} say shows what the request is waiting for
 * @property {() => void} close closes the dialog
 * @property {AbortSignal} signal aborts when the dialog is closed
 */

/**
 * Sends a request and returns a confirmation. If it throws a Problem, the dialog stays open and shows it.
 * @typedef {(progress: Progress) => Promise<import("./dom.js").Child | Warning>} Run
 */

/**
 * @typedef {object} Dialog
 * @property {string} title
 * @property {import("./dom.js").Child} [intro]
 * @property {import("./dom.js").Child} [body]
 * @property {HTMLButtonElement} submit
 * @property {import("./dom.js").Child} [extra] further buttons
 * @property {string} [closeLabel]
 * @property {HTMLElement} [status] where messages appear, if the caller writes some too
 * @property {() => void} [opened] is called when the dialog is visible
 * @property {Run} run
 */

/** Takes the place of a confirmation if a dialog has ended without doing what its button said. */
export class Warning {
  #text;

  /** @param {string} text */
  constructor(text) {
    this.#text = text;
  }

  show() {
    toast(dot("warn", this.#text));
  }
}

/**
 * Opens a dialog. After it has succeeded, the current page reads the bank again. It returns functions
 * for the extra buttons.
 * @param {Dialog} options
 */
export function openDialog({ title, intro, body, submit, extra, closeLabel = "Cancel", status = el("p", { role: "status" }), opened, run }) {
  const open = new AbortController();
  const close = () => {
    open.abort();
    dialog.close();
    dialog.remove();
  };
  const leave = button("cancel", closeLabel, close);
  const heading = el("h2", { id: "dialog-title" }, title);
  const form = el("form", {}, heading, intro && el("p", {}, intro), body, status, el("div", "line", submit, extra, leave));
  const dialog = el("dialog", { "aria-labelledby": "dialog-title" }, form);
  submit.classList.add("main");

  /** @param {Run} work */
  const send = async (work) => {
    if (submit.ariaDisabled) return;
    const unlock = lock(form, submit, leave);
    fill(status, "Sending …");
    try {
      const outcome = await work({ say: (text) => { fill(status, dot("warn", text)); }, close, signal: open.signal });
      close();
      byID("main").focus({ preventScroll: true }); // a repeated Enter must not open the dialog again
      if (outcome instanceof Warning) outcome.show();
      else toast(dot("", outcome));
      dispatchEvent(new Event("bankchange"));
    } catch (error) {
      if (open.signal.aborted) return;
      const problem = asProblem(error);
      fill(status, dot(problem.temporary ? "warn" : "no", problem.message));
      unlock();
    }
  };
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    void send(run);
  });
  for (const type of ["input", "change", "click"]) form.addEventListener(type, () => { fitAmounts(form); });
  fitAmounts(form);
  dialog.addEventListener("close", close);
  for (const type of ["hashchange", "sessionend"]) addEventListener(type, close, { signal: open.signal });
  document.body.append(dialog);
  dialog.showModal();
  opened?.();
  ignoreRepeatedPress(form, heading);
  return { run: send, close };
}

/**
 * Keeps the key or click that has opened a form from also sending it when it is repeated. Enter
 * counts only after the user has done something else in the form.
 * @param {HTMLFormElement} form
 * @param {HTMLElement} heading takes the first focus from a button, which the space bar would press
 */
function ignoreRepeatedPress(form, heading) {
  if (document.activeElement instanceof HTMLButtonElement) {
    heading.tabIndex = -1;
    heading.focus();
  }
  let isUsed = false;
  for (const type of ["input", "pointerdown"]) form.addEventListener(type, () => { isUsed = true; });
  form.addEventListener("keydown", (event) => {
    if (event.key !== "Enter") isUsed = true;
    else if (!isUsed || event.repeat) event.preventDefault();
  });
  let clicks = 0;
  form.addEventListener("click", (event) => {
    clicks++;
    if (event.detail <= clicks) return; // otherwise the series of clicks began outside the form
    event.preventDefault();
    event.stopPropagation();
  }, { capture: true });
}

/**
 * Keeps a form as it is while its request is under way, and returns the function that undoes that.
 * @param {HTMLFormElement} form
 * @param {HTMLButtonElement} submit is not disabled, because it takes the keyboard focus
 * @param {HTMLButtonElement} leave cannot call the request back, so it must not say "Cancel"
 */
function lock(form, submit, leave) {
  const focused = document.activeElement;
  const label = leave.textContent;
  const controls = /** @type {HTMLInputElement[]} */ ([...form.querySelectorAll("input:enabled, select:enabled, textarea:enabled, button:enabled")])
    .filter((control) => !control.isSameNode(submit) && !control.isSameNode(leave));
  submit.focus();
  submit.ariaDisabled = "true";
  for (const control of controls) control.disabled = true;
  fill(leave, "Close");
  return () => {
    submit.ariaDisabled = null;
    for (const control of controls) control.disabled = false;
    fill(leave, label);
    if (focused instanceof HTMLElement) focused.focus();
  };
}

/** Returns a question that a form asks only when it needs to. It is hidden until then. */
export function confirmation() {
  const agreed = input("confirmed", { type: "checkbox" });
  const element = el("div", { hidden: true });
  let asked = "";
  return {
    element,
    /**
     * Throws a Problem unless the user has agreed to this very statement.
     * @param {string} statement
     * @param {string} why
     */
    require(statement, why) {
      if (statement === asked && agreed.checked) return;
      asked = statement;
      agreed.checked = false;
      element.hidden = false;
      fill(element, el("label", "check", agreed, statement));
      throw invalid(why);
    },
  };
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
