// Who uses the console. A bank with keys asks for a token. The server puts it into a cookie, which no page can read.

import { call, get, onUnauthorized, Problem } from "./api.js";
import { el, tell } from "./page.js";

const out = document.getElementById("out");
out.addEventListener("click", async () => {
  await call("POST", "console/logout");
  location.reload(); // nothing that was shown stays
});

function show(holder) {
  out.hidden = !holder.name; // an open bank knows nobody
  tell(out, `Sign out ${holder.name}`);
}

/** Shows who is signed in. */
export const greet = async () => show(await get("console/login"));

let asking = null;

/** Asks for a token until one is good. Whatever needs one waits for the same form. */
function signIn() {
  asking ??= ask().finally(() => (asking = null));
  return asking;
}
onUnauthorized(signIn);

function ask() {
  const told = el("p", { role: "alert" });
  const form = el("form", {}, el("h2", {}, "This bank requires a token"),
    el("label", {}, "Token", el("input", { name: "token", type: "password", required: true, autocomplete: "off" })),
    told, el(".line", {}, el("button.main", {}, "Sign in")),
    el("p.soft", {}, "Create one on a machine that has bank.key: ", el("code", {}, "raftbank token create NAME --rights operate")));
  const dialog = el("dialog", {}, form);
  dialog.addEventListener("close", () => dialog.showModal()); // by the key Escape: there is nothing to see without a token
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((done) => {
    form.addEventListener("submit", async (e) => {
      e.preventDefault();
      if (!isSecureContext) return tell(told, "Open this page over HTTPS or on localhost, so that the token is not sent unencrypted.");
      try {
        show(await call("POST", "console/login", { body: { token: form.elements.token.value.trim() } }));
      } catch (p) {
        if (!(p instanceof Problem)) throw p;
        return tell(told, p.message);
      }
      dialog.remove();
      done();
    });
  });
}
