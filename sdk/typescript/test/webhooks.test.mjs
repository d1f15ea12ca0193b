import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { mock, test } from "node:test";
import { InvalidArgumentError, verifyWebhook, WebhookVerificationError } from "raftbank";

mock.method(Date, "now", () => 1_000_000);
const key = Buffer.alloc(32, 1);
const secret = `whsec_${key.toString("base64")}`;
const otherSecret = `whsec_${"A".repeat(32)}`;
const body = '{"id":"e","after":"1","time":"","type":"later","hold":{"amount":"5","reference":"é"}}';

function signed(seconds) {
  const signature = createHmac("sha256", key).update(`e.${seconds}.${body}`).digest("base64");
  return { "Webhook-Id": "e", "Webhook-Timestamp": String(seconds), "Webhook-Signature": `v1,old v1,${signature}` };
}

test("an authentic request gives its event, also while secrets rotate", () => {
  assert.equal(verifyWebhook(body, signed(700), secret).hold.amount, 5n);
  assert.equal(verifyWebhook(Buffer.from(body), new Headers(signed(1300)), `${otherSecret}\n${secret}\n`).id, "e");
  assert.equal(verifyWebhook(body, signed(1), secret, { toleranceMs: 999_000 }).id, "e");
});

test("a changed, old, future or unsigned request is rejected", () => {
  for (const args of [
    [body.replace("5", "6"), signed(1000), secret],
    [body, { ...signed(1000), "Webhook-Id": "f" }, secret],
    [body, signed(1000), otherSecret],
    [body, signed(699), secret],
    [body, signed(1301), secret],
    [body, {}, secret],
  ]) {
    assert.throws(() => verifyWebhook(...args), WebhookVerificationError);
  }
});

test("a missing secret and a parsed body are the caller's mistakes", () => {
  for (const missing of [undefined, "", "whsec_"]) {
    assert.throws(() => verifyWebhook(body, signed(1000), missing), InvalidArgumentError);
  }
  assert.throws(() => verifyWebhook(JSON.parse(body), signed(1000), secret), InvalidArgumentError);
});
