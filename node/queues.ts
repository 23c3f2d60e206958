/**
 * Queues of a node: their settings, from the configuration and the API, and their application.
 *
 * A node that is alone limits concurrency by its own slots; rates, and all limits among several nodes, are enforced by
 * the limiters. A namespace's slots are the concurrency of an internal queue that stands for all of its queues.
 * @module
 */
import { FLOW_KIND } from "../actors/flow/codec.ts";
import { withKeptOutcomes } from "../actors/flow/upfront/storage.ts";
import { namespacesOver, OWN_PREFIX } from "../actors/queue/namespaces.ts";
import { controlKindOfQueue } from "../actors/queue/own_traffic.ts";
import { type GroupsOf, Slots } from "../dispatch/slots.ts";
import type { WorkerRegistry } from "../dispatch/workers/registry_driver.ts";
import { JOB_KIND, keyOfLane, laneOf, queueOfLane } from "../actors/job/codec.ts";
import { hasAnyLimit, type RunLimits } from "../actors/limiter/limits.ts";
import type { PermitsDriver } from "../actors/limiter/local/permits_driver.ts";
import { overriddenSettings, overrideWarning } from "../actors/queue/overrides.ts";
import { isQueuePattern } from "../actors/queue/pauses.ts";
import type { TimedTarget } from "../actors/timed_pause/state.ts";
import type { ActorHost } from "../actors/host_driver.ts";
import { timedPauseBehaviour } from "../actors/timed_pause/behaviour.ts";
import { updatedQueue } from "../actors/queue/state.ts";
import { Quotas } from "../actors/job/quota/quotas_driver.ts";
import { slotsOf } from "../config/roles.ts";
import type { Config } from "../config/schema.ts";
import {
  defaultQueueSettings,
  type NamespaceSlots,
  QueueSettingsCache,
} from "../services/jobs/queue_settings_cache.ts";
import type { QueueSettings } from "../services/jobs/service.ts";
import { type AwaitObeyed, limitChangesOf } from "../services/limits/limit_changes_driver.ts";
import { TimedPauses } from "../services/pauses/timed_pauses_driver.ts";
import type { Clock } from "../runtime/clock.ts";
import type { Store } from "../runtime/store/port.ts";
import type { NodeSystem } from "../runtime/system/node_system.ts";
import type { Log } from "../runtime/telemetry/log.ts";
import { DELIVERY_CAPACITY } from "./alerts.ts";
import { RELAY_CAPACITY } from "./executor/submissions.ts";

/** Queues whose namespaces are cached; beyond it they are found anew. */
const GROUPS_KEPT_MAX = 10_000;

/** The parts that apply the settings. */
export interface QueueSettingsTargets {
  readonly slots: Slots;
  readonly permits: PermitsDriver;
  readonly system: NodeSystem;
  /** True: there are no other nodes. */
  readonly alone: boolean;
}

/** The cache of queue settings, with the configured ones. */
export function queueCacheOf(config: Config): QueueSettingsCache {
  return new QueueSettingsCache(configuredQueues(config), slottedNamespaces(config));
}

/** This node's slots, in all and for each of its namespaces. */
export function makeSlots(config: Config): Slots {
  return new Slots(slotsOf(config), { ...DELIVERY_CAPACITY, ...RELAY_CAPACITY }, groupsOf(config));
}

/** The quotas for jobs that are submitted to this node. */
export function quotasOf(
  { namespaces }: Config,
  { clock, store }: { readonly clock: Clock; readonly store: Pick<Store, "tallies"> },
): Quotas {
  const storage = Object.entries(namespaces)
    .flatMap(([namespace, { storageMiB: mib }]) => mib === null ? [] : [{ namespace, mib }]);
  const limited = storage.map(({ namespace }) => namespace);
  const tallies = async () => {
    if (limited.length === 0) return await store.tallies(JOB_KIND);
    const [jobs, flows] = await Promise.all([store.tallies(JOB_KIND), store.tallies(FLOW_KIND)]);
    return withKeptOutcomes(jobs, flows, limited);
  };
  return new Quotas({ clock, storage, tallies });
}

/** Applies the queues' settings, now and after each change, and the namespaces' slots. Returns the timed pauses. */
export function applyQueues(
  queues: QueueSettingsCache,
  config: Config,
  parts: QueueSettingsTargets & {
    readonly registry: Pick<WorkerRegistry, "setPaused">;
    readonly host: ActorHost;
  },
): TimedPauses {
  for (const settings of configuredQueues(config)) applyQueueSettings(parts, settings, 0);
  for (const { name, slots } of slottedNamespaces(config)) {
    applyQueueSettings(parts, { ...defaultQueueSettings(groupQueue(name)), concurrency: slots }, 0);
  }
  const { host, system } = parts;
  const { timed: inForce, workers } = queues.pauses;
  parts.slots.pauseKeysWhere((lane) =>
    // (pause.TP5)
    inForce.hasAny("tenant") &&
    inForce.over({ kind: "tenant", name: keyOfLane(lane) ?? "" }, queueOfLane(lane) ?? "") !==
      undefined
  );
  const onChange = (changed?: readonly TimedTarget[]) => {
    parts.slots.pauseWhere((line) => {
      const queue = queueOfLane(line) ?? "";
      return queues.isPaused(queue) &&
        (controlKindOfQueue(queue) === undefined || queues.isPausedByName(queue));
    });
    const timedWorkers = inForce.all("worker").map(({ name }) => name);
    parts.registry.setPaused(new Set([...workers.keys(), ...timedWorkers]));
    const isOnlyKeys = changed?.every(({ kind, place }) =>
      kind === "tenant" && !isQueuePattern(place)
    );
    system.limitsChanged(
      isOnlyKeys ? changed?.map(({ place, name }) => laneOf(place, name)) : undefined,
    );
  };
  queues.onChange((settings, version) =>
    isQueuePattern(settings.name) ? onChange() : applyQueueSettings(parts, settings, version)
  );
  const { clock, nodes } = host;
  const timed = new TimedPauses({ clock, nodes, system, inForce, onChange });
  host.register({ behaviour: timedPauseBehaviour });
  host.keep(timed.stored);
  return timed;
}

/** Returns what waits until all nodes obey the stored settings of a queue, by its name. Before the runtime's start. */
export function queueChangesOf(
  { clock, nodes }: Pick<ActorHost, "clock" | "nodes">,
  permits: PermitsDriver,
): AwaitObeyed<string> {
  const apply = async (queue: string) => {
    const line = laneOf(queue);
    const lanes = permits.lanesIn(line);
    permits.called(line, lanes.map((lane) => lane.slice(line.length + 1)));
    await Promise.all(lanes.map((lane) => permits.confirmed(lane)));
    return lanes.length > 0;
  };
  const awaitObeyed = limitChangesOf({ clock, nodes, channel: "queue/changed", apply });
  return async (queue, settingsAreKnown) => {
    await (nodes.isAlone ? settingsAreKnown : awaitObeyed(queue, settingsAreKnown));
  };
}

/** Applies one queue's settings, of this version. */
export function applyQueueSettings(
  { slots, permits, system, alone }: QueueSettingsTargets,
  settings: QueueSettings,
  version: number,
): void {
  const { name, paused, concurrency, perKey } = settings;
  const line = laneOf(name);
  const keys = Object.entries(settings.keys ?? {});
  const shared = {
    queue: name,
    version,
    ...sharedOf(settings, alone),
    perKey: sharedOf(perKey, alone),
    keys: Object.fromEntries(keys.map(([key, own]) => [key, sharedOf(own, alone)])),
  };
  slots.limit(line, {
    paused,
    concurrency,
    keyConcurrency: perKey.concurrency,
    laneConcurrency: new Map(keys.map(([key, own]) => [laneOf(name, key), own.concurrency])),
    shared: hasAnyLimit(shared),
    weight: settings.weight,
  });
  permits.limit(line, shared);
  // Attempts that began without a limit count too, also if this node has no further job to claim for.
  for (const lane of slots.busyIn(line)) permits.recount(lane);
  system.limitsChanged();
}

/** The part of these limits that limiters keep. */
export function sharedOf({ concurrency, rate }: RunLimits, alone: boolean): RunLimits {
  return { concurrency: alone ? null : concurrency, rate };
}

/** Warns of each queue whose stored settings override the configuration: at the node's start, and when the difference changes. */
export function warnOfOverrides(queues: QueueSettingsCache, log: Log): void {
  const logged = new Map<string, string>();
  queues.onChange((settings) => {
    const { name } = settings;
    const configured = queues.configured(name);
    const difference = JSON.stringify(overriddenSettings(settings, configured));
    if (difference === logged.get(name)) return;
    logged.set(name, difference);
    const warning = overrideWarning(settings, configured);
    if (warning !== undefined) log("warn", warning, { event: "queue.overridden", queue: name });
  });
}

/** The queues of the configuration. Those for which it sets anything have `followsConfiguration`. */
export function configuredQueues(config: Pick<Config, "queues">): QueueSettings[] {
  return Object.entries(config.queues).map(([name, limits]) => {
    const { inherit = true } = limits.perKey;
    const perKey = { ...limits.perKey, inherit };
    const settings = updatedQueue({ name, paused: false, ...limits, perKey });
    const isSet = hasAnyLimit(settings) || perKey.ordered || limits.perKey.inherit !== undefined ||
      settings.weight !== undefined;
    return isSet ? { ...settings, followsConfiguration: true } : settings;
  });
}

/** The namespaces with a configured number of slots. */
function slottedNamespaces({ namespaces }: Config): readonly NamespaceSlots[] {
  return Object.entries(namespaces)
    .flatMap(([name, { slots }]) => slots === null ? [] : [{ name, slots }]);
}

/** The queue that stands for a namespace: users' queues cannot have such a name. */
function groupQueue(namespace: string): string {
  return `${OWN_PREFIX}namespace.${namespace}`;
}

/** Returns a function that finds a queue's namespaces. Undefined: there are none. */
function groupsOf(config: Config): GroupsOf | undefined {
  const names = new Set(slottedNamespaces(config).map(({ name }) => name));
  if (names.size === 0) return undefined;
  const known = new Map<string, readonly string[]>();
  return (line) => {
    const there = known.get(line);
    if (there !== undefined) return there;
    if (known.size >= GROUPS_KEPT_MAX) known.clear();
    const queue = queueOfLane(line);
    const groups = (queue === null ? [] : namespacesOver(queue)).filter((name) => names.has(name))
      .map((name) => laneOf(groupQueue(name)));
    known.set(line, groups);
    return groups;
  };
}
