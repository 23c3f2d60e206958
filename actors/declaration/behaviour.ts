/**
 * The stored declaration of one handler, as a kind of actor. It never wakes and has no effects.
 *
 * Not here: which version wins (declaration.ts).
 * @module
 */
import type { Behaviour } from "../../runtime/actor/behaviour.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import { type Draft, passiveIndexing, type Snapshot } from "../../runtime/snapshot.ts";
import { decoded, withFields } from "../../runtime/unreadable.ts";
import { fingerprint } from "../alert/ids.ts";
import { QUEUE_ID_PREFIX } from "../queue/behaviour.ts";
import { decide, type Declaration, type Owner, type Sighting } from "./declaration.ts";

/** `Snapshot.kind` of a declaration. */
export const DECLARATION_KIND = "declaration";
/** The label by which nodes find them among millions of jobs. */
export const LABEL_DECLARATION = "kept=declaration";
/** How long a declaration outlasts its handler, ms. */
export const DECLARATION_KEPT_MS = 30 * 86_400_000;
/** How often nodes report that a handler still exists, ms. */
export const CONFIRM_EVERY_MS = 86_400_000;

/** Jobs can't have ids with the prefix of queues, and no queue's name has an `@`. */
export function declarationId({ handler, namespaces }: Owner): ActorId {
  return actorId(`${QUEUE_ID_PREFIX}${handler}@declared-${fingerprint(String(namespaces ?? ""))}`);
}

export const declarationBehaviour: Behaviour<Declaration, Sighting, null, never> = {
  kind: DECLARATION_KIND,
  decode: decodeDeclaration,
  encode: (state) => ({
    head: JSON.stringify(state),
    index: passiveIndexing(DECLARATION_KIND, {
      expireAtMs: state.confirmedAtMs + DECLARATION_KEPT_MS,
      labels: [LABEL_DECLARATION],
    }),
  }),
  receive: (before, sighting, { nowMs }) => {
    const after = decide(before, sighting, nowMs);
    const isSame = after === before && nowMs - before.confirmedAtMs < CONFIRM_EVERY_MS;
    return {
      state: isSame ? before : { ...after, confirmedAtMs: nowMs },
      reply: null,
      effects: [],
    };
  },
};

export function draftOfDeclaration(state: Declaration): Omit<Draft, "shard"> {
  return {
    id: declarationId(state),
    kind: DECLARATION_KIND,
    createdAtMs: state.createdAtMs,
    body: "",
    ...declarationBehaviour.encode(state),
  };
}

/** Reads a declaration's snapshot; throws a `corrupt` fault. */
export function decodeDeclaration({ id, head }: Snapshot): Declaration {
  return decoded(id, "a handler's declaration", () =>
    withFields(JSON.parse(head) as Declaration, {
      handler: "string",
      namespaces: "array?",
      version: "string",
      queue: "string?",
      revision: "number",
      replaced: "array",
      createdAtMs: "number",
      confirmedAtMs: "number",
    }));
}
