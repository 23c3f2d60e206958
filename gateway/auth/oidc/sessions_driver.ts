/**
 * Sessions: who a request with a session's cookie is from, as the store and the identity provider say now.
 *
 * Intuition: nothing of a session is kept on a node but what can be read again, so every node answers alike. When the
 * provider was not asked for `recheckMs`, the next request waits until one node has asked it: a group that was taken
 * away ends there. Event streams last until then, and begin again with a request.
 *
 * Invariants: auth.N1. Whoever is let in was confirmed by the provider within `recheckMs`, or, while it is away, within
 * `SESSION_UNCONFIRMED_MS`. auth.N2. What a session opened ends with it: at once on the node where it ended, as soon as
 * they hear of it on the others, and at the next check at the latest.
 * @module
 */
import {
  decodeSession,
  draftOfSession,
  SESSION_KIND,
  sessionActorId,
  type SessionFacts,
  type SessionMessage,
  type SessionReply,
  type SessionState,
} from "../../../actors/session/behaviour.ts";
import { delay } from "../../../runtime/async.ts";
import type { Clock } from "../../../runtime/clock.ts";
import type { Channel, Nodes } from "../../../runtime/cluster/nodes_driver.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { Problem } from "../../http/problem.ts";
import {
  SESSION_POLL_MS,
  SESSION_RETRY_MS,
  SESSION_UNCONFIRMED_MS,
  SESSIONS_HELD_MAX,
} from "../../limits.ts";
import type { RequestRate } from "../../../services/rates/token_bucket.ts";
import type { Principal } from "../../../services/access/permissions.ts";
import type { GatewayLog } from "../../log.ts";
import type { AccessRequirement } from "../access_requirements.ts";
import { Refused } from "../../../services/refused.ts";
import { hashOfKey } from "../../../services/keys/key_ring.ts";
import { type Cookies, newSessionToken, sealingKey } from "./cookies.ts";
import { signInFirst } from "./paths.ts";
import { claimAt, type Person, personOf } from "./person.ts";
import type { OidcClient, VerifiedIdentity } from "./oidc_client_driver.ts";
import { ProviderError } from "./provider_error.ts";
import { grantFor, type GroupRights, knownGroups, observerWarnings } from "./rights.ts";
import type { Tokens } from "./tokens.ts";

/** What sessions are about. */
export interface SessionOptions {
  readonly groupsClaim: string;
  readonly groups: GroupRights;
  readonly sessionMs: number;
  readonly recheckMs: number;
  readonly rate: RequestRate | null;
}

/** What they are made of. */
export interface SessionsDeps {
  readonly system: Pick<ActorSystem, "create" | "read" | "ref">;
  readonly clock: Pick<Clock, "wallMs" | "after">;
  readonly provider: Pick<OidcClient, "renew">;
  readonly cookies: Cookies;
  readonly log: GatewayLog;
  readonly randomBytes: (count: number) => Uint8Array;
  /** The other gateways; undefined: there are none. */
  readonly gateways?: Nodes | undefined;
}

/** What a node remembers of a session between requests. */
interface CachedSession {
  readonly version: number;
  readonly end: AbortController;
  /** One per kind of access, so that each has its services made once. */
  readonly principals: Map<string, Principal>;
}

const ENDED = "session/ended";
const OVER = signInFirst("the session has ended: sign in again", { invalid: true });
const BUSY = new Problem("overloaded", "the session cannot be checked now");

/** The sessions of people. */
export class Sessions {
  readonly #ends: Channel<ActorId, void> | undefined;
  readonly #held = new Map<ActorId, CachedSession>();

  constructor(readonly rules: SessionOptions, private readonly deps: SessionsDeps) {
    this.#ends = deps.gateways?.channel(ENDED, (id) => this.#drop(id, "the session has ended"));
  }

  /** Whom the request's cookie stands for, as far as `access` goes; undefined: it brings none. (auth.N1) */
  identify(headers: Headers, access: AccessRequirement): Promise<Principal | Problem> | undefined {
    const token = this.deps.cookies.session(headers);
    return token === undefined ? undefined : this.#identify(token, access);
  }

  /** Begins a session of who signed in; null: none of his groups may do anything. */
  async begin(
    { tokens }: VerifiedIdentity,
    person: Person,
  ): Promise<{ readonly token: string; readonly seconds: number } | null> {
    const { clock, system, randomBytes } = this.deps;
    const { sessionMs, recheckMs, groups: rights } = this.rules;
    const groups = knownGroups(person.groups, rights);
    if (groups.length === 0) return null;
    const token = newSessionToken(randomBytes);
    const nowMs = clock.wallMs();
    // Without a refresh token the provider can't be asked any longer than this.
    const lastMs = tokens.refresh === null ? tokens.accessUntilMs - nowMs : Infinity;
    const lengthMs = Math.min(sessionMs, lastMs);
    const { subject, name } = person;
    const facts = { subject, name, groups, sealed: await sealed(tokens, token) };
    const times = { endsAtMs: nowMs + lengthMs, checkAtMs: nowMs + recheckMs };
    const draft = draftOfSession(idOf(token), { facts, ...times }, nowMs);
    // Whoever is to make room in a full store must be able to sign in.
    await system.create({ ...draft, needsRoom: false });
    return { token, seconds: lengthMs / 1_000 };
  }

  /**
   * Ends the session of the request's cookie everywhere (auth.N2); what the provider knows it by, null: there is none.
   */
  async end(headers: Headers): Promise<{ name: string; tokens: Tokens } | null> {
    const token = this.deps.cookies.session(headers);
    const state = token === undefined ? undefined : await this.#read(idOf(token));
    if (token === undefined || state === undefined) return null;
    await this.#finish(idOf(token), "the session has ended: the user signed out");
    return { name: state.facts.name, tokens: await opened(state.facts.sealed, token) };
  }

  async #identify(token: string, access: AccessRequirement): Promise<Principal | Problem> {
    const { clock, system } = this.deps;
    const id = idOf(token);
    for (;;) {
      const snapshot = await system.read(id);
      const state = snapshot && ifReadable(() => decodeSession(snapshot));
      const nowMs = clock.wallMs();
      if (state === undefined || nowMs >= state.endsAtMs) return OVER;
      if (nowMs < state.checkAtMs) {
        return this.#principal(id, { state, version: snapshot!.version }, access);
      }
      const asked = await this.#ask(id, { kind: "check" });
      if (asked === "yours") {
        const problem = await this.#check(id, state, token);
        if (problem !== null) return problem;
      } else if (asked === "over") return OVER;
      else if (asked === null) return BUSY;
      // Another node checks it, or has done so, or has a clock by which it is not time yet.
      else await delay(SESSION_POLL_MS, { clock: this.deps.clock });
    }
  }

  /** Asks the provider whether he still may; null: he does. */
  async #check(
    id: ActorId,
    { facts, confirmedAtMs }: SessionState,
    token: string,
  ): Promise<Problem | null> {
    const { provider, clock, log } = this.deps;
    const { groups: rights, groupsClaim, recheckMs } = this.rules;
    const about = { event: "session.ended", "user.name": facts.name };
    try {
      const tokens = await opened(facts.sealed, token);
      const said = await provider.renew(tokens, facts.subject);
      const person = personOf(said.claims, groupsClaim);
      const isUntold = tokens.refresh === null && claimAt(said.claims, groupsClaim) === undefined;
      const groups = isUntold ? facts.groups : knownGroups(person.groups, rights);
      if (groups.length === 0) {
        log("info", "a session ended: the user's groups no longer have any permissions", about);
        await this.#finish(id, "your groups no longer have access");
        return OVER;
      }
      const next = { ...facts, groups, sealed: await sealed(said.tokens, token) };
      return await this.#settle(id, next, { afterMs: recheckMs, confirmed: true });
    } catch (error) {
      if (!(error instanceof ProviderError)) throw error;
      if (error.kind === "refused") {
        log("info", `a session ended: ${error.message}`, { ...about, why: error.description });
        await this.#finish(id, "the identity provider ended the session");
        return OVER;
      }
      const nowMs = clock.wallMs();
      log("warn", `a session could not be checked: ${error.message}`, {
        event: "session.unchecked",
        why: error.description,
      });
      const isTrusted = nowMs < confirmedAtMs + SESSION_UNCONFIRMED_MS;
      const { tokens } = error;
      const next = tokens === undefined ? facts : { ...facts, sealed: await sealed(tokens, token) };
      const afterMs = isTrusted ? SESSION_RETRY_MS : 0;
      const problem = await this.#settle(id, next, { afterMs, confirmed: false });
      return isTrusted ? problem : new Problem("no-issuer-keys", error.message);
    }
  }

  async #settle(
    id: ActorId,
    facts: SessionFacts,
    { afterMs, confirmed }: { readonly afterMs: number; readonly confirmed: boolean },
  ): Promise<Problem | null> {
    const checkAtMs = this.deps.clock.wallMs() + afterMs;
    const settled = await this.#ask(id, { kind: "settle", facts, checkAtMs, confirmed });
    return settled === null ? BUSY : null;
  }

  #principal(
    id: ActorId,
    { state, version }: { readonly state: SessionState; readonly version: number },
    access: AccessRequirement,
  ): Principal {
    const { facts: { name, subject, groups }, endsAtMs, checkAtMs } = state;
    const held = this.#hold(id, version);
    const kind = JSON.stringify(access);
    const known = held.principals.get(kind);
    if (known !== undefined) return known;
    const warnings = observerWarnings(groups, this.rules.groups);
    const principal: Principal = {
      name: `oidc:${name}`,
      rate: this.rules.rate,
      ...grantFor(groups, this.rules.groups, access),
      untilMs: Math.min(endsAtMs, checkAtMs),
      revoked: held.end.signal,
      person: { name, subject, endsAtMs, ...(warnings.length > 0 && { warnings }) },
    };
    held.principals.set(kind, principal);
    return principal;
  }

  /** The latest used are last. */
  #hold(id: ActorId, version: number): CachedSession {
    const before = this.#held.get(id);
    const end = before?.end ?? new AbortController();
    const held = before?.version === version ? before : { version, end, principals: new Map() };
    this.#held.delete(id);
    this.#held.set(id, held);
    if (this.#held.size > SESSIONS_HELD_MAX) this.#held.delete(this.#held.keys().next().value!);
    return held;
  }

  async #finish(id: ActorId, why: string): Promise<void> {
    if (await this.#ask(id, { kind: "end" }) === null) throw new Refused("busy", BUSY.detail);
    this.#drop(id, why);
    // Whoever does not hear of it finds it out at the next check.
    for (const { boot } of this.deps.gateways?.others() ?? []) {
      void this.#ends?.ask(boot, id).catch(() => {});
    }
  }

  #drop(id: ActorId, why: string): void {
    this.#held.get(id)?.end.abort(why);
    this.#held.delete(id);
  }

  async #read(id: ActorId): Promise<SessionState | undefined> {
    const snapshot = await this.deps.system.read(id);
    const state = snapshot && ifReadable(() => decodeSession(snapshot));
    return state !== undefined && this.deps.clock.wallMs() < state.endsAtMs ? state : undefined;
  }

  /** What it answers; null: it takes no messages now. */
  async #ask(id: ActorId, message: SessionMessage): Promise<SessionReply["kind"] | null> {
    const { system } = this.deps;
    const outcome = await system.ref<SessionMessage, SessionReply>(SESSION_KIND, id).ask(message);
    if (outcome.kind === "replied") return outcome.reply.kind;
    return outcome.kind === "missing" ? "over" : null;
  }
}

function idOf(token: string): ActorId {
  return sessionActorId(hashOfKey(token));
}

const SEAL = { alg: "dir", enc: "A256GCM" } as const;

async function sealed(tokens: Tokens, token: string): Promise<string> {
  const { CompactEncrypt } = await import("../jwt/deps.ts");
  const bytes = new TextEncoder().encode(JSON.stringify(tokens));
  return await new CompactEncrypt(bytes).setProtectedHeader(SEAL).encrypt(sealingKey(token));
}

async function opened(text: string, token: string): Promise<Tokens> {
  const { compactDecrypt } = await import("../jwt/deps.ts");
  const { plaintext } = await compactDecrypt(text, sealingKey(token));
  return JSON.parse(new TextDecoder().decode(plaintext));
}
