// The result of an export. Its type must not need Node's own types.

/** The bytes of a file, with the warnings that its response had. */
export type Export = Uint8Array & {
  /** Whether the file describes a time that was not final, so that its content can still change. */
  readonly provisional?: boolean;
  /** The clusters that did not respond, so that some of their accounts appear by number. */
  readonly names_missing?: string[];
};

/** Returns the export in a response. The warnings are not enumerable, so it still equals its bytes. */
export function newExport(body: Uint8Array, headers: Record<string, string | string[] | undefined>): Export {
  const clusters = String(headers["raftbank-names-missing"] ?? "").match(/[^, ]+/g);
  return Object.defineProperties(body, {
    provisional: { value: headers["raftbank-provisional"] === "true" },
    names_missing: { value: clusters ?? [] },
  });
}
