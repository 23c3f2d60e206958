/**
 * Guard: authenticates a request, and checks its rate limit and its scope.
 *
 * Order: what is shown → whose it is, and still is → the rate → the scope. So a key is charged for what it is
 * refused, and a stranger learns nothing but that he is one.
 *
 * Invariants: auth.U1. Where keys or tokens are configured, nobody gets past {@link Guard.authorize} without one,
 * except to routes that are open. auth.U2. With a key at hand and no rate in doubt the answer comes at once, without a
 * promise.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import type { Connection } from "../http/connection.ts";
import { Problem } from "../http/problem.ts";
import type { RateExceeded, RateLimiter } from "../../services/rates/rate_limiter_driver.ts";
import {
  ANONYMOUS_FULL_ACCESS,
  ANONYMOUS_NO_ACCESS,
  type Principal,
} from "../../services/access/permissions.ts";
import {
  type AccessRequirement,
  authorizationProblem,
  type Caller,
  unauthorized,
} from "./access_requirements.ts";
import type { CallerServices } from "../../services/access/caller.ts";
import { readCredentials } from "./credentials.ts";
import { NO_VALID_KEY } from "../../services/keys/key_cache.ts";
import type { KeyRing } from "../../services/keys/key_ring.ts";
import type { JwtVerifier } from "./jwt/verifier_driver.ts";
import { signInFirst } from "./oidc/paths.ts";
import type { SignIn } from "./oidc/sign_in_driver.ts";
import { servicesFor } from "../../services/access/caller_wrappers.ts";
import { looksLikeJwt } from "./jwt/token.ts";

/** How callers prove who they are. */
export interface Security {
  readonly keys: Pick<KeyRing, "find"> & {
    /** Whether anybody is asked; absent: everybody is. */
    readonly asked?: boolean;
    /** False: every key is revoked or has expired. */
    readonly hasValidKey?: boolean;
  };
  readonly jwt?: JwtVerifier | undefined;
  /** How people sign in; absent: they don't. */
  readonly signIn?: SignIn | undefined;
  readonly limiter: RateLimiter;
}

/** A caller that was refused, as far as it is known, and why. */
export class DeniedCaller {
  constructor(readonly problem: Problem, readonly principal: Principal | null) {}
}

const SHOW_A_KEY = unauthorized("send a key: Authorization: Bearer KEY, or X-API-Key: KEY", {
  invalid: false,
});
const SIGN_IN = signInFirst(SHOW_A_KEY.detail, { invalid: false });
const UNKNOWN = unauthorized("the API key is not recognized", { invalid: true });
const EXPIRED = unauthorized("the key has expired", { invalid: true });

/** Stands before the routes. `security` undefined: everyone may do everything. */
export class Guard {
  readonly #services: CallerServices;
  readonly #security: Security | undefined;
  readonly #clock: Pick<Clock, "wallMs">;
  /** Made once per principal: they hold nothing of a request. */
  readonly #callers = new WeakMap<Principal, Caller>();

  constructor(
    services: CallerServices,
    { security, clock }: {
      readonly security: Security | undefined;
      readonly clock: Pick<Clock, "wallMs">;
    },
  ) {
    this.#services = services;
    this.#security = security;
    this.#clock = clock;
  }

  /** The caller of a request to a route that asks for `access`, or why it is refused (auth.U1, auth.U2). */
  authorize(
    headers: Headers,
    access: AccessRequirement,
    connection?: Connection,
  ): Caller | DeniedCaller | Promise<Caller | DeniedCaller> {
    if (access === "open") return this.#callerOf(ANONYMOUS_NO_ACCESS);
    if (this.#security === undefined || this.#security.keys.asked === false) {
      return this.#callerOf(ANONYMOUS_FULL_ACCESS);
    }
    const principal = this.#identify(headers, access, this.#security);
    return principal instanceof Promise
      ? principal.then((known) => this.#charge(known, access, connection))
      : this.#charge(principal, access, connection);
  }

  #identify(
    headers: Headers,
    access: AccessRequirement,
    { keys, jwt, signIn }: Security,
  ): Principal | Problem | Promise<Principal | Problem> {
    const shown = readCredentials(headers);
    if (keys.hasValidKey === false && (jwt ?? signIn) === undefined) {
      return unauthorized(NO_VALID_KEY, { invalid: shown.kind !== "none" });
    }
    if (shown.kind === "none") {
      return signIn === undefined
        ? SHOW_A_KEY
        : signIn.sessions.identify(headers, access) ?? SIGN_IN;
    }
    if (shown.kind === "malformed") return unauthorized(shown.why, { invalid: true });
    const holder = keys.find(shown.token);
    if (holder !== undefined) return this.#expired(holder) ? orSignIn(EXPIRED, signIn) : holder;
    return jwt !== undefined && shown.bearer && looksLikeJwt(shown.token)
      ? jwt.verify(shown.token)
      : orSignIn(UNKNOWN, signIn);
  }

  #charge(
    known: Principal | Problem,
    access: AccessRequirement,
    connection: Connection | undefined,
  ): Caller | DeniedCaller | Promise<Caller | DeniedCaller> {
    if (known instanceof Problem) return new DeniedCaller(known, null);
    const decide = (limited: Problem | null) => {
      const denied = authorizationProblem(known, access);
      if (denied !== null) return new DeniedCaller(limited ?? denied, known);
      if (limited === null) return this.#callerOf(known);
      const hasReserves = typeof access === "object" && access.hasReserves;
      return hasReserves ? this.#callerOverRate(known, limited) : new DeniedCaller(limited, known);
    };
    if (connection?.isRepeated) return decide(null);
    const own = typeof access === "object" && known.rate !== null ? access.ownBucket : undefined;
    const limited = this.#limit(own ? { name: bucketOf(known, own.name), rate: own.rate } : known);
    return limited instanceof Promise ? limited.then(decide) : decide(limited);
  }

  #callerOverRate(principal: Principal, refusal: Problem): Caller {
    const take = async (bucket: string, rate = principal.rate) =>
      await this.#limit({ name: bucketOf(principal, bucket), rate }) === null;
    return { ...this.#callerOf(principal), overRate: { refusal, take } };
  }

  #limit(
    { name, rate }: Pick<Principal, "name" | "rate">,
  ): Problem | null | Promise<Problem | null> {
    if (rate === null || this.#security === undefined) return null;
    const limited = this.#security.limiter.take(name, rate);
    return limited instanceof Promise ? limited.then(rateLimitProblem) : rateLimitProblem(limited);
  }

  #callerOf(principal: Principal): Caller {
    const known = this.#callers.get(principal);
    if (known !== undefined) return known;
    const { jobs, schedules, flows } = servicesFor(principal, this.#services);
    const caller: Caller = {
      jobs,
      schedules,
      flows,
      principal,
      recheck: () => {
        if (principal.revoked?.aborted === true) return UNKNOWN;
        return this.#expired(principal) ? EXPIRED : this.#limit(principal);
      },
    };
    this.#callers.set(principal, caller);
    return caller;
  }

  #expired({ untilMs }: Principal): boolean {
    return untilMs !== null && this.#clock.wallMs() >= untilMs;
  }
}

/** The refusal of a key, with the other way in, where there is one. */
function orSignIn(refusal: Problem, signIn: SignIn | undefined): Problem {
  return signIn === undefined ? refusal : signInFirst(refusal.detail, { invalid: true });
}

/** The name of one of a key's further buckets. */
function bucketOf({ name }: Principal, purpose: string): string {
  return JSON.stringify([name, purpose]);
}

/** The refusal of a request that comes too early; null: it is in time. */
function rateLimitProblem(limited: RateExceeded | null): Problem | null {
  if (limited === null) return null;
  const { rate: { requests, perMs }, retryAfterMs } = limited;
  const waitS = String(Math.max(1, Math.ceil(retryAfterMs / 1_000)));
  return new Problem("rate-limited", `the key is limited to ${requests} requests per ${perMs} ms`, {
    headers: {
      "retry-after": waitS,
      "ratelimit-limit": String(requests),
      "ratelimit-remaining": "0",
      "ratelimit-reset": waitS,
    },
  });
}
