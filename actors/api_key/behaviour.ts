/**
 * ApiKey: a kind of actor that holds an API key's permissions and hash. It never wakes and has no effects.
 *
 * Intuition: a revoked key stays for a while, so that nodes that missed the revocation find it.
 *
 * Not here: authentication (gateway/auth/), keys of the configuration.
 * @module
 */
import type { Behaviour, Step } from "../../runtime/actor/behaviour.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import {
  type Draft,
  type Indexing,
  passiveIndexing,
  type Snapshot,
} from "../../runtime/snapshot.ts";
import { decoded, withFields } from "../../runtime/unreadable.ts";

/** A key's permissions, in the gateway's terms. */
export interface ApiKeyTerms {
  /** SHA-256 of the key: 64 hex digits in lower case. */
  readonly sha256: string;
  readonly scopes: readonly string[];
  /** Null: all namespaces. */
  readonly namespaces: readonly string[] | null;
  /** When it expires, ms of the wall clock; null: never. */
  readonly expiresMs: number | null;
  readonly rate: {
    readonly requests: number;
    readonly perMs: number;
    readonly burst: number;
  } | null;
  readonly auditReads?: boolean;
  /** Names of the only handlers that its jobs may use; null and absent: any. */
  readonly handlers?: readonly string[] | null;
  /** The queue of its jobs that name none; null and absent: the general default. */
  readonly queue?: string | null;
  /** How many jobs may wait at most when it submits one; null and absent: any number. */
  readonly waitingMax?: number | null;
}

/** The state of a key's actor. */
export interface ApiKeyState {
  readonly name: string;
  readonly terms: ApiKeyTerms;
  /** Its creator: a key's name, or `jwt:` and a subject. */
  readonly by: string;
  /** Null: it is valid. */
  readonly revokedAtMs: number | null;
}

/** A key's messages. */
export type ApiKeyMessage =
  /** Creates a new key in place of a revoked one. */
  | { readonly kind: "make"; readonly terms: ApiKeyTerms; readonly by: string }
  | { readonly kind: "change"; readonly changes: Partial<Omit<ApiKeyTerms, "sha256">> }
  | { readonly kind: "revoke" };

/** A key's answers; `held`: it is valid, so no other can be created; `revoked`: it can't be changed any more. */
export type ApiKeyReply = { readonly kind: "done" | "held" | "revoked" };

/** `Snapshot.kind` of a key. */
export const API_KEY_KIND = "key";
/** The end of every key's id. Jobs never had ids that end like those of calendars, and no calendar's name has a slash. */
const API_KEY_ID_SUFFIX = "/key@calendar";
/** The label of every key, revoked ones included. */
export const LABEL_API_KEY = "kept=key";
/** How long a revoked key is kept, ms: longer than any node goes without reading it again. */
export const API_KEY_KEPT_MS = 86_400_000;

/** The actor of the key `name`; throws `InvariantError` when it cannot be one. */
export function apiKeyActorId(name: string): ActorId {
  return actorId(`${name}${API_KEY_ID_SUFFIX}`);
}

export const apiKeyBehaviour: Behaviour<ApiKeyState, ApiKeyMessage, ApiKeyReply, never> = {
  kind: API_KEY_KIND,
  decode: decodeApiKey,
  encode: (state) => ({ head: encodeHead(state), index: indexingOf(state) }),
  receive: (state, message, { nowMs }) => {
    if (message.kind === "make") {
      if (state.revokedAtMs === null) return answer(state, "held");
      const { terms, by } = message;
      return changed({ ...state, terms, by, revokedAtMs: null });
    }
    if (state.revokedAtMs !== null) return answer(state, "revoked");
    if (message.kind === "revoke") return changed({ ...state, revokedAtMs: nowMs });
    return changed({ ...state, terms: { ...state.terms, ...message.changes } });
  },
};

/** The draft of a key that is created for the first time, at `nowMs`. */
export function draftOfApiKey(
  state: Omit<ApiKeyState, "revokedAtMs">,
  nowMs: number,
): Omit<Draft, "shard"> {
  const made: ApiKeyState = { ...state, revokedAtMs: null };
  return {
    id: apiKeyActorId(state.name),
    kind: API_KEY_KIND,
    createdAtMs: nowMs,
    head: encodeHead(made),
    body: encodeBody(made),
    index: indexingOf(made),
  };
}

/** Reads a key's snapshot; throws a `corrupt` fault. */
export function decodeApiKey({ id, head, body }: Snapshot): ApiKeyState {
  return decoded(id, "a key", () => {
    const { name, terms, by } = JSON.parse(body);
    const { revokedAtMs } = JSON.parse(head);
    withFields(terms, TERMS_FIELDS);
    // A key that has lost the field must not be taken for one with all namespaces.
    const sound = typeof name === "string" && /^[0-9a-f]{64}$/.test(terms.sha256) &&
      terms.namespaces !== undefined && (revokedAtMs === null || typeof revokedAtMs === "number");
    if (!sound) throw new TypeError("a field is missing");
    return { name, terms, by, revokedAtMs };
  });
}

const TERMS_FIELDS = {
  scopes: "array",
  namespaces: "array?",
  expiresMs: "number?",
  rate: "object?",
  handlers: "array?",
} as const;

function answer(
  state: ApiKeyState,
  kind: ApiKeyReply["kind"],
): Step<ApiKeyState, ApiKeyReply, never> {
  return { state, reply: { kind }, effects: [] };
}

function changed(state: ApiKeyState): Step<ApiKeyState, ApiKeyReply, never> {
  return { ...answer(state, "done"), carries: { body: encodeBody(state) } };
}

function encodeHead({ revokedAtMs }: ApiKeyState): string {
  return JSON.stringify({ revokedAtMs });
}

function encodeBody({ name, terms, by }: ApiKeyState): string {
  return JSON.stringify({ name, terms, by });
}

function indexingOf({ revokedAtMs }: ApiKeyState): Indexing {
  return passiveIndexing(API_KEY_KIND, {
    expireAtMs: revokedAtMs === null ? null : revokedAtMs + API_KEY_KEPT_MS,
    labels: [LABEL_API_KEY],
  });
}
