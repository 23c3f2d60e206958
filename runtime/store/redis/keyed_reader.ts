/**
 * KeyedReader: lists and reads the lanes with keys (lua/keyed_read.lua), and merges the answers of storage groups.
 * @module
 */
import { Buffer } from "node:buffer";
import type { ActorId, ShardId } from "../../ids.ts";
import { REDIS_KEYED_VISITS_MAX } from "../../limits.ts";
import { type DueEntry, RANK_MAX } from "../../snapshot.ts";
import type { DueFilter, KeyedLanesQuery, LanesPage, ManyLanesQuery, Store } from "../port.ts";
import { byWake, type Due } from "./due_parts.ts";
import { allOf, type GroupMapping } from "./group_mapping.ts";
import type { StorageGroup } from "./storage_group.ts";

const TEXT = new TextDecoder();
/** Scripts of a repair that is over too soon to be noticed. */
const SILENT_REPAIRS_MAX = 40;
const START = { rank: RANK_MAX, wakeAtMs: 0 };

/** Runs the script in one storage group. */
type Ask = (what: "groups" | "lanes" | "entries", ...args: unknown[]) => Promise<unknown>;

export class KeyedReader {
  #hasWarned = false;

  constructor(
    private readonly groups: readonly Pick<StorageGroup, "readKeyed">[],
    private readonly spread: GroupMapping,
    private readonly readAlone: Store["dueInLane"],
    private readonly warn: (message: string) => void,
  ) {}

  /** A page of the groups of lanes; `after` is empty for the first. */
  async laneGroups(after: string, limit: number): Promise<LanesPage> {
    const answers = await this.#inAll(
      "lanes",
      { untilMs: 0 },
      (ask) => ask("groups", after || false, limit),
    );
    return mergedPage(answers, (group) => `${group}/`);
  }

  /** See `Store.keyedLanes`. */
  async lanes({ group, after, limit, ...due }: KeyedLanesQuery): Promise<LanesPage> {
    const each = Math.ceil(limit / this.groups.length);
    const answers = await this.#inAll(
      "keyedLanes",
      due,
      (ask) => ask("lanes", group, after ?? false, each),
    );
    return mergedPage(answers, (lane) => lane);
  }

  /** See `Store.dueInLanes`. */
  async entries({ lanes, ...due }: ManyLanesQuery): Promise<(readonly DueEntry[])[]> {
    const parts = await this.#inAll("dueInLanes", due, (ask) => entriesOf(lanes, ask));
    return await Promise.all(
      lanes.map((one, at) =>
        parts.some((part) => part[at] === undefined)
          ? this.readAlone({ ...one, ...due })
          : parts.flatMap((part) => part[at]!)
            .sort((one, other) => other.entry.rank - one.entry.rank || byWake(one, other))
            .slice(0, one.limit).map(({ entry }) => entry)
      ),
    );
  }

  #inAll<Answer>(
    op: string,
    { untilMs, shards }: DueFilter,
    read: (ask: Ask) => Promise<Answer>,
  ): Promise<Answer[]> {
    const { groups, spread } = this;
    const parts: readonly { group: number; items: readonly ShardId[] | false }[] =
      shards === undefined || shards.length === spread.shards
        ? groups.map((_, group) => ({ group, items: false }))
        : spread.parts(shards, (shard) => spread.ofShard(shard));
    const answers = parts.map(({ group, items }) =>
      read((what, ...args) =>
        this.#whenRepaired(group, op, [what, REDIS_KEYED_VISITS_MAX, untilMs, items, ...args])
      )
    );
    return allOf(op, answers, { writes: false });
  }

  async #whenRepaired(group: number, op: string, query: readonly unknown[]): Promise<unknown> {
    for (let repairs = 1;; repairs++) {
      const answer = await this.groups[group]!.readKeyed(op, query);
      if (answer !== null) return answer;
      if (repairs < SILENT_REPAIRS_MAX || this.#hasWarned) continue;
      this.#hasWarned = true;
      this.warn(
        "Indexing the jobs that a version before 0.7.0 has stored in Redis, or whose index was " +
          "deleted. Those with a concurrencyKey wait until that is done; " +
          "other jobs go on, and you needn't do anything.",
      );
    }
  }
}

/** Many lanes take several scripts. Undefined for one that is too much for a script, if only by other shards' entries. */
async function entriesOf(lanes: ManyLanesQuery["lanes"], ask: Ask): Promise<(Due[] | undefined)[]> {
  const found: (Due[] | undefined)[] = [];
  while (found.length < lanes.length) {
    const first = found.length;
    const asked = lanes.slice(first).flatMap((
      { lane, limit, from = START },
    ) => [lane, from.rank, Math.max(0, Math.ceil(from.wakeAtMs)), limit]);
    const [done, text] = await ask("entries", asked) as [number, Uint8Array];
    found.push(...done === 0 ? [undefined] : Array.from({ length: done }, () => []));
    const words = text.length === 0 ? [] : TEXT.decode(text).split(" ");
    for (let at = 0; at < words.length; at += 5) {
      const place = first + Number(words[at]);
      const [rank, wakeAtMs] = [Number(words[at + 1]), Number(words[at + 2])];
      const entry = { id: words[at + 4] as ActorId, wakeAtMs, lane: lanes[place]!.lane, rank };
      found[place]!.push({ entry, age: Number(words[at + 3]) });
    }
  }
  return found;
}

/** The names of all storage groups, as far as each has come. Redis orders them by the bytes of `sortedAs`. */
function mergedPage(answers: readonly unknown[], sortedAs: (name: string) => string): LanesPage {
  const pages = (answers as [Uint8Array | null, ...Uint8Array[]][]).map(([next, ...lanes]) => (
    { lanes: lanes.map((lane) => TEXT.decode(lane)), next: next && TEXT.decode(next) }
  ));
  if (pages.length === 1) return pages[0]!;
  const inOrder = (one: string, other: string) =>
    Buffer.compare(Buffer.from(sortedAs(one)), Buffer.from(sortedAs(other)));
  const [next = null] = pages.flatMap(({ next }) => next ?? []).sort(inOrder);
  const lanes = [...new Set(pages.flatMap(({ lanes }) => lanes))];
  return { lanes: lanes.filter((lane) => next === null || inOrder(lane, next) <= 0), next };
}
