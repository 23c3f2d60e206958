import assert from "node:assert/strict";
import { fc } from "../../testing/fast_check.ts";
import { type ActorId, actorId, type ShardId } from "../../ids.ts";
import { entriesIn, firstOf, LaneReader, type LaneSource, type Position } from "./lane_reader.ts";

interface Due extends Position {
  readonly rank: number;
  readonly shard: number;
}

const SHARDS = 6;
const encoder = new TextEncoder();

/** As `lane.lua` writes them. */
function textOf(entries: readonly Position[]): Uint8Array {
  const parts = entries.map(({ serial, timeMs }, at) => {
    const bytes = Array.from(
      { length: 5 },
      (_, byte) => Math.floor(serial / 256 ** (4 - byte)) % 256,
    );
    return [...bytes, ...encoder.encode(` ${timeMs}${at + 1 < entries.length ? " " : ""}`)];
  });
  return new Uint8Array(parts.flat());
}

const byAge = (one: Position, other: Position) =>
  one.timeMs - other.timeMs || one.serial - other.serial;

/** A storage group that has these; the names of some are gone when they are asked for. */
function source(all: readonly Due[], gone: ReadonlySet<number>, asked: number[]): LaneSource {
  return {
    ranks: () => {
      const ranks = Map.groupBy(all, ({ rank }) => rank);
      return Promise.resolve(Array.from(ranks, ([rank, { length }]) => [rank, length] as const));
    },
    // Only the highest rank can be read at once.
    whole: ({ rank }, shards) => {
      const found = all.filter((due) => due.rank === rank && shards.includes(due.shard as ShardId));
      return Promise.resolve(rank === 2 ? textOf(found.sort(byAge)) : null);
    },
    places: ({ rank, behind, untilMs, most }, shards) => {
      asked.push(most);
      return Promise.resolve(shards.map((shard) => {
        const place = all.filter((due) => due.rank === rank && due.shard === shard)
          .filter((due) => due.timeMs <= untilMs && byAge(due, behind) > 0);
        return textOf(place.sort(byAge).slice(0, most));
      }));
    },
    names: (serials) =>
      Promise.resolve(serials.map((serial) => gone.has(serial) ? undefined : idOf(serial))),
  };
}

const idOf = (serial: number): ActorId => actorId(`job-${serial}`);

const dues = fc.array(
  fc.record({
    timeMs: fc.nat(12),
    rank: fc.nat(2),
    shard: fc.oneof(fc.nat(SHARDS - 1), fc.constant(2)),
  }),
  { maxLength: 120, size: "max" },
).map((all) => all.map((due, at): Due => ({ ...due, serial: 7 * at + 2 ** 33 })));

Deno.test("first() returns the first entries of all places, however they are distributed, without deleted ones", async () => {
  const query = fc.record({ untilMs: fc.nat(12), limit: fc.integer({ min: 1, max: 130 }) });
  const from = fc.option(fc.record({ rank: fc.nat(3), wakeAtMs: fc.nat(13) }), { nil: undefined });
  await fc.assert(
    fc.property(
      dues,
      query,
      from,
      fc.nat(9),
      async (all, { untilMs, limit }, start, every) => {
        const gone = new Set(
          all.filter((_, at) => at % 10 < every / 2).map(({ serial }) => serial),
        );
        const groupOf = (shard: number) => shard % 2;
        const groups = [0, 1].map((group) => {
          return source(all.filter(({ shard }) => groupOf(shard) === group), gone, []);
        });
        const parts = [0, 1].map((group) => {
          const items = Array.from({ length: SHARDS }, (_, shard) => shard as ShardId)
            .filter((shard) => groupOf(shard) === group);
          return { group, items, places: [...items] };
        });
        const asked = { lane: "job/q", untilMs, limit, ...start && { from: start } };
        const found = await new LaneReader(groups).first(asked, parts);
        const expected = all
          .filter(({ timeMs, serial }) => timeMs <= untilMs && !gone.has(serial))
          .filter(({ rank, timeMs }) => {
            return start === undefined || rank < start.rank ||
              (rank === start.rank && timeMs >= start.wakeAtMs);
          })
          .sort((one, other) => other.rank - one.rank || byAge(one, other))
          .slice(0, limit)
          .map(({ serial, timeMs, rank }) => ({
            id: idOf(serial),
            wakeAtMs: timeMs,
            lane: "job/q",
            rank,
          }));
        assert.deepEqual(found, expected);
      },
    ),
  );
});

Deno.test("first() of an even backlog reads each place once, with few entries too many", async () => {
  const all = Array.from({ length: 6_000 }, (_, serial) => {
    return { serial, timeMs: serial, rank: 0, shard: serial % SHARDS };
  });
  const asked: number[] = [];
  const shards = Array.from({ length: SHARDS }, (_, shard) => shard as ShardId);
  const part = { group: 0, items: shards, places: [...shards] };
  const query = { lane: "job/q", untilMs: 1e9, limit: 600 };
  const found = await new LaneReader([source(all, new Set(), asked)]).first(query, [part]);
  assert.deepEqual(found.map(({ id }) => id), all.slice(0, 600).map(({ serial }) => idOf(serial)));
  assert.equal(asked.length, 1);
  assert.ok(asked[0]! <= 150, `${asked[0]} of each place`);
});

Deno.test("first() of a backlog in runs needs few reads, whatever their length", async () => {
  const shards = Array.from({ length: 64 }, (_, shard) => shard as ShardId);
  const part = { group: 0, items: shards, places: [...shards] };
  for (const run of [4, 20, 32, 100, 5_000]) {
    const all = Array.from({ length: 5_000 }, (_, serial) => {
      return { serial, timeMs: serial >> 6, rank: 0, shard: Math.floor(serial / run) % 64 };
    });
    const asked: number[] = [];
    const reader = new LaneReader([source(all, new Set(), asked)]);
    for (const limit of [300, 300, 10]) {
      const found = await reader.first({ lane: "job/q", untilMs: 1e9, limit }, [part]);
      assert.deepEqual(found.map(({ id }) => id), all.slice(0, limit).map((_, at) => idOf(at)));
      assert.ok(asked.splice(0).length <= 6, `runs of ${run}`);
    }
  }
});

Deno.test("firstOf() leaves out entries that unread ones may precede", () => {
  const at = (...times: number[]) => times.map((timeMs) => ({ timeMs, serial: timeMs }));
  const read = (room: number) => {
    const places = [at(1, 2, 5), at(3, 4, 9), at(7)].map((entries) => ({ entries, most: 3 }));
    const { entries, more } = firstOf(places, room);
    return [entries.map(({ timeMs }) => timeMs), more];
  };
  assert.deepEqual(read(9), [[1, 2, 3, 4, 5], true]);
  assert.deepEqual(read(2), [[1, 2], true]);
  assert.deepEqual(firstOf([at(1), at(), at(0)].map((entries) => ({ entries, most: 2 })), 2), {
    entries: at(0, 1),
    more: false,
  });
});

Deno.test("entriesIn() reads serials of any bytes, also those of a space and of digits", () => {
  const entries = [0x2020202020, 0x3031323334, 0, 2 ** 40 - 1].map((serial, at) => {
    return { serial, timeMs: at * 1e12, group: 1 };
  });
  assert.deepEqual(entriesIn(textOf(entries), 1), entries);
  assert.deepEqual(entriesIn(new Uint8Array(0), 1), []);
});
