/**
 * Commit: a batch of writes as one statement, and its outcomes.
 *
 * Intuition: one statement is one transaction without BEGIN. It takes one round trip, works through any pooler, and
 * hardly ever outlives its node (stall_watch.ts). The functions in sql/write.sql treat many writes at once, so the
 * batch is cut into rounds of inserts, then transitions, then appends. A round ends where that order would change a
 * result (store.S5); most batches are one round.
 * @module
 */
import { claimOf, insertedBy } from "../batch.ts";
import type { ShardId } from "../../ids.ts";
import { JOURNAL_LINES_MAX } from "../../limits.ts";
import { hasKey, type Indexing } from "../../snapshot.ts";
import type { Append, Insert, Transition, Write, WriteOutcome } from "../port.ts";
import { escaped, FIELD, ROW, RowWriter } from "./codec.ts";

const APPLIED: WriteOutcome = { kind: "applied" };
const EXISTS: WriteOutcome = { kind: "exists" };
const MISSING: WriteOutcome = { kind: "missing" };

/** The order of the kinds of writes within a round. */
const PHASES = { insert: 0, transition: 1, append: 2 } as const;
/** The ranks in the table `front` that stand for all lanes with keys, and for expiry. */
const KEYED_RANK = -1;
const EXPIRY_RANK = -2;
/** In the answer of `store_begin`: the epoch is the stored one. */
const CURRENT = -1;

/** The places in the batch of the writes of one function call; all are of one kind. */
type Step = readonly number[];

/** The calls for `batch`, in their order. */
function stepsOf(batch: readonly Write[]): Step[] {
  const steps: number[][] = [];
  let round: number[][] = [];
  /** The last phase of this round that touches an id. */
  const touched = new Map<string, number>();
  let carriesInserts = false;
  batch.forEach((write, at) => {
    const phase = PHASES[write.kind];
    const id = write.kind === "insert" ? write.draft.id : write.id;
    const carried = write.kind === "transition" ? write.carries?.inserts : undefined;
    const fits = write.kind === "append" || (
      (touched.get(id) ?? -1) < phase &&
      // Serials follow the order of the batch.
      !(write.kind === "insert" && carriesInserts) &&
      !carried?.some((draft) => touched.has(draft.id))
    );
    if (at === 0 || !fits) {
      round = [[], [], []];
      steps.push(...round);
      touched.clear();
      carriesInserts = false;
    }
    round[phase]?.push(at);
    touched.set(id, phase);
    for (const draft of carried ?? []) {
      touched.set(draft.id, phase);
      carriesInserts = true;
    }
  });
  return steps.filter((step) => step.length > 0);
}

/** The statement for one batch. */
export class Commit {
  readonly text: string;
  readonly values: unknown[] = [];
  readonly #batch: readonly Write[];
  readonly #steps: readonly Step[];
  readonly #rows = new RowWriter();
  /** The pairs of shard and epoch that the writes claim, by shard, which is the order in which fences are locked. */
  readonly #claims: readonly { readonly shard: ShardId; readonly epoch: number }[];
  /** For each write with an epoch, the place of its claim, from 1. */
  readonly #claimOf: number[] = [];
  /** The earliest time that is written, by lane and rank. */
  readonly #fronts = new Map<string, Map<number, number>>();

  /** `schema` is quoted. `replicated`: the commit fails unless the server makes it wait for a standby. */
  constructor(
    batch: readonly Write[],
    { schema, replicated }: { readonly schema: string; readonly replicated: boolean },
  ) {
    this.#batch = batch;
    this.#steps = stepsOf(batch);
    this.#claims = this.#numberClaims();
    const calls = this.#steps.map((step) => `${schema}.${this.#callOf(step)}`);
    const begin = this.#parameters(
      `{${this.#claims.map(({ shard }) => shard)}}`,
      `{${this.#claims.map(({ epoch }) => epoch)}}`,
      this.#frontRows(),
      replicated,
    );
    const select = `select to_json(stale), ${calls} from ${schema}.store_begin(${begin}) stale`;
    this.text = this.#withDrops(select, schema);
  }

  /**
   * Adds the deletion of journals for the transitions that `select` doesn't refuse. That is no function of the schema,
   * because nodes of 0.3.0 would not start after a migration.
   */
  #withDrops(select: string, schema: string): string {
    const drops = this.#steps.flatMap((places, step) =>
      places.map((at) => this.#batch[at] as Write).flatMap((write) => {
        if (write.kind !== "transition") return [];
        const streams = write.carries?.droppedJournals ?? [];
        return streams.map((stream) => ({ step, id: write.id, stream: escaped(stream) }));
      })
    );
    if (drops.length === 0) return select;
    const answers = this.#steps.map((_, step) => `answer_${step}`);
    // `offset 0` makes each journal a look-up in the index, whatever the statistics say.
    return `with done (stale, ${answers}) as materialized (${select}), dropped as (
      delete from ${schema}.journal where ctid = any (array(
        select line.ctid
        from done, json_to_recordset(${this.#parameters(JSON.stringify(drops))})
          d (step int4, id text, stream text),
          lateral (
            select ctid from ${schema}.journal
            where serial = (select serial from ${schema}.actor where id = d.id) and stream = d.stream
            offset 0
          ) line
        where (array[${answers}])[d.step + 1] -> d.id is null
      ))
    ) select * from done`;
  }

  /** The outcomes in the order of the batch, from the row that the statement returned. */
  outcomes([stale, ...answers]: readonly unknown[]): WriteOutcome[] {
    const outcomes = new Array<WriteOutcome>(this.#batch.length).fill(APPLIED);
    this.#steps.forEach((step, index) => {
      const answer = answers[index];
      if (answer === null) return;
      const listed = new Map(
        Array.isArray(answer) ? answer.map((id) => [id, null]) : Object.entries(answer as object),
      );
      for (const at of step) {
        const write = this.#batch[at] as Write;
        if (write.kind === "insert") {
          if (!listed.has(write.draft.id)) outcomes[at] = EXISTS;
          continue;
        }
        const version: number | null | undefined = listed.get(write.id);
        if (version === null) outcomes[at] = MISSING;
        else if (version !== undefined) outcomes[at] = { kind: "conflict", version };
      }
    });
    this.#claimOf.forEach((claim, at) => {
      const epoch = (stale as number[])[claim - 1] as number;
      if (epoch !== CURRENT) outcomes[at] = { kind: "fenced", epoch };
    });
    return outcomes;
  }

  #numberClaims(): { shard: ShardId; epoch: number }[] {
    const owned: { shard: ShardId; epoch: number; at: number }[] = [];
    this.#batch.forEach((write, at) => {
      const claim = claimOf(write);
      if (claim !== undefined) owned.push({ shard: claim.shard, epoch: claim.epoch, at });
    });
    const claims: typeof owned = [];
    for (const one of owned.sort((a, b) => a.shard - b.shard || a.epoch - b.epoch)) {
      const last = claims.at(-1);
      if (last?.shard !== one.shard || last.epoch !== one.epoch) claims.push(one);
      this.#claimOf[one.at] = claims.length;
    }
    return claims;
  }

  #callOf(step: Step): string {
    switch ((this.#batch[step[0] as number] as Write).kind) {
      case "insert":
        return this.#insertCall(step);
      case "transition":
        return `store_move(stale, ${this.#parameters(...this.#moves(step), JOURNAL_LINES_MAX)})`;
      case "append":
        return `store_append(stale, ${this.#parameters(this.#appends(step), JOURNAL_LINES_MAX)})`;
    }
  }

  /** The functions know no epochs, so the statement leaves out the inserts that are fenced (store.S1). */
  #insertCall(step: Step): string {
    const receipts = step.map((at) => (this.#batch[at] as Insert).receipt ?? "null");
    let rows = this.#parameters(this.#inserts(step));
    let numbers = receipts.some((one) => one !== "null") && this.#parameters(`{${receipts}}`);
    if (step.some((at) => this.#claimOf[at] !== undefined)) {
      const claims = this.#parameters(`{${step.map((at) => this.#claimOf[at] ?? "null")}}`);
      const unfenced = (items: string) =>
        `array(
        select item from unnest(${items}, ${claims}::int4[]) with ordinality i (item, claim, place)
        where claim is null or stale[claim] = ${CURRENT} order by place
      )`;
      rows = `array_to_string(${unfenced(`string_to_array(${rows}, '${ROW}')`)}, '${ROW}')`;
      numbers &&= unfenced(`${numbers}::int8[]`);
    }
    return numbers ? `store_insert_received(${rows}, ${numbers})` : `store_insert(${rows})`;
  }

  #inserts(step: Step): string {
    return step.map((at) => {
      const { draft, version } = insertedBy(this.#batch[at] as Insert);
      this.#noteFronts(draft.index);
      return this.#rows.draft(draft, version);
    }).join(ROW);
  }

  #moves(step: Step): [rows: string, carried: string | null] {
    const carried: object[] = [];
    const rows = step.map((at) => {
      const write = this.#batch[at] as Transition;
      const { id, expectedVersion, skippedVersions, index, head, carries } = write;
      this.#noteFronts(index);
      if (carries !== undefined) {
        const { body, inserts = [], lines } = carries;
        for (const draft of inserts) this.#noteFronts(draft.index);
        carried.push({
          id,
          body: body && escaped(body),
          drafts: inserts.map((draft) => this.#rows.draft(draft)).join(ROW) || null,
          stream: lines && escaped(lines.stream),
          lines: lines?.texts.map(escaped),
        });
      }
      return `${id}\x1f${this.#claimOf[at]}\x1f${expectedVersion}` +
        `\x1f${this.#rows.indexing(index)}\x1f${escaped(head)}` +
        (skippedVersions === undefined ? "" : `\x1f${skippedVersions}`);
    });
    return [rows.join(ROW), carried.length === 0 ? null : JSON.stringify(carried)];
  }

  #appends(step: Step): string {
    return JSON.stringify(step.map((at) => {
      const { id, stream, lines } = this.#batch[at] as Append;
      return { id, claim: this.#claimOf[at], stream: escaped(stream), lines: lines.map(escaped) };
    }));
  }

  /** A front that is too early does no harm, so writes that will be refused count, too. */
  #noteFronts({ wakeAtMs, expireAtMs, lane, rank }: Indexing): void {
    if (expireAtMs !== null) this.#noteFront("", EXPIRY_RANK, expireAtMs);
    if (wakeAtMs === null) return;
    if (hasKey(lane)) this.#noteFront("", KEYED_RANK, wakeAtMs);
    else this.#noteFront(lane, rank, wakeAtMs);
  }

  #noteFront(lane: string, rank: number, ms: number): void {
    let ranks = this.#fronts.get(lane);
    if (ranks === undefined) this.#fronts.set(lane, ranks = new Map());
    if (ms < (ranks.get(rank) ?? Infinity)) ranks.set(rank, ms);
  }

  /** Never empty: see `store_begin`. */
  #frontRows(): string {
    if (this.#fronts.size === 0) this.#noteFront("", EXPIRY_RANK, Number.MAX_SAFE_INTEGER);
    return [...this.#fronts].flatMap(([lane, ranks]) =>
      [...ranks].map(([rank, ms]) => [escaped(lane), rank, ms].join(FIELD))
    ).join(ROW);
  }

  /** Adds values to the statement, and returns their placeholders. */
  #parameters(...values: unknown[]): string {
    return values.map((value) => `$${this.values.push(value)}`).join();
  }
}
