/**
 * Wiring: what a node gives its attempts and runners, for tests that are about something else.
 * @module
 */
import { JobEvents } from "../../actors/job/events.ts";
import { NO_QUOTAS, PLAIN_SETTINGS } from "../../actors/job/testing/wiring.ts";
import { VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";
import type { Clock } from "../../runtime/clock.ts";
import { Nodes } from "../../runtime/cluster/nodes_driver.ts";
import { MemoryBudget } from "../../runtime/memory/budget.ts";
import { SpareCache } from "../../runtime/memory/spare_cache_driver.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { NodeSystem } from "../../runtime/system/node_system.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { PLAIN_SYSTEM } from "../../runtime/testing/wiring.ts";
import { AdmissionByKind } from "../../runtime/wakeups/admission_by_kind.ts";
import { Attempts, type AttemptsOptions } from "../attempts_driver.ts";
import { historyCacheIn } from "../history_cache_driver.ts";
import { HistoryGate } from "../history_gate_driver.ts";
import { Slots } from "../slots.ts";
import { RemoteWorkers } from "../workers/remote_workers_driver.ts";
import { claimantOf } from "../../runtime/testing/controlled_store.ts";

/** Memory never runs short, and there are no quotas or cooldowns. */
export function plainAttemptOptions(clock: Clock) {
  const memory = new MemoryBudget(clock, Infinity);
  return {
    valueBytesMax: VALUE_BYTES_MAX,
    quotas: NO_QUOTAS,
    coolDown: () => Promise.resolve(),
    histories: new HistoryGate(memory, () => {}),
    historyCache: historyCacheIn(new SpareCache(clock, memory)),
    replayWarnings: { note: () => {} },
  } satisfies Partial<AttemptsOptions>;
}

/** The remote workers of a node that never starts, on a clock of its own. */
export function idleWorkers(): RemoteWorkers {
  const clock = new VirtualClock();
  const self = claimantOf("idle");
  const log = () => {};
  const system = new NodeSystem({
    ...PLAIN_SYSTEM,
    clock,
    log,
    store: new MemoryStore(clock, { shards: 1 }),
    claimant: self,
    shards: 1,
    chance: () => 0,
    admission: new AdmissionByKind({}),
  });
  const shared = { ...plainAttemptOptions(clock), clock, log, system };
  return new RemoteWorkers({
    ...shared,
    settings: PLAIN_SETTINGS,
    self,
    attempts: new Attempts({ ...shared, signal: () => {}, isInCluster: false }),
    nodes: new Nodes(self.boot),
    events: new JobEvents(),
    slots: new Slots(0).forWorkers(),
    recount: () => Promise.resolve(),
  });
}
