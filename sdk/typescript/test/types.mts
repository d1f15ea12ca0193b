// Compiled and not run: what the published types accept and refuse, without Node's own types.
/* eslint-disable @typescript-eslint/no-unnecessary-type-annotations -- they are the assertions */
import { type Bank, type Transfer, verifyWebhook } from "raftbank";
import { temporaryBank } from "raftbank/testing";

const bank: Bank = await temporaryBank();
const accounts = { from: "ana", to: "shop" };

export const laterStatus: Transfer["status"] = "a_later_status";
export const balances: Record<string, bigint> | undefined = (await bank.getAccount("@world")).balances;
export const held: bigint | undefined = verifyWebhook("", new Headers(), "").hold?.amount;
for await (const entry of bank.iterEntries("ana")) {
  await bank.hold("h", { ...accounts, amount: entry.amount, expires_at: new Date() });
}
await bank.transfer("t", { parts: [{ ...accounts, amount: "all" }] }, { signal: AbortSignal.timeout(1) });
export const file: Uint8Array = await bank.exportBooks({ format: "xlsx" });
export const provisional: boolean | undefined = (await bank.exportAccounts()).provisional;
const account = await bank.getAccount("ana");
await bank.changeAccount("ana", { version: account.version, credit_line: account.credit_line, metadata: account.metadata });
await bank.listAccounts({ after: (await bank.listAccounts()).next });
bank.iterEvents({ after: bank.iterEvents().after });
await bank.adjustHold("h", "a", { increase: 1n }, { waitForHold: false });

// @ts-expect-error A number is not an amount.
await bank.transfer("t", { parts: [{ ...accounts, amount: 1250 }] });
// @ts-expect-error A decimal is not an amount.
await bank.refund("t", "r", { amount: "12.50" });
// @ts-expect-error The payer is required.
await bank.cancelHold("h");
// @ts-expect-error Options come after the fields.
await bank.getStatus({ deadlineMs: 1 });
// @ts-expect-error Only the journal has this format.
await bank.exportAccounts({ format: "hledger" });
// @ts-expect-error A file could not say which names were not found.
await bank.exportAccounts({ names: ["ana"] });
// @ts-expect-error The version is required.
await bank.changeAccount("ana", { state: "frozen" });
// @ts-expect-error A required amount cannot be undefined.
await bank.capture("h", "c", { amount: undefined });
