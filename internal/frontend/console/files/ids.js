// The ids of the console's requests. They have the form of a ULID, so pages do not show them as titles.

const alphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/** Returns a new ULID: 48 bits of time and 80 random bits. */
export function newID() {
  let id = "";
  for (let t = Date.now(), i = 0; i < 10; i++, t = Math.floor(t / 32)) id = alphabet[t % 32] + id;
  for (const byte of crypto.getRandomValues(new Uint8Array(16))) id += alphabet[byte % 32];
  return id;
}

/**
 * Returns the id that every browser derives from a text: its FNV-1a hash of 128 bits. A page that is
 * served over plain HTTP has no crypto.subtle.
 * @param {string} text
 */
export function derivedID(text) {
  let hash = 0x6c62272e07bb014262b821756295c58dn;
  for (const byte of new TextEncoder().encode(text)) {
    hash = BigInt.asUintN(128, (hash ^ BigInt(byte)) * 0x1000000000000000000013bn); // eslint-disable-line amounts/no-arithmetic -- not an amount
  }
  return hash.toString(32).padStart(26, "0").replace(/./g, (digit) => alphabet[parseInt(digit, 32)]);
}
