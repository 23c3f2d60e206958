/**
 * SandboxGroup: the sandboxes of one profile, their wanted number, and the choice of one for the next attempt.
 *
 * Intuition: a few active sandboxes share the load, fewest attempts first; spare ones stay empty, so that attempts taken
 * back from a stalled sandbox run at once: they start when there are attempts that could block one another. An exclusive
 * attempt takes an empty sandbox.
 *
 * Not here: the end of sandboxes (scheduler.ts).
 * @module
 */
import type { Profile } from "../pool/protocol.ts";
import type { HostedAttempt, SandboxRecord } from "./sandbox_record.ts";

/** The number of sandboxes of one profile. */
export interface SandboxGroupSize {
  /** Sandboxes that share the load. */
  readonly active: number;
  /** Additional empty sandboxes, once there was more than one attempt at a time. */
  readonly spare: number;
}

/** Failed starts in a row after which waiting attempts are ended. */
const FAILED_STARTS_MAX = 3;
/** Sandboxes started at once for exclusive attempts: starting costs ~25 ms of processor time. */
const EXCLUSIVE_STARTS_MAX = 4;
/** The same for sandboxes that the node asks for; each may spend most of its start waiting for a slow module. */
const WANTED_STARTS_MAX = 8;

/** One profile's sandboxes and waiting attempts. */
export class SandboxGroup {
  readonly profile: Profile;
  readonly sandboxes: SandboxRecord[] = [];
  /** Attempts without a sandbox, in order. */
  readonly sharedQueue: HostedAttempt[] = [];
  readonly exclusiveQueue: HostedAttempt[] = [];
  /** It has sandboxes without demand. */
  warm: boolean;
  /** Its code was replaced: it ends with its last attempt. */
  replaced = false;
  /** Attempts have come while there were others: spare sandboxes are useful. */
  crowded = false;
  /** Jobs are due before this time, so it has sandboxes without demand; null: none are expected. */
  expectedUntilMs: number | null = null;
  /** Failed starts in a row. */
  failedStarts = 0;
  /** The number of sandboxes that the node waits for; 0 once they are up. */
  wanted = 0;
  readonly #size: SandboxGroupSize;

  constructor(profile: Profile, { size, warm }: { size: SandboxGroupSize; warm: boolean }) {
    this.profile = profile;
    this.#size = profile.exclusive ? { active: 0, spare: 0 } : size;
    this.warm = warm;
  }

  /** So many starts in a row have failed that waiting for another is useless. */
  get cannotStart(): boolean {
    return this.failedStarts >= FAILED_STARTS_MAX;
  }

  /** Counts a failed start; true if it was one too many. */
  startFailed(): boolean {
    this.failedStarts++;
    return this.cannotStart;
  }

  /** Queues `attempt` for a sandbox. */
  take(attempt: HostedAttempt): void {
    this.crowded ||= this.waiting > 0 || !this.sandboxes.every((sandbox) => sandbox.empty);
    (attempt.order.exclusive ? this.exclusiveQueue : this.sharedQueue).push(attempt);
  }

  /** Number of attempts that wait for a sandbox. */
  get waiting(): number {
    return this.sharedQueue.length + this.exclusiveQueue.length;
  }

  /** Attempts wait, and there is no sandbox that will take them, because there was no room for one. */
  get stranded(): boolean {
    return this.waiting > 0 && !this.sandboxes.some((sandbox) => sandbox.healthy);
  }

  /** Sandboxes that are up and serve an attempt, or can. */
  get ready(): number {
    return this.sandboxes.filter((sandbox) => sandbox.up && isServing(sandbox)).length;
  }

  /** How many sandboxes must start now whatever the host's bound: jobs wait for them, here or in the node. */
  needed(): number {
    const isStuck = this.sharedQueue.length > 0 &&
      !this.sandboxes.some((sandbox) => sandbox.healthy && !sandbox.full);
    if (this.wanted === 0) return Number(isStuck);
    const serving = this.sandboxes.filter(isServing);
    const starting = serving.filter((sandbox) => !sandbox.up).length;
    const asked = Math.min(this.wanted - serving.length, WANTED_STARTS_MAX - starting);
    return Math.max(Number(isStuck), asked);
  }

  /** The sandbox for the next shared attempt: of the first open ones, the one with the fewest attempts. */
  sandboxForShared(): SandboxRecord | null {
    let best: SandboxRecord | null = null;
    let seen = 0;
    for (const sandbox of this.sandboxes) {
      if (!sandbox.open) continue;
      if (best === null || sandbox.attempts.size < best.attempts.size) best = sandbox;
      if (++seen === this.#size.active) break;
    }
    return best;
  }

  /** An open sandbox without attempts, the newest first: the older ones have the shared load. */
  emptySandbox(): SandboxRecord | null {
    return this.sandboxes.findLast((sandbox) => sandbox.open && sandbox.empty) ?? null;
  }

  /** How many more sandboxes to start now. */
  missing(): number {
    if (this.replaced && this.waiting === 0) return 0;
    const demanded = this.waiting > 0 ||
      this.sandboxes.some((sandbox) => sandbox.attempts.size > 0);
    if (!demanded && !this.warm && this.expectedUntilMs === null) return this.needed();
    const spare = this.crowded ? this.#size.spare : 0;
    const healthy = this.sandboxes.filter((sandbox) => sandbox.healthy).length;
    const alone = Math.min(this.exclusiveQueue.length, EXCLUSIVE_STARTS_MAX);
    return Math.max(this.needed(), this.#size.active + spare + alone - healthy);
  }

  /** Open empty sandboxes beyond the wanted number, oldest first. */
  surplus(): SandboxRecord[] {
    if (this.expectedUntilMs !== null) return [];
    const open = this.sandboxes.filter((sandbox) => sandbox.open);
    const wanted = this.warm ? this.#size.active + this.#size.spare : 0;
    return open.slice(wanted).filter((sandbox) => sandbox.attempts.size === 0);
  }
}

/** A sandbox that its one attempt blocks still serves that attempt. */
function isServing({ retiring, lapsed, exclusive }: SandboxRecord): boolean {
  return !retiring && (exclusive || !lapsed);
}
