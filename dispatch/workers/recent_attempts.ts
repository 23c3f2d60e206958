/**
 * RecentAttempts: how many attempts of each worker have ended lately, and how many of them have failed.
 *
 * Intuition: an end is counted in the memory of the node that commits it, so once, whichever nodes the worker talks to.
 * A list adds up all nodes. One that restarts takes its successes along with its failures, so the shares stay right.
 * @module
 */
import type { JobEvent } from "../../actors/job/events.ts";
import { hasFailed } from "../../actors/job/failure/group.ts";
import { covers } from "../../actors/queue/namespaces.ts";
import { byKind, type KindCounts } from "./blame.ts";

/** Minutes that count, including the present one. */
const RECENT_MINUTES = 10;
const MINUTE_MS = 60_000;
/** Counts in one minute. Further attempts count without their queue, so not for keys with namespaces. */
const COUNTS_MAX = 20_000;
/** Tenants that are counted apart, because they have failed lately. */
const TENANTS_MAX = 200;

export interface AttemptCounts {
  attempts: number;
  failed: number;
  lastFailed?: { readonly jobId: string; readonly atMs: number };
}

interface Kind extends Pick<KindCounts, "name" | "key"> {
  readonly queue: string;
}

interface Minute {
  size: number;
  /** By worker, and then by kind. */
  readonly counts: Map<string, Map<string, AttemptCounts & Kind>>;
}

const UNNAMED: Kind = { queue: "", name: "", key: null };

/** One per node. */
export class RecentAttempts {
  readonly #minutes = new Map<number, Minute>();
  /** When each has last failed, ms. */
  readonly #tenants = new Map<string, number>();

  changed(events: readonly JobEvent[]): void {
    for (const { id, atMs, before: { running, attempts }, after } of events) {
      if (running?.worker === undefined || after.attempts === attempts) continue;
      const minute = this.#minuteOf(atMs);
      const { queue, name, concurrencyKey } = after.spec;
      // Many handlers throw when they are cancelled.
      const isFailure = !running.cancelling && hasFailed(after.attempts.at(-1));
      const key = this.#keyToCount(concurrencyKey, isFailure ? atMs : null);
      const counts = countsIn(minute, running.worker.id, { queue, name, key });
      counts.attempts++;
      if (!isFailure) continue;
      counts.failed++;
      counts.lastFailed = { jobId: id, atMs };
    }
  }

  /** The worker's attempts in the queues of these namespaces. */
  of(
    workerId: string,
    { namespaces, nowMs }: {
      readonly namespaces: readonly string[] | null;
      readonly nowMs: number;
    },
  ): AttemptCounts & { readonly kinds: readonly KindCounts[] } {
    this.#forget(nowMs);
    const all = [...this.#minutes.values()]
      .flatMap(({ counts }) => [...counts.get(workerId)?.values() ?? []])
      .filter(({ queue }) => covers(namespaces, queue));
    return { ...sumOf(all), kinds: [...byKind(all).values()] };
  }

  /** `failedAtMs` null: this attempt has not failed. */
  #keyToCount(key: string | null, failedAtMs: number | null): string | null {
    if (key === null) return null;
    const hasRoom = this.#tenants.has(key) || this.#tenants.size < TENANTS_MAX;
    if (failedAtMs !== null && hasRoom) this.#tenants.set(key, failedAtMs);
    return this.#tenants.has(key) ? key : null;
  }

  #minuteOf(atMs: number): Minute {
    const number = Math.floor(atMs / MINUTE_MS);
    let minute = this.#minutes.get(number);
    if (minute === undefined) {
      this.#forget(atMs);
      this.#minutes.set(number, minute = { size: 0, counts: new Map() });
    }
    return minute;
  }

  #forget(nowMs: number): void {
    for (const number of this.#minutes.keys()) {
      if (Math.abs(nowMs / MINUTE_MS - number) >= RECENT_MINUTES) this.#minutes.delete(number);
    }
    for (const [key, atMs] of this.#tenants) {
      if (Math.abs(nowMs - atMs) >= RECENT_MINUTES * MINUTE_MS) this.#tenants.delete(key);
    }
  }
}

function countsIn(minute: Minute, workerId: string, kind: Kind): AttemptCounts {
  let kinds = minute.counts.get(workerId);
  if (kinds === undefined) minute.counts.set(workerId, kinds = new Map());
  const id = `${kind.queue} ${kind.name} ${kind.key ?? ""}`;
  let counts = kinds.get(id);
  if (counts !== undefined) return counts;
  if (minute.size >= COUNTS_MAX && kind !== UNNAMED) return countsIn(minute, workerId, UNNAMED);
  kinds.set(id, counts = { ...kind, attempts: 0, failed: 0 });
  minute.size++;
  return counts;
}

export function sumOf(parts: readonly AttemptCounts[]): AttemptCounts {
  const sum: AttemptCounts = { attempts: 0, failed: 0 };
  for (const { attempts, failed, lastFailed } of parts) {
    sum.attempts += attempts;
    sum.failed += failed;
    if (lastFailed && lastFailed.atMs >= (sum.lastFailed?.atMs ?? 0)) sum.lastFailed = lastFailed;
  }
  return sum;
}
