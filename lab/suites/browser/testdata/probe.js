// The test adds this script to every page. It finds and operates controls the way a user would: by
// the names that they show, and only if nothing covers them.

{
  /** @type {string[]} */
  const errors = [];
  addEventListener("error", (event) => errors.push(event.message));
  addEventListener("securitypolicyviolation", (event) => errors.push(`the policy ${event.violatedDirective} is violated`));
  addEventListener("unhandledrejection", (event) => setTimeout(() => event.defaultPrevented || errors.push(String(event.reason))));

  let requests = 0;
  const send = fetch;
  globalThis.fetch = (...request) => {
    requests++;
    return send(...request).finally(() => requests--);
  };

  /** @param {string} text */
  const squeeze = (text) => text.replace(/\s+/g, " ").trim();

  /** @param {HTMLElement} element */
  const name = (element) => element.ariaLabel ?? squeeze(element.innerText);

  /**
   * Returns the visible elements of the topmost dialog, or else of the page.
   * @param {string} selector
   */
  const visible = (selector) => /** @type {HTMLElement[]} */ ([...([...document.querySelectorAll("dialog[open]")].at(-1) ?? document).querySelectorAll(selector)])
    .filter((element) => element.checkVisibility({ visibilityProperty: true }));

  const probe = {
    name,
    text: () => squeeze(document.body.innerText),

    /** @param {string} hash */
    visit(hash) {
      if (!document.querySelector("header button")) return false; // the console has not started yet
      history.pushState(null, "", hash);
      return dispatchEvent(new HashChangeEvent("hashchange"));
    },

    /** @param {string} selector */
    names: (selector) => visible(selector).map(name),

    /**
     * Returns the action of the button that it has pressed, or "" if there is none yet.
     * @param {string} wanted
     */
    press(wanted, selector = "button:enabled:not([aria-disabled])") {
      const element = visible(selector).find((candidate) => name(candidate) === wanted);
      if (!element) return "";
      element.scrollIntoView({ block: "center" });
      const { x, y, width, height } = element.getClientRects()[0];
      if (!element.contains(document.elementFromPoint(x + width / 2, y + height / 2))) return "";
      element.focus();
      element.click();
      return element.dataset.action ?? "link";
    },

    /** @param {string} field @param {string} value */
    fill(field, value) {
      const element = /** @type {HTMLInputElement | undefined} */ (visible(`[name=${field}]:enabled`).at(-1));
      if (!element) return false;
      if (element.type === "checkbox") element.checked = value === "on";
      else element.value = value;
      for (const type of ["input", "change"]) element.dispatchEvent(new Event(type, { bubbles: true }));
      return true;
    },

    /** Reports whether the page has all that it has asked for. */
    loaded: () => requests === 0 && !visible(".loading").length,

    /** Returns the action of the button that submits the topmost dialog, if there is one. */
    dialog: () => visible("dialog [type=submit]").at(0)?.dataset.action ?? "",

    /** Describes what is wrong with the page, whatever it shows. */
    defects() {
      const { scrollWidth, clientWidth } = document.documentElement;
      return [
        ...errors,
        scrollWidth > clientWidth && `the page is ${scrollWidth} pixels wide in a window of ${clientWidth}`,
        ...visible("form").filter((form) => form.scrollWidth > form.clientWidth + 1).map(() => "a form is wider than its place"),
        document.getElementById("main") && /undefined|NaN|Invalid Date|\[object|\bnull\b|\bfalse\b/.exec(document.body.innerText)?.[0],
        document.querySelector("button:not([data-action])") && "a button has no action",
        document.querySelector("#injected") && "stored text has become HTML",
        ...visible("input, select, textarea").filter((field) => !field.ariaLabel && !field.closest("label")).map((field) => `${field.outerHTML} has no label`),
      ].filter(Boolean).join("; ");
    },
  };
  Object.assign(globalThis, { probe });
}
