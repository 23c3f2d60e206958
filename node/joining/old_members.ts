/**
 * OldMembers: a node doesn't start while a member from before the previous release runs on its store.
 *
 * Intuition: only a renewal proves that a node runs, so the session of one that was just killed is waited out. An old
 * node on standby doesn't count: it would keep the members from restarting, and then take over their store.
 * @module
 */
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import { Fault } from "../../runtime/fault.ts";
import { SESSION_TTL_MS } from "../../runtime/limits.ts";
import { isTooOld, oldMembersText } from "../../runtime/roster/old_nodes.ts";
import { isStandby, NOBODY } from "../../runtime/roster/session_notes.ts";
import type { Session, Store } from "../../runtime/store/port.ts";

const LOOK_EVERY_MS = 250;

/** Rejects with a Fault `mismatch` if there is such a member, or as the store does. Takes at most a session's length. */
export async function refuseOldMembers(
  { store, clock }: { readonly store: Pick<Store, "renew" | "sessions">; readonly clock: Clock },
): Promise<void> {
  const read = async (): Promise<Session[]> =>
    (await store.sessions()).filter((one) => !isStandby(one) && isTooOld(one.boot));
  const first = await read();
  if (first.length === 0) return;
  const { storeNowMs } = await store.renew(NOBODY, { ttlMs: 1, opening: false });
  const leases = new Map(first.map(({ boot, leaseUntilMs }) => [boot, leaseUntilMs]));
  // A lease from before the store's clock went back lies further ahead.
  const waitMs = Math.min(Math.max(...leases.values()) - storeNowMs, SESSION_TTL_MS);
  for (let waitedMs = 0; waitedMs < waitMs; waitedMs += LOOK_EVERY_MS) {
    await delay(LOOK_EVERY_MS, { clock });
    const running = (await read()).filter((one) => one.leaseUntilMs !== leases.get(one.boot));
    if (running.length > 0) {
      throw new Fault("store.open", "mismatch", { message: oldMembersText(running) });
    }
  }
}
