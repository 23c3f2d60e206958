/**
 * JwtVerifier: from a bearer token to whom it is about, by an issuer's keys.
 *
 * Intuition: a signature costs a hundred times what a hash does, and a client sends the same token for
 * minutes. What was proved is remembered by the token's hash until it expires or the keys change.
 *
 * Invariants: auth.J1. At most `JWT_CHECKS_MAX` signatures are checked at once. auth.J2. What is remembered is bounded
 * and outlives neither the token nor the keys.
 * @module
 */
import { sha256 } from "../../../runtime/builtin_module_driver.ts";
import type { Clock } from "../../../runtime/clock.ts";
import { Problem } from "../../http/problem.ts";
import { JWT_CHECKS_MAX, JWT_PROVED_MAX } from "../../limits.ts";
import type { Principal } from "../../../services/access/permissions.ts";
import { unauthorized } from "../access_requirements.ts";
import { type KeySource, NoKeySet } from "./key_source_driver.ts";
import {
  InvalidToken,
  type JwtRules,
  principalOf,
  refusalOf,
  requireJwtType,
  verifyOptions,
} from "./token.ts";

const BUSY = new Problem(
  "overloaded",
  `too many tokens are being checked: a node checks ${JWT_CHECKS_MAX} at once, and remembers ${JWT_PROVED_MAX}. ` +
    "Use each token for many requests, or add nodes",
);

/** Proves tokens. */
export class JwtVerifier {
  /** By the tokens' hashes; another map for other keys. */
  #proved = new Map<string, Principal>();
  #generation = 0;
  #checking = 0;

  constructor(
    private readonly rules: JwtRules,
    private readonly deps: {
      readonly keys: KeySource;
      readonly clock: Pick<Clock, "wallMs">;
    },
  ) {}

  /** Whom `token` is about, or why nobody knows; a promise only for tokens that were not seen lately. */
  verify(token: string): Principal | Problem | Promise<Principal | Problem> {
    const { keys, clock } = this.deps;
    const proved = this.#provedByCurrentKeys();
    const hash = sha256(token, "base64url");
    const known = proved.get(hash);
    if (known !== undefined && keys.hasTrustedKeys && clock.wallMs() < (known.untilMs ?? 0)) {
      void keys.refreshIfStale();
      return known;
    }
    proved.delete(hash);
    if (this.#checking >= JWT_CHECKS_MAX) return BUSY; // (auth.J1)
    this.#checking++;
    return this.#prove(token, hash).finally(() => this.#checking--);
  }

  async #prove(token: string, hash: string): Promise<Principal | Problem> {
    const { errors, jwtVerify } = await import("./deps.ts");
    const { keys, clock } = this.deps;
    const nowMs = clock.wallMs();
    let proved = this.#proved;
    try {
      const { payload } = await jwtVerify(token, async (header) => {
        requireJwtType(header);
        await keys.refreshIfStale();
        // Keys that are read from here on find nothing that older ones proved.
        proved = this.#provedByCurrentKeys();
        return await keys.find(header);
      }, verifyOptions(this.rules, nowMs));
      const principal = principalOf(payload, this.rules, nowMs);
      remember(proved, hash, principal);
      return principal;
    } catch (error) {
      if (error instanceof NoKeySet) {
        return new Problem(
          "no-issuer-keys",
          `cannot load the token issuer's key set: ${error.message}`,
        );
      }
      const refusal = error instanceof errors.JOSEError ? refusalOf(error) : error;
      if (!(refusal instanceof InvalidToken)) throw error;
      return unauthorized(refusal.message, { invalid: true });
    }
  }

  #provedByCurrentKeys(): Map<string, Principal> {
    const { generation } = this.deps.keys;
    if (generation !== this.#generation) {
      this.#generation = generation;
      this.#proved = new Map();
    }
    return this.#proved;
  }
}

function remember(proved: Map<string, Principal>, hash: string, principal: Principal): void { // (auth.J2)
  if (proved.size >= JWT_PROVED_MAX) {
    for (const oldest of proved.keys()) {
      proved.delete(oldest);
      break;
    }
  }
  proved.set(hash, principal);
}
