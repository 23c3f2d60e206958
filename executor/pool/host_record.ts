/**
 * HostRecord: the pool scheduler's records of its executor-hosts, and of the attempts in them.
 * @module
 */
import { exponentialBackoff } from "../../runtime/backoff.ts";
import { ChurnMap } from "../../runtime/memory/churn_map.ts";
import type { AttemptOrder } from "../../actors/job/attempt/attempt.ts";
import type { PlacedHandler } from "../catalog/profiles.ts";
import type { HostCommand, HostEvent, Profile, WireOrder } from "./protocol.ts";
import { type Home, type Site, wholeOf } from "./site.ts";

/** Hosts for groups of suspected jobs, ~70 MB each: enough to find one job among 256 while all the others run. */
const SUSPECT_HOSTS_MAX = 10;
/** Those of them with one job that is suspected of using up memory, which it may do again. */
export const MEMORY_HOSTS_MAX = 2;
/** Solo hosts without attempts that are kept for later ones. */
export const IDLE_HOSTS_MAX = 4;
/** Stuck hosts that only wait for their last attempts to end, ~70 MB each. Further ones stay in use meanwhile. */
export const RETIRING_HOSTS_MAX = 4;

/** A host with a suspect counts as this many attempts fuller. */
const ATTEMPTS_PER_SUSPECT = 1_000;

/** Pause before a host is started after one that failed to start; doubles up to the second value. */
const RESTART_MS = [100, 5_000] as const;

/** How long after its generation an unrequested reserve is started, ms. */
const RESERVE_AFTER_MS = 10_000;

/** One attempt, from its order to its end. */
export interface PooledAttempt {
  readonly order: AttemptOrder;
  readonly wire: WireOrder;
  /** With the code that was in use when it was ordered. */
  readonly handler: PlacedHandler;
  readonly site: Site;
  /** Null: a shared sandbox was ready, so it needed none. */
  request: SandboxRequest | null;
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

/** The number of sandboxes that a host should have, by the ids of their profiles. */
export type WantedSandboxes = Map<string, { readonly profile: Profile; readonly count: number }>;

/** The purpose of a host. */
export interface HostPurpose {
  /** Null: it is shared by all handlers. Otherwise it is a solo host, started on demand. */
  readonly home: Home | null;
  readonly generation: Generation;
  /** It is started later than the first of its generation: when that has attempts, or after a while. */
  readonly reserve?: boolean;
}

export class HostRecord {
  readonly id: number;
  readonly home: Home | null;
  generation: Generation;
  readonly reserve: boolean;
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
  /** The first sandboxes of the profiles last sent to it are up. */
  warm = false;
  /** It has been given an attempt. */
  used = false;
  /** The profiles that it has, by id. */
  readonly #loaded = new Map<string, Profile>();
  /** Its sandboxes that are up, by profile; endless where none can start, so that attempts learn the reason. */
  readonly #ready = new Map<string, number>();
  /** The sandboxes that it was last asked for, by profile. */
  readonly #asked = new Map<string, number>();

  constructor(id: number, { home, generation, reserve = false }: HostPurpose) {
    this.id = id;
    this.home = home;
    this.generation = generation;
    this.reserve = reserve;
  }

  get solo(): boolean {
    return this.home !== null;
  }

  /** Tells whether it has no sandbox, and none is starting. */
  get isEmpty(): boolean {
    return this.#loaded.keys().every((id) => this.#ready.get(id) === 0);
  }

  /** Tells whether it was told to load the profile. */
  has({ id }: Profile): boolean {
    return this.#loaded.has(id);
  }

  readySandboxes({ id }: Profile): number {
    return this.#ready.get(id) ?? 0;
  }

  /** It has reported its sandboxes of a profile; it forgets a request for more once that is met. */
  counted({ profile, ready, failing }: HostEvent & { kind: "sandboxes" }): void {
    this.#asked.delete(profile);
    if (this.#loaded.has(profile)) this.#ready.set(profile, failing ? Infinity : ready);
  }

  /** The commands that make it have `count` sandboxes of `profile`: none, if it was asked for that. */
  want(profile: Profile, count: number): HostCommand[] {
    if (!this.up || this.#asked.get(profile.id) === count) return [];
    this.#asked.set(profile.id, count);
    return [...this.load([profile]), { kind: "want", profile: profile.id, count }];
  }

  /** The commands that make it start the `wanted` sandboxes, and no others that it was asked for. */
  wantOnly(wanted: WantedSandboxes = new Map()): HostCommand[] {
    const commands: HostCommand[] = [];
    for (const id of this.#asked.keys()) {
      if (wanted.has(id)) continue;
      this.#asked.delete(id);
      commands.push({ kind: "want", profile: id, count: 0 });
    }
    for (const { profile, count } of wanted.values()) commands.push(...this.want(profile, count));
    return commands;
  }

  /** The pause before its start after that many failed starts in a row. */
  startDelayMs(failedStarts: number): number {
    if (this.reserve) return RESERVE_AFTER_MS;
    const [minTimeout, maxTimeout] = RESTART_MS;
    return failedStarts === 0
      ? 0
      : exponentialBackoff(failedStarts - 1, { minTimeout, maxTimeout });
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
    const added = profiles.filter((profile) => !this.has(profile));
    if (added.length === 0) return [];
    for (const profile of added) this.#loaded.set(profile.id, profile);
    this.warm = false;
    return [{ kind: "load", profiles: added }];
  }

  /** The commands that make it drop these profiles, and their parts, with their last attempts. */
  unload(ids: readonly string[]): HostCommand[] {
    const gone = [...this.#loaded.values()]
      .filter((profile) => ids.includes(wholeOf(profile)))
      .map(({ id }) => id);
    for (const id of gone) {
      for (const known of [this.#loaded, this.#ready, this.#asked]) known.delete(id);
    }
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

  /** The solo host for `home`, if there is one that takes attempts. */
  ofHome({ key }: Home, generation: Generation): HostRecord | undefined {
    return this.values().find((host) => host.home?.key === key && host.generation === generation);
  }

  /** Tells whether a host for `home` may start. Those of handlers are bounded by the attempts in them. */
  hasRoomFor({ suspects }: Home): boolean {
    if (suspects === undefined) return true;
    const groups = this.solo().flatMap(({ home }) => home?.suspects ?? []);
    const hungry = groups.filter(({ alone, memory }) => alone && memory).length;
    return groups.length < SUSPECT_HOSTS_MAX &&
      (!suspects.alone || !suspects.memory || hungry < MEMORY_HOSTS_MAX);
  }

  /** Tells whether a host of `generation` is still starting; a reserve counts once it is up. */
  isCold(generation: Generation): boolean {
    return this.shared(generation).some((host) => !host.warm && (host.up || !host.reserve));
  }

  /** All hosts; the end of a retiring one makes room for those behind it to retire. */
  retiringFirst(): HostRecord[] {
    return [...this.values()].sort((a, b) => Number(b.retiring) - Number(a.retiring));
  }

  /** Tells whether `host` is stuck and can retire now: there is room for that, or it needs none. */
  mayRetire(host: HostRecord): boolean {
    if (!host.stuck || host.retiring) return false;
    return host.solo && host.attempts.size === 0 ||
      this.#where(({ retiring }) => retiring).length < RETIRING_HOSTS_MAX;
  }

  /** Tells whether `host` is retiring, and new attempts can begin elsewhere without waiting for a sandbox. */
  mayLeave({ retiring, solo, generation }: HostRecord): boolean {
    return retiring && (solo || this.shared(generation).some((one) => one.warm && !one.retiring));
  }

  #where(test: (host: HostRecord) => boolean): HostRecord[] {
    const hosts: HostRecord[] = [];
    for (const host of this.values()) if (test(host)) hosts.push(host);
    return hosts;
  }
}

/** The reasons against giving a host another attempt: its attempts, and above all the risk that it runs out of memory. */
function loadScore(host: HostRecord): number {
  return host.attempts.size + (host.suspects.size > 0 ? ATTEMPTS_PER_SUSPECT : 0);
}

/** The host for the next attempt; null while none is up. Cost: O(hosts). */
export function leastLoaded(hosts: readonly HostRecord[]): HostRecord | null {
  let best: HostRecord | null = null;
  for (const host of hosts) {
    if (host.up && (best === null || loadScore(host) < loadScore(best))) best = host;
  }
  return best;
}

/** Why a request has no sandbox. */
export type Shortage = "starting" | "sandbox-limit" | "process-limit";

/** The need for one sandbox: of a job that is about to start, or of an attempt. */
export interface SandboxRequest {
  readonly ticket: number;
  /** Null: it stands for the jobs of its handler that were sent back to their queues. */
  jobId: string | null;
  readonly handler: PlacedHandler;
  readonly site: Site;
  /** The host that holds a sandbox for it; null while it waits. */
  host: HostRecord | null;
  /** Null until its job has started. */
  attempt: PooledAttempt | null;
  /** The number of jobs that it stands for. */
  jobs: number;
  shortage: Shortage;
}
