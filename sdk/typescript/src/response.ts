// Tells the bank's response to a request from anything else that may arrive.
import type { IncomingHttpHeaders } from "node:http";
import type { BatchResult, Problem, Transfer } from "./generated/types.js";
import { checkFields, parse } from "./json.js";
import { JSON_TYPE, NDJSON_TYPE, type Request } from "./request.js";

/** An HTTP response that has been read to its end. */
export interface Response {
  status: number;
  headers: IncomingHttpHeaders;
  body: Buffer;
}

/** Returns the bank's error, or undefined if the response is something else, such as a proxy's. */
export function problemOf(response: Response): Problem | undefined {
  try {
    const problem = parse(response.body.toString(), "Problem") as Problem;
    return problem.status === response.status ? problem : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the result in a response with status 200. Throws if it does not answer the request. */
export function resultOf(request: Request, response: Response): unknown {
  if (request.accept !== JSON_TYPE) return download(request, response);
  const result = parse(response.body.toString(), request.route.result);
  if (request.operation === "batch") checkBatch(result as BatchResult, request.ids);
  if (request.route.method !== "GET" && request.id !== undefined) checkId(result as Transfer, request.id);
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
  if (request.accept !== NDJSON_TYPE) return body;
  const lines = body.toString().split("\n");
  if (lines.pop() !== "") throw new TypeError("the last line is truncated");
  return lines.map((line) => parse(line, request.route.result));
}

function checkId(result: Pick<Transfer, "id" | "key">, id: string): void {
  if (result.id !== id && result.key !== id.toUpperCase()) throw new TypeError("the result has another id");
}

function checkBatch({ results }: BatchResult, ids: string[]): void {
  if (results.length !== ids.length) throw new TypeError("the batch does not have one result for each transfer");
  for (const [i, result] of results.entries()) {
    checkFields(result, "Transfer");
    checkId(result, ids[i] ?? "");
    if (result.problem) checkFields(result.problem, "Problem");
  }
}
