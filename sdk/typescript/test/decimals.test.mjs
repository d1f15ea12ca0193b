import assert from "node:assert/strict";
import { test } from "node:test";
import { InvalidArgumentError, toDecimal, toMinor } from "raftbank";

test("decimals convert exactly in both directions", () => {
  for (const [decimal, places, minor] of [
    ["-0.05", 2, -5n],
    ["0.000", 3, 0n],
    ["7", 0, 7n],
    ["79228162514.264337593543950335", 18, 2n ** 96n - 1n],
  ]) {
    assert.equal(toMinor(decimal, places), minor);
    assert.equal(toDecimal(minor, places), decimal);
  }
  assert.equal(toMinor("1.5", 2), 150n);
  assert.equal(toMinor("1.500", 2), 150n);
});

test("nothing is rounded or guessed", () => {
  for (const amount of ["1.005", "1,50", "1e2", "", " 1", "1\n", "0x10", "9".repeat(38), 1.5, 1n]) {
    assert.throws(() => toMinor(amount, 2), InvalidArgumentError);
  }
  assert.throws(() => toMinor("1", "EUR"), InvalidArgumentError);
  assert.throws(() => toDecimal(1250, 2), InvalidArgumentError);
});
