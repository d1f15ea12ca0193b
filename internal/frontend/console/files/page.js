// Small means to build pages. Text is only ever set as text: nothing that the bank stores is read as HTML.

/** Makes an element: el("a.soft", {href: "#/"}, "text", other). Properties that begin with "on" are listeners. */
export function el(name, properties = {}, ...children) {
  const [tag, ...classes] = name.split(".");
  const e = document.createElement(tag || "div");
  if (classes.length) e.className = classes.join(" ");
  set(e, properties);
  e.append(...children.flat().filter((c) => c !== null && c !== undefined && c !== false).map((c) => (typeof c === "string" ? escapeControls(c) : c)));
  return e;
}

/**
 * Shows control characters as escapes, so that a reference cannot reverse or hide the text around it. Tabs and newlines are
 * harmless on a page. The list is that of internal/text/safetext.
 */
const escapeControls = (text) => text.replace(/[\0-\x08\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u206f\ufeff\ufff9-\ufffb\ufffe\uffff]/g,
  (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`);

const SVG = "http://www.w3.org/2000/svg";

/** el for pictures. */
export function svg(name, properties = {}, ...children) {
  const [tag, ...classes] = name.split(".");
  const e = document.createElementNS(SVG, tag);
  if (classes.length) e.setAttribute("class", classes.join(" "));
  set(e, properties);
  e.append(...children.flat());
  return e;
}

function set(e, properties) {
  for (const [name, value] of Object.entries(properties)) {
    if (name.startsWith("on")) e.addEventListener(name.slice(2), value);
    else if (value === true) e.setAttribute(name, "");
    else if (value !== false && value !== null && value !== undefined) e.setAttribute(name, value);
  }
}

/** Changes a text only if it differs, so that nothing flickers and a selection stays. */
export function tell(e, text) {
  text = escapeControls(String(text ?? ""));
  if (e.textContent !== text) e.textContent = text;
}

/** Shows rows in a table's body. A row that is there already, by its key, stays as it is. */
export function rows(body, list, key, make) {
  const old = new Map([...body.children].map((r) => [r.dataset.key, r]));
  const now = list.map((v) => {
    const k = String(key(v));
    const r = old.get(k) ?? make(v);
    r.dataset.key = k;
    return r;
  });
  if (now.length !== body.children.length || now.some((r, i) => r !== body.children[i])) body.replaceChildren(...now);
}

/** Replaces what a page shows. */
export const fill = (main, ...children) => main.replaceChildren(...children.filter(Boolean));

/**
 * Repeats work, once at the start, until a page is left. Nothing runs while the page is hidden. If the bank does not answer, what
 * is shown stays, the top of the page says so, and the work goes on.
 */
export async function every(ms, signal, work) {
  let timer;
  const turn = async () => {
    clearTimeout(timer);
    try {
      if (!document.hidden) await work();
      trouble(null);
    } catch (e) {
      if (signal.aborted) return;
      if (e.retry !== "same_id") throw e;
      trouble(e);
    }
    if (!signal.aborted) timer = setTimeout(turn, ms);
  };
  document.addEventListener("visibilitychange", () => document.hidden || turn(), { signal });
  signal.addEventListener("abort", () => clearTimeout(timer));
  await turn();
}

/** Says at the top of the page that something does not answer; null: all does. */
export function trouble(e) {
  const lost = document.getElementById("lost");
  tell(lost, e ? `${e.message} Retrying …` : "");
  lost.hidden = !e;
}

/** 1234567 as "1,234,567". Amounts are strings of digits of any length. */
export const digits = (n) => String(n).replace(/\B(?=(\d{3})+$)/g, ",").replace("-", "−");

const own = {}; // digits behind the point, of the bank's configuration

/** Notes what v1/status says of currencies that nobody else knows. */
export const learn = (decimals) => Object.assign(own, decimals);

// The standard currencies by decimal places, as in client.Currency.Digits. Browsers disagree about them.
const standard = {
  2: `AED AFA AFN ALK ALL AMD ANG AOA AOK AON AOR ARA ARL ARM ARP ARS ATS AUD AWG AZM AZN BAD BAM
    BAN BBD BDT BEC BEF BEL BGL BGM BGN BGO BMD BND BOB BOL BOP BOV BRB BRC BRE BRL BRN BRR BRZ
    BSD BTN BUK BWP BYB BYN BZD CAD CDF CHE CHF CHW CLE CNH CNX CNY COP COU CRC CSD CSK CUC CUP
    CVE CYP CZK DDM DEM DKK DOP DZD ECS ECV EEK EGP ERN ESA ESB ETB EUR FIM FJD FKP FRF GBP GEK
    GEL GHC GHS GIP GMD GNS GQE GRD GTQ GWE GWP GYD HKD HNL HRD HRK HTG HUF IDR IEP ILP ILR ILS
    INR IRR ISJ JMD KES KGS KHR KPW KRH KRO KYD KZT LAK LBP LKR LRD LSL LTL LTT LUC LUL LVL LVR
    MAD MAF MCF MDC MDL MGA MKD MKN MLF MMK MNT MOP MRU MTL MTP MUR MVP MVR MWK MXN MXP MXV MYR
    MZE MZM MZN NAD NGN NIC NIO NLG NOK NPR NZD PAB PEI PEN PES PGK PHP PKR PLN PLZ PTE QAR RHD
    ROL RON RSD RUB RUR SAR SBD SCR SDD SDG SDP SEK SGD SHP SIT SKK SLE SOS SRD SRG SSP STN SUR
    SVC SYP SZL THB TJR TJS TMT TOP TPE TRY TTD TWD TZS UAH UAK UGS USD USN USS UYP UYU UZS VEB
    VED VEF VES VNN WST XAD XAG XAU XBA XBB XBC XBD XCD XCG XDR XEU XFO XFU XPD XPT XRE XSU XTS
    XUA XXX YDD YER YUD YUM YUN YUR ZAL ZAR ZMW ZRN ZRZ ZWG ZWL ZWR`,
  3: `BHD IQD JOD KWD LYD OMR TND`,
  4: `CLF UYW`,
};

function places(code) {
  if (code in own) return own[code];
  return Number(Object.keys(standard).find((n) => standard[n].split(/\s+/).includes(code)) ?? 0);
}

/** An amount of the smallest unit as people write it: 1250 cents are 12.50. Without a currency it is a whole number. */
export function money(amount, code = "") {
  const n = places(code);
  const [, sign, number] = String(amount).match(/^(-?)(\d*)$/) ?? [, "", ""];
  if (!n || !number) return digits(amount);
  const padded = number.padStart(n + 1, "0");
  return `${digits(sign + padded.slice(0, -n))}.${padded.slice(-n)}`;
}

/** What people write, in the smallest unit; null: it is no amount of this currency. */
export function cents(text, code = "") {
  const [, whole, part = ""] = text.trim().match(/^(\d+|[1-9]\d{0,2}(?:,\d{3})+)(?:\.(\d+))?$/) ?? []; // 12,50 is none
  const n = places(code);
  if (!whole || part.length > n || n === 3 && !part && /^\d+,\d+$/.test(whole)) return null; // 12,500 dinars may be 12.500
  return (whole.replaceAll(",", "") + part.padEnd(n, "0")).replace(/^0+(?=\d)/, "");
}

export const ms = (us) => (us < 10_000 ? `${(us / 1000).toFixed(1)} ms` : us < 1_000_000 ? `${Math.round(us / 1000)} ms` : `${(us / 1e6).toFixed(1)} s`);

const two = (n, width = 2) => String(n).padStart(width, "0");

/** The time of day of a moment, with milliseconds if they matter. */
export function clock(at, precise) {
  const t = new Date(at);
  return `${two(t.getHours())}:${two(t.getMinutes())}:${two(t.getSeconds())}${precise ? "." + two(t.getMilliseconds(), 3) : ""}`;
}

export const day = (at) => new Date(at).toLocaleDateString("en-GB", { day: "numeric", month: "long", year: "numeric" });

/** "1", "1 and 2", "1, 2 and 3". */
export const listed = (all) => (all.length < 2 ? all.join("") : `${all.slice(0, -1).join(", ")} and ${all.at(-1)}`);

/** A transfer's id, short. All of it is in the title. */
export const shortID = (id) => el("a", { href: `#/transfers/${id}`, title: id }, el("code", {}, `…${id.slice(-6)}`));

/** A state as a dot and words; kind is "", "open", "no" or "warn". */
export const state = (kind, ...words) => el(`span.dot${kind && "." + kind}`, {}, ...words);

export const account = (name) => el("a", { href: `#/accounts/${encodeURIComponent(name)}` }, name);
