/**
 * Writes: how each write of a batch changes the tables. Runs inside the engine's transaction.
 *
 * Keeps store.S1 (epochs are compared before anything else), store.S2, store.S3, store.S8, and store.S6: the row, its
 * postings, its two partial indexes and its term counts change together or not at all.
 * @module
 */
import { unreachable } from "../../../fault.ts";
import type { ShardId } from "../../../ids.ts";
import { JOURNAL_LINES_MAX } from "../../../limits.ts";
import type { Draft, Indexing } from "../../../snapshot.ts";
import { claimOf, haveSameShape, insertedBy } from "../../batch.ts";
import type { Append, Transition, Write, WriteOutcome } from "../../port.ts";
import type { Database, Row, Statement } from "./database.ts";
import type { TimeIndex } from "./time_index.ts";
import type { Postings } from "./postings.ts";
import { laneColumn, SPACE, type Terms, toColumn } from "./terms.ts";

/** Longer bodies are stored separately from their rows, so that a transition doesn't write them again. */
const BODY_INLINE_CHARS = 256;

const APPLIED: WriteOutcome = { kind: "applied" };
const EXISTS: WriteOutcome = { kind: "exists" };
const MISSING: WriteOutcome = { kind: "missing" };

/** What the writer needs besides the tables. */
export interface WriteContext {
  readonly terms: Terms;
  readonly marks: TimeIndex;
  readonly postings: Postings;
  /** The stored epoch of a shard. */
  epochOf(shard: ShardId): number;
}

/** The terms of an indexing, for actors of one kind. */
interface Shape {
  readonly index: Indexing;
  readonly kind: number;
  /** As in an actor's row. */
  readonly lane: number;
  readonly tally: number;
  readonly labels: readonly number[];
  readonly labelsColumn: string;
}

/** Applies writes, and gives inserts their serials. */
export class Writer {
  readonly #insertActor: Statement;
  readonly #insertBody: Statement;
  readonly #updateBody: Statement;
  readonly #deleteBody: Statement;
  readonly #updateActor: Statement;
  readonly #updateHead: Statement;
  readonly #findActor: Statement;
  readonly #lastLine: Statement;
  readonly #addLine: Statement;
  readonly #trimLines: Statement;
  readonly #lastSeq: Statement;
  readonly #context: WriteContext;
  #nextSeq = 1;
  /** Of the batch's last write, and most often of the next. Terms may be deleted between batches. */
  #shape: Shape | undefined;
  #parsed: { readonly column: string; readonly labels: readonly number[] } | undefined;

  constructor(database: Database, context: WriteContext) {
    this.#context = context;
    this.#insertActor = database.prepare(
      "INSERT INTO actor VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT(id) DO NOTHING",
    );
    this.#insertBody = database.prepare("INSERT INTO body VALUES(?, ?)");
    this.#updateBody = database.prepare("UPDATE actor SET body = ? WHERE seq = ?");
    this.#deleteBody = database.prepare("DELETE FROM body WHERE seq = ?");
    this.#updateActor = database.prepare(
      `UPDATE actor SET version = ?, lane = ?, rank = ?, wake = ?, expire = ?, tally = ?,
       labels = ?, head = ? WHERE seq = ?`,
    );
    this.#updateHead = database.prepare("UPDATE actor SET version = ?, head = ? WHERE seq = ?");
    this.#findActor = database.prepare(
      "SELECT seq, version, kind, lane, rank, wake, expire, tally, labels FROM actor WHERE id = ?",
    );
    this.#lastLine = database.prepare("SELECT max(n) FROM journal WHERE seq = ? AND stream = ?");
    this.#addLine = database.prepare("INSERT INTO journal VALUES(?, ?, ?, ?)");
    this.#trimLines = database.prepare(
      "DELETE FROM journal WHERE seq = ? AND stream = ? AND n <= ?",
    );
    this.#lastSeq = database.prepare(
      "SELECT max(ifnull((SELECT max(seq) FROM actor), 0), " +
        "ifnull((SELECT value FROM meta WHERE key = 'lastSeq'), 0))",
    );
    this.reload();
  }

  /** The serial of the last insert. Serials of deleted actors are not reused. */
  get lastSeq(): number {
    return this.#nextSeq - 1;
  }

  /** Reads the next serial again. */
  reload(): void {
    this.#nextSeq = Number(this.#lastSeq.get()?.[0] ?? 0) + 1;
  }

  /** Applies a batch, write by write, in order (store.S5). */
  apply(batch: readonly Write[]): WriteOutcome[] {
    const before = this.#nextSeq;
    this.#shape = undefined;
    const outcomes = batch.map((write) => this.#write(write));
    if (this.#nextSeq > before) this.#context.marks.flush(this.lastSeq);
    this.#context.postings.flush();
    this.#context.terms.flush();
    return outcomes;
  }

  #write(write: Write): WriteOutcome {
    const claim = claimOf(write);
    if (claim !== undefined) {
      const epoch = this.#context.epochOf(claim.shard);
      if (epoch !== claim.epoch) return { kind: "fenced", epoch }; // (store.S1)
    }
    if (write.kind === "insert") {
      const { draft, version } = insertedBy(write);
      return this.#insert(draft, version);
    }
    const row = this.#findActor.get(write.id);
    if (row === undefined) return MISSING;
    switch (write.kind) {
      case "transition": {
        const outcome = this.#move(row, write);
        if (write.carries !== undefined && outcome === APPLIED) {
          this.#carry(row[0] as number, write);
        }
        return outcome;
      }
      case "append":
        return this.#append(row[0] as number, write);
      default:
        return unreachable(write);
    }
  }

  #insert(draft: Draft, version = 1): WriteOutcome {
    const { terms, marks, postings } = this.#context;
    const { index } = draft;
    const kind = this.#shape !== undefined && terms.word(this.#shape.kind) === draft.kind
      ? this.#shape.kind
      : terms.intern(draft.kind, { space: SPACE.kind, scope: 0 });
    const { lane, tally, labels, labelsColumn } = this.#shapeOf(index, kind);
    const seq = this.#nextSeq;
    const { wakeAtMs: wake, expireAtMs: expire, rank } = index;
    const apart = draft.body.length > BODY_INLINE_CHARS;
    const added = this.#insertActor.run(
      seq,
      draft.id,
      kind,
      version,
      lane,
      rank,
      wake,
      expire,
      draft.createdAtMs,
      tally,
      labelsColumn,
      draft.head,
      apart ? null : draft.body,
    );
    if (added === 0) return EXISTS; // (store.S3)
    this.#nextSeq++;
    if (apart) this.#insertBody.run(seq, draft.body);
    for (const label of labels) {
      postings.add(label, seq);
      terms.use(label, 1);
    }
    for (const term of [kind, Math.abs(lane), tally]) terms.use(term, 1);
    marks.note(draft.createdAtMs);
    return APPLIED;
  }

  #move(row: Row, write: Transition): WriteOutcome {
    const [seq, version, kind, oldLane, rank, wake, expire, oldTally, oldLabels] = row;
    if (version !== write.expectedVersion) { // (store.S2)
      return { kind: "conflict", version: version as number };
    }
    const { index, expectedVersion, skippedVersions = 0 } = write;
    const nextVersion = expectedVersion + 1 + skippedVersions;
    const shape = this.#shapeOf(index, kind as number);
    const { lane, tally, labelsColumn: labels } = shape;
    const same = lane === oldLane && tally === oldTally && labels === oldLabels &&
      rank === index.rank && wake === index.wakeAtMs && expire === index.expireAtMs;
    if (same) {
      this.#updateHead.run(nextVersion, write.head, seq as number);
      return APPLIED;
    }
    this.#updateActor.run(
      nextVersion,
      lane,
      index.rank,
      index.wakeAtMs,
      index.expireAtMs,
      tally,
      labels,
      write.head,
      seq as number,
    );
    this.#recount(Math.abs(oldLane as number), Math.abs(lane));
    this.#recount(oldTally as number, tally);
    if (labels !== oldLabels) {
      this.#repost(seq as number, { from: oldLabels as string, to: shape.labels });
    }
    return APPLIED;
  }

  /** Applies the further writes of an applied transition (store.S8). */
  #carry(seq: number, { carries = {} }: Transition): void {
    const { body, inserts = [], lines, droppedJournals = [] } = carries;
    if (body !== undefined) {
      const apart = body.length > BODY_INLINE_CHARS;
      this.#updateBody.run(apart ? null : body, seq);
      this.#deleteBody.run(seq);
      if (apart) this.#insertBody.run(seq, body);
    }
    for (const draft of inserts) this.#insert(draft);
    if (lines !== undefined) this.#append(seq, { stream: lines.stream, lines: lines.texts });
    for (const stream of droppedJournals) this.#trimLines.run(seq, stream, Number.MAX_SAFE_INTEGER);
  }

  #append(seq: number, write: Pick<Append, "stream" | "lines">): WriteOutcome {
    const last = Number(this.#lastLine.get(seq, write.stream)?.[0] ?? 0);
    let n = last;
    for (const line of write.lines) this.#addLine.run(seq, write.stream, ++n, toColumn(line));
    if (n > JOURNAL_LINES_MAX) this.#trimLines.run(seq, write.stream, n - JOURNAL_LINES_MAX);
    return APPLIED;
  }

  #shapeOf(index: Indexing, kind: number): Shape {
    if (this.#shape?.kind === kind && haveSameShape(index, this.#shape.index)) return this.#shape;
    const { terms } = this.#context;
    const lane = laneColumn(terms.intern(index.lane, { space: SPACE.lane, scope: 0 }), index.lane);
    const tally = terms.intern(index.tally, { space: SPACE.tally, scope: kind });
    const place = { space: SPACE.label, scope: kind };
    const labels = index.labels.map((label) => terms.intern(label, place));
    return this.#shape = { index, kind, lane, tally, labels, labelsColumn: labels.join(",") };
  }

  #recount(from: number, to: number): void {
    if (from === to) return;
    this.#context.terms.use(from, -1);
    this.#context.terms.use(to, 1);
  }

  #repost(seq: number, change: { from: string; to: readonly number[] }): void {
    const { postings, terms } = this.#context;
    if (this.#parsed?.column !== change.from) {
      this.#parsed = { column: change.from, labels: parseLabels(change.from) };
    }
    const from = this.#parsed.labels;
    for (const label of from) {
      if (change.to.includes(label)) continue;
      postings.remove(label, seq);
      terms.use(label, -1);
    }
    for (const label of change.to) {
      if (from.includes(label)) continue;
      postings.add(label, seq);
      terms.use(label, 1);
    }
  }
}

/** The terms in an actor's `labels` column. */
export function parseLabels(column: string): number[] {
  return column === "" ? [] : column.split(",").map(Number);
}
