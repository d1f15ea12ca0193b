// Tells the bank's response to a request from anything else that may arrive.
import type { IncomingHttpHeaders } from "node:http";
import { newExport } from "./export.js";
import type { Account, BatchResult, Currency, Problem, Transfer } from "./generated/types.js";
import { checkFields, parse } from "./json.js";
import { JSON_TYPE, NDJSON_TYPE, type Request } from "./request.js";

// These have the name of their account, if it has one. Lists and erasures have only its number.
const NAMED_ACCOUNTS = ["Account", "CompanyAccount", "DatedBalance"];

/** An HTTP response that has been read to its end. */
export interface Response {
  status: number;
  headers: IncomingHttpHeaders;
  body: Buffer;
  /** Closes its connection. After a foreign response, the next one may be wrong too. */
  disconnect?(): void;
}

/**
 * Returns the bank's error, or undefined if the response is something else, such as a proxy's.
 * Throws if it is the error of another request.
 */
export function problemOf(request: Request, response: Response): Problem | undefined {
  let problem;
  try {
    problem = parse(response.body.toString(), "Problem") as Problem;
  } catch {
    return undefined;
  }
  if (problem.status !== response.status) return undefined;
  // Its account is the one that caused the refusal, which need not be the one in the path.
  checkId(problem, request.id);
  return problem;
}

/** Returns the result in a response with status 200. Throws if it does not answer the request. */
export function resultOf(request: Request, response: Response): unknown {
  if (request.accept !== JSON_TYPE) return download(request, response);
  const result = parse(response.body.toString(), request.route.result);
  if (request.operation === "batch") checkBatch(result as BatchResult, request.ids);
  if (request.id !== undefined) checkId(result as Transfer, request.id);
  if (!hasAccount(result as Partial<Account>, request)) throw new TypeError("the response is about another account");
  if (request.currency !== undefined && (result as Currency).currency !== request.currency) {
    throw new TypeError("the response is about another currency");
  }
  const movesMoney = ["transfer", "refund", "capture"].includes(request.operation);
  const { status } = result as Transfer;
  if (movesMoney && ["aborted", "in-doubt", "unknown"].includes(status)) throw new TypeError(`the status is ${status}`);
  return result;
}

function download(request: Request, { headers, body }: Response): unknown {
  if (!headers["content-type"]?.startsWith(request.accept)) throw new TypeError(`the content type is not ${request.accept}`);
  if (!headers["content-length"] && !headers["transfer-encoding"]) {
    throw new TypeError("the download has neither a length nor chunks, so it may be truncated");
  }
  if (request.accept !== NDJSON_TYPE) return newExport(body, headers);
  const lines = body.toString().split("\n");
  if (lines.pop() !== "") throw new TypeError("the last line is truncated");
  return lines.map((line) => parse(line, request.route.result));
}

function checkId(body: { id?: string; key?: string }, id: string | undefined): void {
  if (body.id === undefined || body.id === id) return;
  if (id === undefined || body.key !== id.toUpperCase()) throw new TypeError("the response has another id");
}

function hasAccount(result: Partial<Account>, { account, route }: Request): boolean {
  if (typeof account !== "string" || result.account === undefined) return true;
  if (/^\d+$/.test(account)) return result.account === String(BigInt(account));
  return !NAMED_ACCOUNTS.includes(route.result) || result.name === account;
}

function checkBatch({ results }: BatchResult, ids: string[]): void {
  if (results.length !== ids.length) throw new TypeError("the batch does not have one result for each transfer");
  for (const [i, result] of results.entries()) {
    checkFields(result, "Transfer");
    checkId(result, ids[i] ?? "");
    if (result.problem) checkFields(result.problem, "Problem");
  }
}
