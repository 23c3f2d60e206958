/**
 * Session: a kind of actor that holds a user's session of the dashboard: the user, its end, and its last confirmation
 * by the identity provider. It never wakes.
 *
 * Intuition: every node reads it with each request, so any node may answer, and a session's end takes effect everywhere
 * at once. The provider has to be asked again periodically, by one node only, because refresh tokens can be used once.
 *
 * States: settled → due (time) → being checked (`check`) → settled (`settle`) …; over (`end`, time).
 * Invariants: session.E1. One check at a time, unless its node does not answer within {@link CHECK_MS}. session.E2. An
 * ended session stays ended. session.E3. `sealed` can only be opened with the user's cookie: access to the store gives
 * no session or token.
 *
 * Not here: cookies, groups and their permissions (gateway/auth/oidc/).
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

/** The provider's information about a user. */
export interface SessionFacts {
  /** The provider's own id of the user, which never changes. */
  readonly subject: string;
  /** The user's display name. */
  readonly name: string;
  /** The groups that the configuration uses. */
  readonly groups: readonly string[];
  /** The provider's tokens (session.E3). */
  readonly sealed: string;
}

/** A session. */
export interface SessionState {
  readonly facts: SessionFacts;
  readonly endsAtMs: number;
  /** When the provider confirmed `facts`, ms of the wall clock. */
  readonly confirmedAtMs: number;
  /** When the provider has to be asked again. */
  readonly checkAtMs: number;
  /** A node asks the provider, and has until then to answer; null: none does. */
  readonly checkingUntilMs: number | null;
}

/** A session's messages. */
export type SessionMessage =
  /** A node wants to ask the provider. */
  | { readonly kind: "check" }
  /** The result; `confirmed`: by the provider, else it could not be reached. */
  | {
    readonly kind: "settle";
    readonly facts: SessionFacts;
    readonly checkAtMs: number;
    readonly confirmed: boolean;
  }
  | { readonly kind: "end" };

/** A session's replies; `yours`: ask the provider; `held`: another node does; `fresh`: there is no need. */
export type SessionReply = { readonly kind: "yours" | "held" | "fresh" | "done" | "over" };

/** `Snapshot.kind` of a session. */
export const SESSION_KIND = "session";
/** How long a node has for a check, ms: longer than a provider may take to answer. */
export const CHECK_MS = 30_000;
/** No job's id ends so, as for API keys. */
const ID_SUFFIX = "/session@calendar";

/** The actor of the session whose cookie has the SHA-256 `hash`, in hex. */
export function sessionActorId(hash: string): ActorId {
  return actorId(`${hash}${ID_SUFFIX}`);
}

export const sessionBehaviour: Behaviour<SessionState, SessionMessage, SessionReply, never> = {
  kind: SESSION_KIND,
  decode: decodeSession,
  encode: (state) => ({ head: encodeHead(state), index: indexingOf(state) }),
  receive: (state, message, { nowMs }) => {
    if (nowMs >= state.endsAtMs) return answer(state, "over"); // (session.E2)
    switch (message.kind) {
      case "check": { // (session.E1)
        if (nowMs < state.checkAtMs) return answer(state, "fresh");
        if (nowMs < (state.checkingUntilMs ?? 0)) return answer(state, "held");
        return answer({ ...state, checkingUntilMs: nowMs + CHECK_MS }, "yours");
      }
      case "settle": {
        const { facts, checkAtMs, confirmed } = message;
        const confirmedAtMs = confirmed ? nowMs : state.confirmedAtMs;
        const settled = { ...state, facts, checkAtMs, confirmedAtMs, checkingUntilMs: null };
        return { ...answer(settled, "done"), carries: { body: JSON.stringify(facts) } };
      }
      case "end":
        // Over by every node's clock, also by a slow one.
        return answer({ ...state, endsAtMs: 0, checkingUntilMs: null }, "done");
    }
  },
};

/** The draft of a session that begins at `nowMs`. */
export function draftOfSession(
  id: ActorId,
  begun: Pick<SessionState, "facts" | "endsAtMs" | "checkAtMs">,
  nowMs: number,
): Omit<Draft, "shard"> {
  const state: SessionState = { ...begun, confirmedAtMs: nowMs, checkingUntilMs: null };
  return {
    id,
    kind: SESSION_KIND,
    createdAtMs: nowMs,
    head: encodeHead(state),
    body: JSON.stringify(state.facts),
    index: indexingOf(state),
  };
}

/** Reads a session's snapshot; throws a `corrupt` fault. */
export function decodeSession({ id, head, body }: Snapshot): SessionState {
  return decoded(id, "a session", () => {
    const { endsAtMs, confirmedAtMs, checkAtMs, checkingUntilMs } = withFields(
      JSON.parse(head),
      { endsAtMs: "number", confirmedAtMs: "number", checkAtMs: "number" },
    );
    const { subject, name, groups, sealed } = withFields(
      JSON.parse(body),
      { subject: "string", name: "string", groups: "array", sealed: "string" },
    );
    const facts = { subject, name, groups, sealed };
    return { facts, endsAtMs, confirmedAtMs, checkAtMs, checkingUntilMs };
  });
}

function answer(
  state: SessionState,
  kind: SessionReply["kind"],
): Step<SessionState, SessionReply, never> {
  return { state, reply: { kind }, effects: [] };
}

function encodeHead({ facts: _, ...head }: SessionState): string {
  return JSON.stringify(head);
}

/** It expires at its end. */
function indexingOf({ endsAtMs }: SessionState): Indexing {
  return passiveIndexing(SESSION_KIND, { expireAtMs: endsAtMs });
}
