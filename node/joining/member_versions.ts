/**
 * MemberVersions: the versions of the nodes that run on a store, for one that has yet to join them.
 * @module
 */
import { versionOfInstance } from "../../runtime/ids.ts";
import { isStandby, NOBODY } from "../../runtime/roster/session_notes.ts";
import type { Store } from "../../runtime/store/port.ts";
import type { NodeVersion } from "../../services/versions/version_gate.ts";

/** Rejects as the store does. */
export async function readMemberVersions(
  store: Pick<Store, "renew" | "sessions">,
): Promise<NodeVersion[]> {
  const members = (await store.sessions()).filter((one) => !isStandby(one));
  if (members.length === 0) return [];
  const { storeNowMs } = await store.renew(NOBODY, { ttlMs: 1, opening: false });
  return members.filter(({ leaseUntilMs }) => leaseUntilMs > storeNowMs)
    .map(({ node, boot }) => ({ node, version: versionOfInstance(boot) }));
}
