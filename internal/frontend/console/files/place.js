// Keeps the action and the step of the page "Consensus" in its address: #/consensus?action=2&step=16.

/** @typedef {{action: number, step: number}} Place 0 stands for none */

/** Safari limits how often an address may change, and a held arrow key would exceed that. */
const writeDelayMs = 100;

let writeTimer = 0;

/** @returns {Place} */
export function readPlace() {
  const query = new URLSearchParams(location.hash.split("?").at(1));
  /** @param {string} name */
  const number = (name) => Number(/^\d{1,9}$/.exec(query.get(name) ?? "")?.[0] ?? 0);
  return { action: number("action"), step: number("step") };
}

/**
 * Changes the address without adding to the browser's history.
 * @param {Place} place
 * @param {AbortSignal} signal aborts when the address no longer belongs to the caller
 */
export function writePlace({ action, step }, signal) {
  const before = location.hash;
  const path = before.split("?")[0] || "#";
  const query = step ? `?action=${action}&step=${step}` : `?action=${action}`;
  clearTimeout(writeTimer);
  writeTimer = setTimeout(() => {
    if (!signal.aborted && location.hash === before) history.replaceState(null, "", action ? path + query : path);
  }, writeDelayMs);
}
