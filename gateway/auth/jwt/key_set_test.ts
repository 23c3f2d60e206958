import assert from "node:assert/strict";
import { JWKS_KEYS_MAX } from "../../limits.ts";
import { parseKeySet } from "./key_set.ts";

const RSA = { kty: "RSA", n: "n".repeat(342), e: "AQAB", kid: "r1" };
const EC = { kty: "EC", crv: "P-256", x: "x", y: "y", kid: "e1" };
const ED = { kty: "OKP", crv: "Ed25519", x: "x", kid: "d1" };

const parse = (...keys: unknown[]) => parseKeySet(JSON.stringify({ keys })).keys;

Deno.test("parseKeySet() leaves out what is weak, or no key of an issuer (auth.W2)", () => {
  const others = [
    ...[{ kty: "oct", k: "c2VjcmV0" }, { ...RSA, n: "n".repeat(171) }, { ...RSA, n: 5 }],
    ...[null, 5, "key", [], {}],
  ];
  for (const one of others) assert.deepEqual(parse(one), [], JSON.stringify(one).slice(0, 60));
  assert.deepEqual(parse(...others, EC, RSA, ED), [EC, RSA, ED]);
});

Deno.test("parseKeySet() takes nothing but public members (auth.W1)", () => {
  assert.deepEqual(parse({ ...EC, d: "private", ext: true, x5c: ["…"] }), [EC]);
});

Deno.test("parseKeySet() keeps what a key is for, but for the two names of Ed25519", () => {
  const signing = { ...RSA, alg: "RS256", use: "sig", key_ops: ["verify"] };
  assert.deepEqual(parse(signing), [signing]);
  assert.deepEqual(parse({ ...signing, key_ops: ["sign", "verify"] }), [signing]);
  assert.deepEqual(parse({ ...RSA, key_ops: null }), [RSA]);
  for (const alg of ["EdDSA", "Ed25519"]) assert.deepEqual(parse({ ...ED, alg }), [ED]);
  assert.deepEqual(parse({ ...EC, alg: "Ed25519" }), [{ ...EC, alg: "Ed25519" }]);
});

Deno.test("parseKeySet() knows what is no key set", () => {
  for (const text of ["", "{", '{"keys":[],}']) {
    assert.throws(() => parseKeySet(text), /invalid JSON/, text);
  }
  for (const text of ["null", "[]", "{}", '{"keys":{}}', "5"]) {
    assert.throws(() => parseKeySet(text), /the `keys` array is missing/, text);
  }
  assert.throws(() => parse(...Array(JWKS_KEYS_MAX + 1).fill(EC)), /more than/);
});
