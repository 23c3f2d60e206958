/**
 * Named pauses: of one handler, one tenant (a concurrency key) or one worker.
 *
 * Intuition: they are part of the settings of a pattern (pauses.ts), and so are stored, broadcast and kept within
 * namespaces like these. That of a handler or a tenant holds in the pattern's queues. That of a worker holds
 * everywhere, and its pattern only says whose it is.
 * @module
 */
import { TimedPausesInForce } from "../timed_pause/in_force.ts";
import type { TimedPause } from "../timed_pause/state.ts";
import { controlKindOfQueue, isControlHandler } from "./own_traffic.ts";
import { patternOver } from "./pauses.ts";

export const PAUSE_KINDS = ["handler", "tenant", "worker"] as const;
export type PauseKind = typeof PAUSE_KINDS[number];

/** Of one kind in one pattern: all are in one record, which each node of a cluster reads every few seconds. */
export const PAUSES_MAX = 1_000;

/** `name`: the handler's name, the concurrency key, or the worker's id. */
export interface PauseTarget {
  readonly kind: PauseKind;
  readonly name: string;
}

export interface NamedPause extends PauseTarget {
  readonly sinceMs: number;
}

/** Begins a pause, or with a `sinceMs` of null, ends it. */
export interface PauseChange extends PauseTarget {
  readonly sinceMs: number | null;
}

/** A pause, and the pattern that has it. */
export interface PlacedPause extends PauseTarget {
  readonly pattern: string;
  /** Present: it has an end, and `pattern` may be the name of a queue. */
  readonly timed?: TimedPause;
}

/** What decides whether a job is paused. Lanes for any handler have no `name`. */
export interface PausableJob {
  readonly queue: string;
  readonly name: string | undefined;
  readonly concurrencyKey?: string | null;
}

export function isSameTarget(one: PauseTarget, other: PauseTarget): boolean {
  return one.kind === other.kind && one.name === other.name;
}

/** The pauses after a change. One that is repeated keeps its time. */
export function changedPauses(
  pauses: readonly NamedPause[],
  { sinceMs, ...target }: PauseChange,
): readonly NamedPause[] {
  const others = pauses.filter((one) => !isSameTarget(one, target));
  if (sinceMs === null) return others;
  return others.length < pauses.length ? pauses : [...pauses, { ...target, sinceMs }];
}

/** The named pauses of all patterns, for those who ask about every job. */
export class NamedPauses {
  readonly timed: TimedPausesInForce = new TimedPausesInForce();
  /** By kind and name: the patterns that have such a pause. */
  readonly #patterns: Record<PauseKind, Map<string, Set<string>>> = {
    handler: new Map(),
    tenant: new Map(),
    worker: new Map(),
  };

  /** The patterns whose queues are all paused without an end. */
  readonly pausedPatterns: Set<string> = new Set();

  /** False: no handler, no tenant and no pattern is paused. */
  get holdsJobs(): boolean {
    return this.pausedPatterns.size > 0 || this.timed.hasAny("queues") ||
      this.#patterns.handler.size + this.#patterns.tenant.size > 0 ||
      this.timed.hasAny("handler") || this.timed.hasAny("tenant");
  }

  /** The pattern has these pauses now. */
  set(pattern: string, pauses: readonly PauseTarget[]): void {
    for (const byName of Object.values(this.#patterns)) {
      for (const [name, patterns] of byName) {
        if (patterns.delete(pattern) && patterns.size === 0) byName.delete(name);
      }
    }
    for (const { kind, name } of pauses) {
      const byName = this.#patterns[kind];
      byName.set(name, (byName.get(name) ?? new Set<string>()).add(pattern));
    }
  }

  /** The pause of the job's handler, or else of its tenant. Cost: O(1) if neither has one. */
  over({ queue, name, concurrencyKey }: PausableJob): PlacedPause | undefined {
    if (!this.holdsJobs) return undefined;
    return this.#find({ kind: "handler", name: name ?? "" }, queue) ??
      this.#find({ kind: "tenant", name: concurrencyKey ?? "" }, queue);
  }

  /**
   * Tells whether the job's lane is paused. A queue of remote control stays open during a pause of many queues, so such
   * a pause holds its other jobs here.
   */
  holds(job: PausableJob): boolean {
    if (!this.holdsJobs) return false;
    if (this.over(job) !== undefined) return true;
    const { queue, name = "" } = job;
    if (controlKindOfQueue(queue) === undefined || isControlHandler({ queue, name })) return false;
    const timed = this.timed.over({ kind: "queues", name: "" }, queue);
    return (timed ?? patternOver(this.pausedPatterns, queue)) !== undefined;
  }

  /** The ids of the workers that are paused without an end, with their patterns. */
  get workers(): ReadonlyMap<string, ReadonlySet<string>> {
    return this.#patterns.worker;
  }

  #find(target: PauseTarget, queue: string): PlacedPause | undefined {
    const patterns = this.#patterns[target.kind].get(target.name);
    const pattern = patterns && patternOver(patterns, queue);
    if (pattern !== undefined) return { ...target, pattern };
    const timed = this.timed.over(target, queue);
    return timed && { ...target, pattern: timed.place, timed };
  }
}
