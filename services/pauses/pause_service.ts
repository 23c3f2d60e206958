/**
 * PauseService: lists everything that is paused, and pauses and resumes handlers, tenants and workers, for one caller.
 * It also sets the timed pauses and the cooldowns of queues.
 *
 * Not here: how pauses are kept (actors/queue/named_pauses.ts), and obeyed (dispatch/).
 * @module
 */
import {
  isSameTarget,
  type PauseKind,
  PAUSES_MAX,
  type PauseTarget,
  type PlacedPause,
} from "../../actors/queue/named_pauses.ts";
import { covers } from "../../actors/queue/namespaces.ts";
import {
  isQueuePattern,
  namespaceOfPattern,
  patternOver,
  queuePattern,
} from "../../actors/queue/pauses.ts";
import {
  cooldownOf,
  TIMED_KINDS,
  type TimedPause,
  type TimedTarget,
} from "../../actors/timed_pause/state.ts";
import type { WorkerInfo } from "../../dispatch/workers/protocol.ts";
import type { Clock } from "../../runtime/clock.ts";
import { assertQueueAccess } from "../access/permissions.ts";
import { defaultQueueSettings } from "../jobs/queue_settings_cache.ts";
import type { JobService, QueueSettings } from "../jobs/service.ts";
import { Refused } from "../refused.ts";
import type { TimedPauses } from "./timed_pauses_driver.ts";

/** So much of a worker's id is enough to name it, and lists show as much. */
const ID_START_CHARS_MIN = 8;
const IDS_SHOWN_MAX = 5;

export interface ListedPause {
  readonly kind: TimedTarget["kind"];
  /** Null for `queues`. */
  readonly name: string | null;
  readonly namespace: string | null;
  /** The endless pauses of queues don't record it. */
  readonly sinceMs: number | null;
  /** Present: it has an end. */
  readonly timed?: TimedPause;
  /** Present: the paused worker is connected. */
  readonly worker?: WorkerInfo | undefined;
}

export type PauseOutcome =
  | { readonly kind: "done"; readonly warning?: string | undefined }
  | { readonly kind: "refused"; readonly why: string }
  | { readonly kind: "missing" };

/** Without a `namespace`: in all queues that the caller has. */
export interface JobsTarget extends PauseTarget {
  readonly kind: Exclude<PauseKind, "worker">;
  readonly namespace?: string | undefined;
}

/** `jobs` and `workers` have only what the caller may see. */
export interface PauseServiceDeps {
  readonly clock: Pick<Clock, "wallMs">;
  readonly namespaces: readonly string[] | null;
  readonly jobs: Pick<JobService, "queueSettings" | "setQueue" | "list">;
  readonly workers: readonly WorkerInfo[];
  readonly timed: Pick<TimedPauses, "inForce" | "set" | "whyNoRoom">;
}

/** Methods reject with `Refused`, or with `Fault` when the store is out of reach. */
export class PauseService {
  constructor(private readonly deps: PauseServiceDeps) {}

  async list(): Promise<ListedPause[]> {
    const { jobs, namespaces, workers } = this.deps;
    const byId = new Map(workers.map((worker) => [worker.id, worker]));
    return (await jobs.queueSettings()).flatMap(pausesIn)
      .concat(TIMED_KINDS.flatMap((kind) => this.timed(kind)).map(listed))
      .filter(({ kind, namespace }) => kind !== "worker" || namespace !== null || !namespaces)
      .map((one) => one.kind === "worker" ? { ...one, worker: byId.get(one.name!) } : one)
      .sort(inListOrder);
  }

  /** The timed pauses of this kind that hold in some queue of the caller. */
  timed(kind: TimedTarget["kind"]): TimedPause[] {
    const { timed, namespaces } = this.deps;
    return timed.inForce.all(kind).filter(({ place }) =>
      covers(namespaces, place) ||
      isQueuePattern(place) && namespaces?.some((own) => patternOver([place], own))
    );
  }

  /** Pauses a queue, or those of a pattern, for so long; 0 ends such a pause. */
  async pauseQueues(place: string, forMs: number): Promise<void> {
    const [kind, name] = isQueuePattern(place)
      ? ["queues", ""] as const
      : ["queue", place] as const;
    await this.#setTimed([{ kind, name, place, isCooldown: false }], forMs);
  }

  /** Gives a queue, or a key in it, a cooldown of so long; 0 ends it. */
  coolDown(
    queue: string,
    { key, hold, forMs }: Pick<TimedTarget, "hold"> & {
      readonly key?: string | undefined;
      readonly forMs: number;
    },
  ): Promise<PauseOutcome> {
    return this.#setTimed([{ ...cooldownOf(queue, key), ...(hold && { hold }) }], forMs);
  }

  /** Without `forMs`: until it is resumed. */
  async pause(target: JobsTarget, forMs?: number): Promise<PauseOutcome> {
    const { kind, name } = target;
    const pauses = this.#placed(target);
    const filter = kind === "handler" ? { name } : { concurrencyKey: name };
    const { records, cursor } = await this.deps.jobs.list({ filter, order: "newest", limit: 1 });
    const outcome = await this.#begin(pauses, forMs);
    if (outcome.kind !== "done" || records.length > 0) return outcome;
    const field = kind === "handler" ? "name" : "concurrency key";
    const none = cursor === null ? "no job" : "no recent job";
    return { ...outcome, warning: `${none} has the ${field} "${name}" yet: check the spelling` };
  }

  /** Refused if it would end no pause, although the target has some. */
  async resume(target: JobsTarget): Promise<PauseOutcome> {
    const meant = this.#placed(target).map(({ pattern }) => pattern);
    const all = (await this.#stored(target.kind)).filter((one) => isSameTarget(one, target));
    const ended = all.filter(({ pattern }) => meant.includes(pattern));
    const other = all.find((one) => !ended.includes(one));
    const warning = other && this.#stillPaused(other);
    if (warning !== undefined && ended.length === 0) return { kind: "refused", why: warning };
    const outcome = await this.#end(ended);
    if (outcome.kind !== "done") return outcome;
    return { ...outcome, warning: warning ?? this.#stillCooling(target) };
  }

  /** `given`: the worker's id, or its start. One that has gone can still be resumed. */
  async setWorker(given: string, paused: boolean, forMs?: number): Promise<PauseOutcome> {
    const { workers, namespaces } = this.deps;
    const stored = paused ? [] : await this.#stored("worker");
    const known = new Set([...workers.map(({ id }) => id), ...stored.map(({ name }) => name)]);
    const ids = known.has(given)
      ? [given]
      : [...known].filter((id) => given.length >= ID_START_CHARS_MIN && id.startsWith(given));
    const [name] = ids;
    if (name === undefined) return { kind: "missing" };
    if (ids.length > 1) {
      const why = `the ids of ${ids.length} workers begin with ${given}: give a whole id, such as `;
      return { kind: "refused", why: why + ids.slice(0, IDS_SHOWN_MAX).join(", ") };
    }
    const served = workers.find(({ id }) => id === name)?.key.namespaces ?? [];
    if (!served.every((one) => covers(namespaces, one))) {
      const why =
        `worker ${name} also has queues outside the key's namespaces: use a key that has all of them`;
      throw new Refused("not-permitted", why);
    }
    if (!paused) return await this.#end(stored.filter((one) => one.name === name));
    return await this.#begin([{ kind: "worker", name, pattern: queuePattern(served[0]) }], forMs);
  }

  #placed({ kind, name, namespace }: JobsTarget): PlacedPause[] {
    assertQueueAccess(this.deps, namespace);
    const places = namespace === undefined ? this.deps.namespaces ?? [undefined] : [namespace];
    return places.map((one) => ({ kind, name, pattern: queuePattern(one) }));
  }

  async #stored(kind: PauseKind): Promise<PlacedPause[]> {
    return (await this.list()).filter((one) => one.kind === kind && !one.timed?.isCooldown)
      .map(({ name, namespace, timed }) => ({
        kind,
        name: name!,
        pattern: queuePattern(namespace ?? undefined),
        ...(timed && { timed }),
      }));
  }

  #stillCooling(target: PauseTarget): string | undefined {
    const left = this.timed(target.kind).find((one) => one.isCooldown && one.name === target.name);
    return left && `tenant "${left.name}" still has a cooldown in queue "${left.place}": ` +
        `end it with orrery cooldown ${left.place} --for-key ${left.name} --for 0s`;
  }

  async #begin(pauses: readonly PlacedPause[], forMs: number | undefined): Promise<PauseOutcome> {
    if (forMs === undefined) return await this.#store(pauses, true);
    const outcome = await this.#setTimed(pauses.map(timedTarget), forMs);
    if (outcome.kind !== "done") return outcome;
    const known = await this.deps.jobs.queueSettings();
    const endless = pauses.find((pause) =>
      known.find(({ name }) => name === pause.pattern)?.pauses?.some((one) =>
        isSameTarget(one, pause)
      )
    );
    return endless
      ? { ...outcome, warning: endlessWarning(`${endless.kind} "${endless.name}"`) }
      : outcome;
  }

  async #end(pauses: readonly PlacedPause[]): Promise<PauseOutcome> {
    const outcome = await this.#store(pauses.filter(({ timed }) => !timed), false);
    await this.#setTimed(pauses.map(timedTarget), 0);
    return outcome;
  }

  async #setTimed(targets: readonly TimedTarget[], forMs: number): Promise<PauseOutcome> {
    const { timed } = this.deps;
    for (const target of targets) {
      assertQueueAccess(this.deps, target.place);
      if (forMs === 0) continue;
      const why = timed.whyNoRoom(target);
      if (why !== undefined) return { kind: "refused", why };
    }
    await Promise.all(targets.map((target) => timed.set(target, forMs)));
    return { kind: "done" };
  }

  #stillPaused({ kind, name, pattern }: PlacedPause): string {
    const namespace = namespaceOfPattern(pattern);
    const [where, how] = namespace === undefined
      ? ["all queues", "without a namespace"]
      : [`namespace "${namespace}"`, "with that namespace"];
    const advice = covers(this.deps.namespaces, pattern) ? how : "with a key that has those queues";
    return `${kind} "${name}" is still paused in ${where}: resume it ${advice}`;
  }

  async #store(pauses: readonly PlacedPause[], paused: boolean): Promise<PauseOutcome> {
    const { jobs, clock } = this.deps;
    const known = await jobs.queueSettings();
    const settingsOf = ({ pattern }: PlacedPause) =>
      known.find(({ name }) => name === pattern) ?? defaultQueueSettings(pattern);
    const tooMany = paused && pauses.find((pause) => !hasRoom(settingsOf(pause), pause));
    if (tooMany) {
      const why =
        `${PAUSES_MAX} ${tooMany.kind}s are paused already: resume some, or pause their queues`;
      return { kind: "refused", why };
    }
    const sinceMs = paused ? clock.wallMs() : null;
    const areStored = await Promise.all(pauses.map(async (pause) => {
      // With the other pauses, the version gate would refuse to end this one during a rollback.
      const { pauses: _, ...settings } = settingsOf(pause);
      const pauseChange = { kind: pause.kind, name: pause.name, sinceMs };
      const { pauses: after = [] } = await jobs.setQueue({ ...settings, pauseChange });
      return after.some((one) => isSameTarget(one, pause)) === paused;
    }));
    if (areStored.every(Boolean)) return { kind: "done" };
    const why = "the pause was changed by someone else at the same time: try again";
    return { kind: "refused", why };
  }
}

/** For a pause with an end that is set beside one without. */
export function endlessWarning(paused: string): string {
  return `${paused} already has a pause without an end, and stays paused after this time. ` +
    "To let the pause end by itself, resume it, and then pause it for that time";
}

function hasRoom({ pauses = [] }: QueueSettings, { kind, name }: PauseTarget): boolean {
  return pauses.filter((one) => one.kind === kind && one.name !== name).length < PAUSES_MAX;
}

function timedTarget({ kind, name, pattern }: PlacedPause): TimedTarget {
  return { kind, name, place: pattern, isCooldown: false };
}

function listed(timed: TimedPause): ListedPause {
  const { kind, name, place, sinceMs } = timed;
  const namespace = isQueuePattern(place) ? namespaceOfPattern(place) ?? null : null;
  return { kind, name: kind === "queues" ? null : name, namespace, sinceMs, timed };
}

function pausesIn({ name, paused, pauses = [] }: QueueSettings): ListedPause[] {
  if (!isQueuePattern(name)) {
    return paused ? [{ kind: "queue", name, namespace: null, sinceMs: null }] : [];
  }
  const namespace = namespaceOfPattern(name) ?? null;
  const named = pauses.map((pause) => ({ ...pause, namespace }));
  return paused ? [{ kind: "queues", name: null, namespace, sinceMs: null }, ...named] : named;
}

function inListOrder(one: ListedPause, other: ListedPause): number {
  return Number(one.timed?.isCooldown ?? false) - Number(other.timed?.isCooldown ?? false) ||
    TIMED_KINDS.indexOf(one.kind) - TIMED_KINDS.indexOf(other.kind) ||
    (one.name ?? "").localeCompare(other.name ?? "") ||
    (one.namespace ?? "").localeCompare(other.namespace ?? "");
}
