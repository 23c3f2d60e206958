/**
 * BatchPlan: decides the outcomes of a batch from what is stored, and collects what must be written.
 *
 * An actor that several writes change is written once, as the last of them leaves it.
 * Not here: the transaction (writes.ts).
 * @module
 */
import { claimOf, insertedBy } from "../batch.ts";
import { Fault } from "../../fault.ts";
import type { ActorId, ShardId } from "../../ids.ts";
import { utf8Bytes } from "../../json/text.ts";
import { JOURNAL_LINES_MAX } from "../../limits.ts";
import type { Draft } from "../../snapshot.ts";
import type { Transition, Write, WriteOutcome } from "../port.ts";
import { CountChanges, type Counted } from "./counts.ts";
import {
  type ActorDocument,
  type IndexFields,
  indexFields,
  type LineDocument,
  lineId,
} from "./documents.ts";
import { ACTOR_BYTES_MAX } from "./limits.ts";

/** What a batch must know of a stored actor. */
export type KnownActor = Counted & Pick<ActorDocument, "_id" | "v" | "j">;
/** The projection that reads it. */
export const KNOWN_FIELDS = { k: 1, t: 1, a: 1, v: 1, j: 1 } as const;

/** An actor as the writes so far leave it. */
interface Planned {
  known: KnownActor;
  /** Present if the batch inserts it. */
  readonly draft?: Draft;
  /** The fields to write. */
  fields: Partial<Pick<ActorDocument, "v" | "h" | "b" | "j">>;
  index?: IndexFields;
}

/** The change of a stored actor. */
export interface ActorUpdate {
  readonly id: ActorId;
  readonly update: { $set: Partial<ActorDocument>; $unset?: { w?: true; x?: true } };
}

const APPLIED: WriteOutcome = { kind: "applied" };

/** The ids of all actors that `batch` may change or insert. */
export function idsIn(batch: readonly Write[]): Set<ActorId> {
  const ids = new Set<ActorId>();
  for (const write of batch) {
    ids.add(write.kind === "insert" ? write.draft.id : write.id);
    if (write.kind !== "transition") continue;
    for (const { id } of write.carries?.inserts ?? []) ids.add(id);
  }
  return ids;
}

export class BatchPlan {
  readonly outcomes: readonly WriteOutcome[];
  readonly counts = new CountChanges();
  lines: LineDocument[] = [];
  /** For journals that have grown too long: from the id before their first line to that of the last one to delete. */
  readonly trims = new Map<string, string>();
  /** The same for journals that are deleted. That comes first, because new lines could have the ids of theirs. */
  readonly drops = new Map<string, string>();
  readonly #stored: ReadonlyMap<ActorId, KnownActor>;
  readonly #planned = new Map<ActorId, Planned>();

  constructor(
    batch: readonly Write[],
    stored: { readonly actors: readonly KnownActor[]; epochOf(shard: ShardId): number },
  ) {
    this.#stored = new Map(stored.actors.map((actor) => [actor._id, actor]));
    this.outcomes = batch.map((write) => {
      const claim = claimOf(write);
      if (claim !== undefined) {
        const epoch = stored.epochOf(claim.shard);
        if (epoch !== claim.epoch) return { kind: "fenced", epoch }; // (store.S1)
      }
      if (write.kind === "insert") {
        const { draft, version } = insertedBy(write);
        return this.#insert(draft, version);
      }
      const known = this.#known(write.id);
      if (known === undefined) return { kind: "missing" };
      if (write.kind === "transition") return this.#move(known, write);
      this.#append(this.#plan(known), write.stream, write.lines);
      return APPLIED;
    });
  }

  /** The new actors in the order of their insertion; their serials are still 0. */
  inserts(): ActorDocument[] {
    const documents: ActorDocument[] = [];
    for (const { known, draft, fields, index } of this.#planned.values()) {
      if (draft === undefined) continue;
      const { id: _id, kind: k, shard: s, createdAtMs: c, head: h, body: b } = draft;
      documents.push(Object.assign({ _id, n: 0, k, s, v: known.v, c, h, b }, index, fields));
    }
    return documents;
  }

  updates(): ActorUpdate[] {
    const updates: ActorUpdate[] = [];
    for (const [id, { draft, fields, index }] of this.#planned) {
      if (draft !== undefined) continue;
      const update: ActorUpdate["update"] = { $set: { ...fields, ...index } };
      if (index !== undefined && index.w === undefined) update.$unset = { w: true };
      if (index !== undefined && index.x === undefined) (update.$unset ??= {}).x = true;
      updates.push({ id, update });
    }
    return updates;
  }

  #known(id: ActorId): KnownActor | undefined {
    return this.#planned.get(id)?.known ?? this.#stored.get(id);
  }

  #plan(known: KnownActor): Planned {
    let planned = this.#planned.get(known._id);
    if (planned === undefined) this.#planned.set(known._id, planned = { known, fields: {} });
    return planned;
  }

  #insert(draft: Draft, version = 1): WriteOutcome {
    if (this.#known(draft.id) !== undefined) return { kind: "exists" }; // (store.S3)
    checkSize(draft.id, draft);
    const index = indexFields(draft.index);
    const known = { _id: draft.id, k: draft.kind, v: version, t: index.t, a: index.a };
    this.#planned.set(draft.id, { known, draft, fields: {}, index });
    this.counts.count(known, 1);
    return APPLIED;
  }

  #move(before: KnownActor, write: Transition): WriteOutcome {
    if (before.v !== write.expectedVersion) return { kind: "conflict", version: before.v }; // (store.S2)
    const { body, inserts = [], lines, droppedJournals } = write.carries ?? {};
    checkSize(write.id, { head: write.head, body: body ?? "" });
    const planned = this.#plan(before);
    const index = planned.index = indexFields(write.index);
    const v = before.v + 1 + (write.skippedVersions ?? 0);
    planned.known = { ...before, v, t: index.t, a: index.a };
    planned.fields.v = planned.known.v;
    planned.fields.h = write.head;
    if (body !== undefined) planned.fields.b = body;
    this.counts.count(before, -1);
    this.counts.count(planned.known, 1);
    for (const draft of inserts) this.#insert(draft); // (store.S8)
    if (lines !== undefined) this.#append(planned, lines.stream, lines.texts);
    if (droppedJournals !== undefined) this.#drop(planned, droppedJournals);
    return APPLIED;
  }

  #append(planned: Planned, stream: string, texts: readonly string[]): void {
    const { _id: id, j: journals = [] } = planned.known;
    const ends = new Map(journals);
    let last = ends.get(stream) ?? 0;
    for (const text of texts) this.lines.push({ _id: lineId(id, stream, ++last), text });
    if (last > JOURNAL_LINES_MAX) {
      this.trims.set(lineId(id, stream, 0), lineId(id, stream, last - JOURNAL_LINES_MAX));
    }
    planned.fields.j = [...ends.set(stream, last)];
    planned.known = { ...planned.known, j: planned.fields.j };
  }

  #drop(planned: Planned, streams: readonly string[]): void {
    const { _id: id, j: journals } = planned.known;
    if (journals === undefined) return;
    const ends = new Map(journals);
    for (const stream of streams.filter((one) => ends.has(one))) {
      const [before, last] = [lineId(id, stream, 0), lineId(id, stream, ends.get(stream)!)];
      if (!this.drops.has(before)) this.drops.set(before, last);
      this.lines = this.lines.filter(({ _id }) => _id < before || _id > last);
      this.trims.delete(before);
      ends.delete(stream);
    }
    planned.fields.j = [...ends];
    planned.known = { ...planned.known, j: planned.fields.j };
  }
}

/** A `corrupt` fault is that of one write: the others of its batch are sent again (group_commit.ts). */
function checkSize(id: ActorId, { head, body }: Pick<Draft, "head" | "body">): void {
  if (3 * (head.length + body.length) <= ACTOR_BYTES_MAX) return;
  const bytes = utf8Bytes(head) + utf8Bytes(body);
  if (bytes <= ACTOR_BYTES_MAX) return;
  const message =
    `${id} has ${bytes} bytes, and at most ${ACTOR_BYTES_MAX} fit into a MongoDB document`;
  throw new Fault("store.apply", "corrupt", { message });
}
