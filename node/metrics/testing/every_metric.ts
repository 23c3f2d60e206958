/**
 * EveryMetric: a scrape of a sample node that has every metric, for tests and for the manual's table.
 * @module
 */
import { Slots } from "../../../dispatch/slots.ts";
import type { AttemptOrder } from "../../../actors/job/attempt/attempt.ts";
import { laneOf } from "../../../actors/job/codec.ts";
import { start } from "../../../actors/job/start.ts";
import { contextOf, jobIn, NOW_MS, specOf } from "../../../actors/job/testing/samples.ts";
import { defaultQueueSettings } from "../../../services/jobs/queue_settings_cache.ts";
import { Fault } from "../../../runtime/fault.ts";
import { MemoryBudget } from "../../../runtime/memory/budget.ts";
import { MemoryStore } from "../../../runtime/store/memory.ts";
import { insert, SHARDS } from "../../../runtime/store/testing/fixtures.ts";
import { DeadLetters } from "../../../runtime/supervision/dead_letters.ts";
import {
  readExposition,
  type ReadMetric,
} from "../../../runtime/telemetry/testing/exposition_reader.ts";
import { VirtualClock } from "../../../runtime/testing/virtual_clock.ts";
import { Metrics } from "../metrics.ts";
import { PLAIN_TERMS } from "../../../actors/job/testing/wiring.ts";

/** Every metric of a node in a cluster, with samples of each. */
export async function everyMetric(): Promise<ReadonlyMap<string, ReadMetric>> {
  const clock = new VirtualClock(NOW_MS);
  const metrics = new Metrics({ clock, version: "1", node: "a", queues: ["default"] });
  const slots = new Slots(2);
  const memory = new MemoryStore(clock, { shards: SHARDS });
  const away = new Fault("store.sweep", "unavailable", { message: "away" });
  const store = metrics.store.wrap(
    Object.assign(memory, { sweep: () => Promise.reject(away) }),
  );
  metrics.join({
    memory: new MemoryBudget(clock),
    dispatcher: { isMissing: () => false },
    listWorkers: () => {
      const worker = { name: "billing", concurrency: 5, handlers: [{ name: "send" }] };
      const workers = [
        { worker, running: 2, probation: [] },
        { worker, running: 1, probation: ["send"] },
      ] as never;
      const unserved = ["a", "b"].map((queue) => ({ name: "resize", queue, waiting: 4 }));
      return Promise.resolve({ workers, unserved, unreachable: [] });
    },
    connections: () => {
      const health = { state: "connected", sinceMs: 0, lastError: null } as const;
      const failed = {
        state: "down",
        sinceMs: 0,
        lastError: { message: "", atMs: 7_000 },
      } as const;
      const messages = { accepted: 5, redelivered: 1, unreadable: 0 };
      const source = { name: "orders", from: "o", handler: "h", paused: null, lag: 9, messages };
      const published = { confirmed: 3, failed: 2 };
      const sources = [{ ...source, ...failed }];
      return [{ name: "events", type: "kafka", ...health, published, sources }];
    },
    config: { shards: SHARDS },
    log: () => {},
    store,
    slots,
    system: {
      load: () => ({ writes: 0, actors: 0, window: 0, writesPending: 0 }),
      tally: () => ({
        swept: 0,
        shardsMissing: 0,
        moves: { gained: 0, taken: 0, lost: 0, released: 0 },
      }),
      readiness: () => ({ ready: true, reasons: [] }),
      owned: () => [],
      participation: { skewMs: 0, excludedCount: 0 },
      deadLetters: new DeadLetters(() => {}),
    },
    attempts: { unacknowledged: 0, laneOf: () => laneOf(specOf().queue) },
    alerts: { raised: new Map() },
    queues: {
      isPausedByOperator: () => false,
      hasCooldown: () => false,
      isOrdered: () => false,
      settings: (name) => ({
        ...defaultQueueSettings(name),
        concurrency: 5,
        rate: { limit: 1, perMs: 1_000 },
      }),
    },
    permits: { held: () => ({ queue: 1, keys: 2 }) },
    cluster: {
      members: () => [],
      counts: {
        misdirected: 0,
        refused: 0,
        undecodable: 0,
        probes: 0,
        probesFailed: 0,
        refuted: 0,
        stalls: 0,
      },
      fences: () => [],
    },
  });
  metrics.jobs.submitting()({ kind: "taken", id: "a" });
  const { effects } = start(jobIn("pending"), {}, contextOf(), { ...PLAIN_TERMS, armAheadMs: 0 });
  for (const effect of effects) if (effect.kind === "changed") metrics.jobs.changed([effect]);
  const order = { key: { token: "t" }, name: "noop", notBeforeMs: NOW_MS } as AttemptOrder;
  slots.reserve(laneOf(specOf().queue));
  slots.began();
  metrics.attempts.began(order);
  metrics.attempts.before({ ended: () => {} } as never).ended(order.key, { kind: "cancelled" });
  await store.apply([insert("a")]);
  await store.sweep({ nowMs: 0, limit: 1 }).catch(() => {});
  const read = readExposition((await metrics.render()).text);
  metrics.close();
  return read;
}

/** The labels of a metric's series. */
export function labelsOf({ samples }: ReadMetric): string[] {
  const names = samples.flatMap(({ labels }) => Object.keys(labels));
  return [...new Set(names)].filter((name) => name !== "le");
}
