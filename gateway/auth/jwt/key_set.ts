/**
 * KeySet: an issuer's JWKS, as far as it may prove tokens; which of its keys fits a token is found by `jose`.
 *
 * Invariants: auth.W1. Only public members are taken. auth.W2. Symmetric and weak keys are left out.
 * Source: RFC 7517, RFC 7518 §6, RFC 8037.
 * @module
 */
import { JWKS_KEYS_MAX } from "../../limits.ts";
import type { JSONWebKeySet, JWK } from "./deps.ts";

/** Characters of the modulus of an RSA key of 2048 bits, in base64url. */
const MODULUS_CHARS_MIN = 342;

/** The keys of `text` (auth.W1, auth.W2). Throws when it is no key set. */
export function parseKeySet(text: string): JSONWebKeySet {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    throw new Error("it is not a key set: invalid JSON", { cause });
  }
  const { keys } = (value ?? {}) as { readonly keys?: unknown };
  if (!Array.isArray(keys)) throw new Error("it is not a key set: the `keys` array is missing");
  if (keys.length > JWKS_KEYS_MAX) throw new Error(`it has more than ${JWKS_KEYS_MAX} keys`);
  return { keys: keys.map((key: Partial<JWK> | null) => publicPart(key ?? {})).filter(isStrong) };
}

function publicPart({ kty, kid, use, alg, key_ops, crv, x, y, n, e }: Partial<JWK>): Partial<JWK> {
  // Ed25519 has two names (RFC 9864), and a token may use the other one.
  const anyName = crv === "Ed25519" && (alg === "EdDSA" || alg === "Ed25519");
  const given = {
    kty,
    kid,
    use,
    crv,
    x,
    y,
    n,
    e,
    alg: anyName ? undefined : alg,
    key_ops: publicOperations(key_ops),
  };
  return Object.fromEntries(Object.entries(given).filter(([, member]) => member !== undefined));
}

/** Some issuers list what the private key is for, too; a public one can't be imported for that. */
function publicOperations(operations: unknown): string[] | undefined {
  if (!Array.isArray(operations)) return undefined;
  return operations.includes("verify") ? ["verify"] : operations;
}

function isStrong(key: Partial<JWK>): key is JWK {
  if (key.kty === "RSA") return typeof key.n === "string" && key.n.length >= MODULUS_CHARS_MIN;
  return key.kty === "EC" || key.kty === "OKP";
}
