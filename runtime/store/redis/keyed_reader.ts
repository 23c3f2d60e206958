/**
 * KeyedReader: lists and reads the lanes with keys (lua/keyed_read.lua), and merges the answers of storage groups.
 * @module
 */
import { Buffer } from "node:buffer";
import type { ActorId, ShardId } from "../../ids.ts";
import { REDIS_KEYED_VISITS_MAX } from "../../limits.ts";
import { type DueEntry, RANK_MAX } from "../../snapshot.ts";
import type { DueFilter, KeyedLanesQuery, LanesPage, ManyLanesQuery } from "../port.ts";
import { byWake, type Due } from "./due_parts.ts";
import { allOf, type GroupMapping } from "./group_mapping.ts";
import type { StorageGroup } from "./storage_group.ts";

const TEXT = new TextDecoder();

/** Runs the script in one storage group. */
type Ask = (what: "groups" | "lanes" | "entries", ...args: unknown[]) => Promise<unknown>;
type Start = readonly [rank: number, wakeAtMs: number, serial: number];

export class KeyedReader {
  constructor(
    private readonly groups: readonly Pick<StorageGroup, "readKeyed">[],
    private readonly spread: GroupMapping,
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
  async entries({ lanes, ...due }: ManyLanesQuery): Promise<DueEntry[][]> {
    const parts = await this.#inAll("dueInLanes", due, (ask) => entriesOf(lanes, ask));
    return lanes.map(({ limit }, at) =>
      parts.flatMap((part) => part[at]!)
        .sort((one, other) => other.entry.rank - one.entry.rank || byWake(one, other))
        .slice(0, limit).map(({ entry }) => entry)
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
        groups[group]!.readKeyed(op, [what, REDIS_KEYED_VISITS_MAX, untilMs, items, ...args])
      )
    );
    return allOf(op, answers, { writes: false });
  }
}

/** Many or long lanes take several scripts. */
async function entriesOf(lanes: ManyLanesQuery["lanes"], ask: Ask): Promise<Due[][]> {
  const found = lanes.map((): Due[] => []);
  const starts = lanes.map(({ from }): Start =>
    from === undefined || from.rank > RANK_MAX
      ? [RANK_MAX, 0, 0]
      : [from.rank, Math.max(0, Math.ceil(from.wakeAtMs)), 0]
  );
  for (let first = 0; first < lanes.length;) {
    const asked = lanes.flatMap(({ lane, limit }, at) =>
      at < first ? [] : [lane, ...starts[at]!, limit - found[at]!.length]
    );
    const [text, done, ...start] = await ask("entries", asked) as [Uint8Array, number, ...Start];
    const words = text.length === 0 ? [] : TEXT.decode(text).split(" ");
    for (let at = 0; at < words.length; at += 5) {
      const place = first + Number(words[at]);
      const [rank, wakeAtMs] = [Number(words[at + 1]), Number(words[at + 2])];
      const entry = { id: words[at + 4] as ActorId, wakeAtMs, lane: lanes[place]!.lane, rank };
      found[place]!.push({ entry, age: Number(words[at + 3]) });
    }
    starts[first += done] = start;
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
