/**
 * HostRecord: the pool scheduler's records of its executor-hosts, and of the attempts in them.
 * @module
 */
import { ChurnMap } from "../../../runtime/memory/churn_map.ts";
import type { AttemptOrder } from "../port.ts";
import type { HostCommand, HostEvent, Profile, WireOrder } from "./protocol.ts";
import type { IsolationPolicy } from "./isolation_policy.ts";

/** Hosts for single handlers that are isolated. */
export const SOLO_HOSTS_MAX = 2;
/** Stuck hosts that only wait for their last attempts to end, ~70 MB each. Further ones stay in use meanwhile. */
export const RETIRING_HOSTS_MAX = 4;

/** A host with a suspect counts as this many attempts fuller. */
const ATTEMPTS_PER_SUSPECT = 1_000;
/** The same for a replacement whose workers are not up yet. */
const ATTEMPTS_WHILE_COLD = 500;

/** Pause before a host is started after one that failed to start; doubles up to the second value. */
const RESTART_MS = [100, 5_000] as const;

/** How long after its generation an unrequested reserve is started, ms. */
const RESERVE_AFTER_MS = 10_000;

/** One attempt, from its order to its end. */
export interface PooledAttempt {
  readonly order: AttemptOrder;
  wire: WireOrder;
  /** The code that was in use when it was ordered. */
  readonly profile: Profile;
  /** Null while it waits for one. */
  host: HostRecord | null;
  /** It was reported as a suspect during this run. */
  suspected: boolean;
}

/** Hosts that belong together, and the profiles in use there, by id. */
export interface Generation {
  readonly profiles: Map<string, Profile>;
  /** Its number of hosts, the reserve included. */
  readonly hosts: number;
}

/** The purpose of a host. */
export interface HostPurpose {
  /** For one attempt at a time. */
  readonly solo: boolean;
  readonly generation: Generation;
  /** It is started later than the first of its generation: when that has attempts, or after a while. */
  readonly reserve?: boolean;
  /** It replaces a stuck host. */
  readonly replacement?: boolean;
}

export class HostRecord {
  readonly id: number;
  readonly solo: boolean;
  generation: Generation;
  readonly reserve: boolean;
  readonly replacement: boolean;
  /** A reserve that is needed now. */
  #called = false;
  readonly attempts = new ChurnMap<number, PooledAttempt>();
  /** Attempts that have ended and whose code still runs there: they may cause its later problems. */
  readonly abandoned = new Map<number, PooledAttempt>();
  /** Tickets that the host reported before it ran out of memory. */
  readonly suspects = new Set<number>();
  /** A suspect was evicted: if the host still runs out of memory, the remaining attempts are not the cause. */
  evicted = false;
  /** It has a thread that only its end stops. */
  stuck = false;
  /** It is stuck, and its replacement was started. */
  retiring = false;
  /** It has connected. */
  up = false;
  /** The first workers of the profiles last sent to it are up. */
  warm = false;
  /** Ids of the profiles that it has. */
  readonly #loaded = new Set<string>();

  constructor(id: number, { solo, generation, reserve = false, replacement = false }: HostPurpose) {
    this.id = id;
    this.solo = solo;
    this.generation = generation;
    this.reserve = reserve;
    this.replacement = replacement;
  }

  /** The pause before its start after that many failed starts in a row. */
  startDelayMs(failedStarts: number): number {
    if (this.reserve) return RESERVE_AFTER_MS;
    const [least, most] = RESTART_MS;
    return failedStarts === 0 ? 0 : Math.min(most, least * 2 ** (failedStarts - 1));
  }

  /** Leaves its generation for one that is not in use, so that it ends like the hosts of earlier ones. */
  leave(): void {
    this.generation = { ...this.generation };
  }

  /** Requests the reserve; true if it was not requested before. */
  call(): boolean {
    const isNew = !this.#called;
    this.#called = true;
    return isNew;
  }

  /** The commands that make it load `profiles`: none, if it has them. */
  load(profiles: readonly Profile[]): HostCommand[] {
    const added = profiles.filter(({ id }) => !this.#loaded.has(id));
    if (added.length === 0) return [];
    for (const { id } of added) this.#loaded.add(id);
    this.warm = false;
    return [{ kind: "load", profiles: added }];
  }

  /** The commands that make it drop these profiles with their last attempts. */
  unload(ids: readonly string[]): HostCommand[] {
    const gone = ids.filter((id) => this.#loaded.delete(id));
    return gone.length === 0 ? [] : [{ kind: "unload", profiles: gone }];
  }

  /** The code of the attempt has stopped there. */
  forget(ticket: number): void {
    this.abandoned.delete(ticket);
    this.suspects.delete(ticket);
  }
}

/** The hosts of a pool, by their ids. */
export class HostSet extends Map<number, HostRecord> {
  #nextId = 1;

  /** Adds a host that is still to be started. */
  add(purpose: HostPurpose): HostRecord {
    const host = new HostRecord(this.#nextId++, purpose);
    this.set(host.id, host);
    return host;
  }

  /** The hosts that share the load of `generation`. */
  shared(generation: Generation): HostRecord[] {
    return this.#where((host) => !host.solo && host.generation === generation);
  }

  solo(): HostRecord[] {
    return this.#where((host) => host.solo);
  }

  /** How many solo hosts to start for `waiting` attempts. */
  missingSolo(waiting: number): number {
    const solo = this.solo();
    const starting = solo.filter((host) => !host.up).length;
    return Math.min(waiting - starting, SOLO_HOSTS_MAX - solo.length);
  }

  /** Tells whether a host of `generation` is still starting; a reserve counts once it is up. */
  isCold(generation: Generation): boolean {
    return this.values().some((host) =>
      host.generation === generation && !host.warm && (host.up || !host.reserve)
    );
  }

  /** All hosts; the end of a retiring one makes room for those behind it to retire. */
  retiringFirst(): HostRecord[] {
    return [...this.values()].sort((a, b) => Number(b.retiring) - Number(a.retiring));
  }

  /** Tells whether `host` is stuck and can retire now: there is room for that, or it needs none. */
  mayRetire(host: HostRecord): boolean {
    if (!host.stuck || host.retiring) return false;
    return host.solo ||
      this.#where(({ retiring }) => retiring).length < RETIRING_HOSTS_MAX;
  }

  /** Tells whether `host` is retiring, and new attempts can begin elsewhere without waiting for a worker. */
  mayLeave({ retiring, solo, generation }: HostRecord): boolean {
    return retiring && (solo || this.shared(generation).some((one) => one.warm && !one.retiring));
  }

  #where(test: (host: HostRecord) => boolean): HostRecord[] {
    return [...this.values()].filter(test);
  }
}

/** The reasons against giving a host another attempt: its attempts, and above all the risk that it runs out of memory. */
function loadScore(host: HostRecord): number {
  const cold = host.replacement && !host.warm ? ATTEMPTS_WHILE_COLD : 0;
  return host.attempts.size + cold + (host.suspects.size > 0 ? ATTEMPTS_PER_SUSPECT : 0);
}

/** The host for the next attempt; null while none is up. Cost: O(hosts). */
export function leastLoaded(hosts: readonly HostRecord[]): HostRecord | null {
  let best: HostRecord | null = null;
  for (const host of hosts) {
    if (host.up && (best === null || loadScore(host) < loadScore(best))) best = host;
  }
  return best;
}

/** The reserve for which the next attempt should wait, like `waiting` others: all hosts that are up would be fuller. */
export function reserveOf(
  hosts: readonly HostRecord[],
  { waiting }: { readonly waiting: number },
): HostRecord | undefined {
  const other = leastLoaded(hosts);
  if (other === null || loadScore(other) <= waiting) return undefined;
  return hosts.find((host) => host.reserve && !host.up);
}

/** Records the suspects of `host`. A stall and an eviction count at once; memory only if the host runs out of it. */
export function suspect(
  host: HostRecord,
  { tickets, why }: HostEvent & { kind: "suspects" },
  strikes: IsolationPolicy,
): void {
  for (const ticket of tickets) {
    const flight = host.attempts.get(ticket) ?? host.abandoned.get(ticket);
    if (!flight) continue;
    flight.suspected = true;
    if (why === "memory") host.suspects.add(ticket);
    else if (why === "stall") strikes.stalled(flight.wire.name);
    else strikes.died(flight.wire.name, { named: tickets.length === 1 });
  }
  host.evicted ||= why === "eviction";
}

/** Records the death of `host` for its suspects; without any, for all attempts `aboard`. */
export function blame(
  host: HostRecord,
  aboard: readonly PooledAttempt[],
  strikes: IsolationPolicy,
): void {
  const suspected = aboard.filter(({ wire }) => host.suspects.has(wire.ticket));
  const named = suspected.length > 0;
  const names = new Set((named ? suspected : aboard).map(({ wire }) => wire.name));
  for (const name of names) strikes.died(name, { named });
}
