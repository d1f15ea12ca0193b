// The saved form of the page "Consensus". It replays the scenes in its own file, and sends no request.
// SavedPage in saved.go joins it with the modules that it imports, which must not include api.js.

import { byID, el, fill } from "./dom.js";
import { explanation } from "./explanation.js";
import { Logs } from "./logs.js";
import { readPlace, writePlace } from "./place.js";
import { Player } from "./player.js";

/** @type {unknown} */
const stored = JSON.parse(byID("recording").textContent);
const recording = /** @type {api.Recording} */ (stored);

let showing = new AbortController();

/** Shows the action and the step that the address names, or else the first action. */
function showRecording() {
  showing.abort();
  showing = new AbortController();
  const { signal } = showing;
  const { clusters, scenes } = recording;
  const place = readPlace();
  const scene = scenes.find((s) => s.number === place.action) ?? scenes.at(0);
  if (!scene) {
    fill(byID("main"), el("p", {}, "This recording is empty, because it was saved before the first transfer or fault."));
    return;
  }
  const player = new Player(new Logs(null), signal, (step) => { writePlace({ action: scene.number, step }, signal); });
  const links = scenes.map((s) => el("a", { href: `#?action=${s.number}`, title: s.title, "aria-current": s === scene && "page" },
    el("b", {}, `${s.number}. ${s.topic}`), el("small", {}, s.title)));
  const hadFocus = document.activeElement?.closest(".scenes");
  fill(byID("main"), el("div", "consensus", el("nav", { class: "tabs scenes", "aria-label": "Actions" }, links), el("div", "scene", player.element, player.output), player.state), explanation());
  if (hadFocus) links[scenes.indexOf(scene)].focus();
  player.show({ clusters, scene }, scene.number === place.action ? place.step : 0);
}

addEventListener("hashchange", showRecording);
showRecording();
