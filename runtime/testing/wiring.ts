/**
 * Wiring: what a node gives the parts of its runtime, for tests that are about something else.
 * @module
 */
import { systemClock } from "../system/system_clock.ts";
import type { OwnershipOptions } from "../shards/shard_ownership_driver.ts";
import { type CommitOptions, GroupCommit } from "../store/group_commit.ts";
import type { Fault } from "../fault.ts";
import type { SystemOptions } from "../system/node_system.ts";
import { kindOfLane } from "../snapshot.ts";

/** Nobody hears of the system's troubles, and the way to its store takes no time. */
export const PLAIN_SYSTEM = {
  memory: { passed: () => {} },
  actorQuarantined: () => {},
  storeHealth: () => {},
  roundTripMs: () => 0,
} satisfies Partial<SystemOptions>;

/** The node is neither slow nor idle, and has nothing to finish before it gives shards away. */
export const PLAIN_OWNERSHIP = {
  storeRolledBack: () => {},
  isIdle: () => false,
  isSlow: () => false,
  releasing: () => Promise.resolve(),
  quiet: () => Promise.resolve(),
} satisfies Partial<OwnershipOptions>;

/** No node is known to want the shards that are given away. */
export const NO_NEXT_OWNER = () => null;

/** Each kind of actor is a pool, and no lane is paused. */
export const PLAIN_LANES = { poolOf: kindOfLane, isPaused: () => false, tooManyBlocked: () => {} };

export function groupCommitOn(
  store: ConstructorParameters<typeof GroupCommit>[0],
  { faulted = () => {}, ...options }: Partial<CommitOptions & { faulted(fault: Fault): void }> = {},
): GroupCommit {
  return new GroupCommit(store, faulted, {
    clock: systemClock,
    roundTripMs: () => 0,
    committed: () => {},
    ...options,
  });
}
