/**
 * Vacancies: decides which waiting requests get a sandbox now, and which sandboxes and hosts must start for the others.
 *
 * Intuition: hosts report how many sandboxes of each profile are up. A shared sandbox takes any number of attempts; an
 * exclusive one takes one, so its vacancies are the reported sandboxes less the requests that hold one. Requests are
 * served in order, and one that cannot be served holds up no other.
 *
 * Invariants: executor.VA1. A request is granted only in a host that has reported a sandbox for it, unless none can
 * start there or its code was replaced. executor.VA2. At most `dedicatedSandboxes` at-most-once requests hold exclusive
 * sandboxes, and as many others; but each site may have one. executor.VA3. Ordinary requests wait only for sandboxes that are starting.
 * @module
 */
import {
  type Generation,
  type HostRecord,
  type HostSet,
  leastLoaded,
  type SandboxRequest,
  type Shortage,
  type WantedSandboxes,
} from "./host_record.ts";
import { type Home, isSameSite, wholeOf } from "./site.ts";

/** What the pool has at present. */
export interface Supply {
  readonly hosts: HostSet;
  readonly generation: Generation;
  /** The requests that hold exclusive sandboxes. */
  readonly held: ReadonlySet<SandboxRequest>;
  readonly dedicatedSandboxes: number;
  /** Starts a host; undefined when there is no room for it. */
  readonly start: (home: Home) => HostRecord | undefined;
}

/** Sandboxes that start at once for jobs that wait in their queues, whose number is only estimated. */
const STARTS_AHEAD_MAX = 8;

/** One pass over the waiting requests. */
export class Vacancies {
  /** The sandboxes that each host should have for the requests that go on waiting. */
  readonly wanted = new Map<HostRecord, WantedSandboxes>();
  readonly #supply: Supply;
  /** Exclusive sandboxes that are starting for earlier requests of this pass. */
  readonly #promised: SandboxRequest[] = [];

  constructor(supply: Supply) {
    this.#supply = supply;
  }

  /** The host that has a sandbox for `request`, or the reason why there is none. */
  find(request: SandboxRequest): HostRecord | Shortage {
    const { home, profile } = request.site;
    const { hosts, generation, start } = this.#supply;
    const room = profile.exclusive ? this.#roomFor(request) : 1;
    if (room <= 0) return "sandbox-limit";
    const own = home === null ? undefined : hosts.ofHome(home, generation) ?? start(home);
    if (home !== null && own === undefined) return "process-limit";
    const candidates = own ? [own] : hosts.shared(generation);
    // Replaced code is loaded for one attempt and dropped again: no sandbox waits for it.
    const isReplaced = !generation.profiles.has(wholeOf(profile));
    const ready = leastLoaded(
      candidates.filter((host) => isReplaced || this.#isVacant(host, request)),
    );
    if (ready) return ready;
    const host = own ?? leastLoaded(candidates);
    if (host) this.#want(host, request, Math.min(room, request.jobs, STARTS_AHEAD_MAX));
    return "starting";
  }

  /** How many more exclusive sandboxes the site of a request may get (executor.VA2). */
  #roomFor({ site }: SandboxRequest): number {
    const taken = [...this.#supply.held, ...this.#promised]
      .filter((other) => other.site.atMostOnce === site.atMostOnce);
    const hasOne = taken.some((other) => isSameSite(other.site, site));
    return Math.max(this.#supply.dedicatedSandboxes - taken.length, hasOne ? 0 : 1);
  }

  #isVacant(host: HostRecord, { site: { profile } }: SandboxRequest): boolean {
    return host.readySandboxes(profile) > (profile.exclusive ? this.#heldIn(host, profile.id) : 0);
  }

  #heldIn(host: HostRecord, profile: string): number {
    let count = 0;
    for (const one of this.#supply.held) {
      if (one.host === host && one.site.profile.id === profile) count++;
    }
    return count;
  }

  #want(host: HostRecord, request: SandboxRequest, more: number): void {
    const { profile } = request.site;
    const wanted = this.wanted.getOrInsertComputed(host, () => new Map());
    if (!profile.exclusive) return void wanted.set(profile.id, { profile, count: 1 });
    const before = wanted.get(profile.id)?.count ?? this.#heldIn(host, profile.id);
    wanted.set(profile.id, { profile, count: before + more });
    for (let at = 0; at < more; at++) this.#promised.push(request);
  }
}
