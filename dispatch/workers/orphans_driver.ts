/**
 * Orphans: keeps the limits of queues while attempts of remote workers have lost the node that counted them.
 *
 * Intuition: a worker's attempt outlives the node that supervises it. Another node takes it over: first it counts the
 * attempt and tells the limiters, then it stores that it is the supervisor (leases_driver.ts). So the store knows when
 * an ended node's permits are no longer needed: no job has its label.
 *
 * Invariants: worker.O1. An ended node's permits stay with it until a read that began after its end finds no attempt
 * that it supervised. worker.O2. A node that is alone has no limiters, and starts no job before such a read.
 * worker.O3. A job that can't be taken over, because its record is unreadable, holds up others for `PATIENCE_MS`.
 * @module
 */
import { reportIfBug } from "../../runtime/caught_bug.ts";
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { JOB_KIND, label, SUPERVISOR_LABELS } from "../../actors/job/codec.ts";

const READ_EVERY_MS = 100;
/** Counted only while the node could work, ms (worker.O3). */
const PATIENCE_MS = 60_000;
/** More than there are nodes, and ended ones that limiters may remember. */
const NODES_MAX = 1_000;

export interface OrphansOptions {
  readonly clock: Clock;
  readonly self: InstanceId;
  readonly system: Pick<ActorSystem, "labelCounts"> & {
    readonly mayWork: boolean;
    capacityFreed(): void;
  };
}

/** One per node. */
export class Orphans {
  readonly #options: OrphansOptions;
  /** Ended nodes: those that are being checked, with what to call afterwards, and those without attempts. */
  readonly #ended = new Map<InstanceId, Map<string, () => void> | "clear">();
  #holdsBack = false;

  constructor(options: OrphansOptions) {
    this.#options = options;
  }

  /** True while no job may start here (worker.O2). */
  get holdsBack(): boolean {
    return this.#holdsBack;
  }

  /** Before a node starts: looks for attempts of earlier nodes, unless those are `living`. Rejects with a `Fault`. */
  async recover(living: () => readonly InstanceId[]): Promise<void> {
    const own = label.supervisor(this.#options.self);
    const earlier = new Set((await this.#labels()).filter((one) => one !== own));
    this.#holdsBack = earlier.size > 0;
    if (!this.#holdsBack) return;
    const isOrphan = (one: string) =>
      earlier.has(one) && !living().some((boot) => label.supervisor(boot) === one);
    void this.#untilNone(isOrphan).then(() => {
      this.#holdsBack = false;
      this.#options.system.capacityFreed();
    });
  }

  /** The node has a session, perhaps again. */
  isAlive(boot: InstanceId): void {
    this.#ended.delete(boot);
  }

  /**
   * Tells whether the permits of a node that has ended are still needed (worker.O1). If so, `then` is called when that
   * is over, once for each `waiter`.
   */
  needsPermits(boot: InstanceId, { waiter, then }: { waiter: string; then: () => void }): boolean {
    const known = this.#ended.get(boot);
    if (known === "clear") return false;
    const waiters = (known ?? new Map<string, () => void>()).set(waiter, then);
    if (known !== undefined) return true;
    if (this.#ended.size >= NODES_MAX) this.#ended.clear();
    this.#ended.set(boot, waiters);
    void this.#untilNone((one) => one === label.supervisor(boot)).then(() => {
      if (this.#ended.get(boot) !== waiters) return;
      this.#ended.set(boot, "clear");
      for (const call of waiters.values()) call();
    });
    return true;
  }

  async #untilNone(isOrphan: (label: string) => boolean): Promise<void> {
    const { clock, system } = this.#options;
    for (let waitedMs = 0; waitedMs < PATIENCE_MS;) {
      const labels = await this.#labels().catch(reportIfBug);
      if (labels?.some(isOrphan) === false) return;
      if (labels !== undefined && system.mayWork) waitedMs += READ_EVERY_MS;
      await delay(READ_EVERY_MS, { clock });
    }
  }

  async #labels(): Promise<string[]> {
    const query = { kind: JOB_KIND, prefix: SUPERVISOR_LABELS, limit: NODES_MAX } as const;
    return [...(await this.#options.system.labelCounts(query)).keys()];
  }
}
