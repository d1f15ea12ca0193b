// Mistakes that the type check must find. tsc fails if a line that expects an error has none. Each
// group begins with the correct request. This file is never run.

import { call, download, find, get, prepare, send } from "./files/api.js";
import { sendOnce } from "./files/once.js";
import { searchPayments } from "./files/payments.js";

const path = { id: "order-1" };
const signal = new AbortController().signal;

await get("/v1/transfers/{id}", { path });
// @ts-expect-error misspelled route
await get("/v1/transfer/{id}", { path });
// @ts-expect-error wrong method
await call("POST", "/v1/transfers/{id}", { path });
// @ts-expect-error misspelled path parameter
await find("/v1/transfers/{id}", { path: { key: "order-1" } });
// @ts-expect-error missing path parameter
await get("/v1/transfers/{id}", {});
// @ts-expect-error the route has no query parameters
await get("/v1/transfers/{id}", { path, query: { limit: 1 } });
// @ts-expect-error the route has no body
await call("DELETE", "/v1/transfers/{id}", { path, body: { all: true } });
// @ts-expect-error a stream is not a JSON response
await get("/v1/events", {});

const misspelledQuery = { limit: 1, ownr: "mia" };
await get("/v1/transfers", { query: { limit: 1, owner: null, metadata: { order: "1" } } });
// @ts-expect-error misspelled query parameter
await get("/v1/transfers", { query: { limit: 1, ownr: "mia" } });
// @ts-expect-error the same in a variable
await find("/v1/transfers", { query: misspelledQuery });
// @ts-expect-error the same in one of two alternatives
await get("/v1/transfers", { query: { limit: 1, ...(signal.aborted ? { q: "a" } : misspelledQuery) } });
// @ts-expect-error the same through a search
await searchPayments(misspelledQuery, "", signal);
// @ts-expect-error wrong type
await get("/v1/transfers", { query: { limit: "1" } });
// @ts-expect-error missing query parameter
await get("/v1/audit", {});

const part = { from: "1", to: "2", amount: "3" };
const body = { parts: [part], reference: "rent" };
const misspelledBody = { parts: [part], referense: "rent" };
const misspelledPart = { ...part, curency: "EUR" };
const transfer = await call("PUT", "/v1/transfers/{id}", { path, body });
// @ts-expect-error misspelled body field
await call("PUT", "/v1/transfers/{id}", { path, body: misspelledBody });
// @ts-expect-error the same in a list
prepare("PUT", "/v1/transfers/{id}", { path, body: { parts: [misspelledPart] } });
// @ts-expect-error missing body field
await call("PUT", "/v1/transfers/{id}", { path, body: { reference: "rent" } });
// @ts-expect-error missing body
await call("PUT", "/v1/transfers/{id}", { path });

transfer.committed_at;
// @ts-expect-error misspelled response field
transfer.commited_at;
/** @type {api.Hold} */
// @ts-expect-error an annotation does not choose the type of the response
export const hold = await get("/v1/transfers/{id}", { path });

await call("POST", "/demo/faults", { body: { line: "Heal" } });
// @ts-expect-error misspelled body field of a route that is not in the OpenAPI document
await call("POST", "/demo/faults", { body: { lines: "Heal" } });

await download(prepare("GET", "/v1/transfers", {}), "csv");
// @ts-expect-error misspelled filter of a download
await download(prepare("GET", "/v1/transfers", { query: misspelledQuery }), "csv");
// @ts-expect-error unchecked address
await send({ method: "GET", path: "v1/transfers" });

const progress = { signal, say() {}, close() {} };
const draft = /** @type {const} */ ({ kind: "payment", description: "payment", subject: "" });
(await sendOnce(() => ({ ...draft, parts: [], prepared: prepare("PUT", "/v1/transfers/{id}", { path, body }) }), progress)).total;
// @ts-expect-error the route does not return a transfer
(await sendOnce(() => ({ ...draft, parts: [], prepared: prepare("PUT", "/v1/books/time-zone", { body: { time_zone: "UTC" } }) }), progress)).total;
