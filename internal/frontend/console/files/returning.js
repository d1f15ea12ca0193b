// Brings the user back to the same line of a page after Back. The entry in the browser's history
// keeps how many pages the main list had read, and where the link was through which the user left.

/** @typedef {{pages?: number, scrollY?: number, link?: {href: string, nth: number, top: number}}} Place */

function savedPlace() {
  /** @type {unknown} */
  const state = history.state;
  return /** @type {Place} */ (state ?? {});
}

/** Returns how many pages the main list had read, or 0. */
export const savedPages = () => savedPlace().pages ?? 0;

/** @param {Place} change */
export function savePlace(change) {
  history.replaceState({ ...savedPlace(), ...change }, "");
}

/** @param {string} href */
const linksTo = (href) => [...document.querySelectorAll("main a")].filter((a) => a.getAttribute("href") === href && a.checkVisibility());

/**
 * Scrolls to the saved place, or to the top. It does so again while the page loads, until the user acts.
 * @param {HTMLElement} main
 * @param {AbortSignal} signal
 */
export function returnToPlace(main, signal) {
  const { link, scrollY: savedY = 0 } = savedPlace();
  scrollTo(0, 0);
  if (!savedY) return;
  const observer = new ResizeObserver(() => {
    const anchor = link && linksTo(link.href).at(link.nth);
    scrollTo(0, anchor ? scrollY + anchor.getBoundingClientRect().top - link.top : savedY);
  });
  observer.observe(main);
  const stop = () => { observer.disconnect(); };
  signal.addEventListener("abort", stop);
  for (const type of ["wheel", "keydown", "pointerdown"]) addEventListener(type, stop, { signal });
}

history.scrollRestoration = "manual";
addEventListener("click", ({ target }) => {
  const anchor = target instanceof Element && target.closest("a");
  const href = anchor && anchor.getAttribute("href");
  if (!href || !href.startsWith("#")) return;
  const nth = linksTo(href).indexOf(anchor);
  savePlace({ scrollY, link: nth < 0 ? undefined : { href, nth, top: anchor.getBoundingClientRect().top } });
}, { capture: true });
