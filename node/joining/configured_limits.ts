/**
 * ConfiguredLimits: a node whose configuration has `tenants` doesn't start beside a member of the previous release,
 * which would run jobs beyond those limits.
 * @module
 */
import { isLimited, type RunLimits } from "../../actors/limiter/limits.ts";
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import { Fault } from "../../runtime/fault.ts";
import { SESSION_TTL_MS } from "../../runtime/limits.ts";
import type { Store } from "../../runtime/store/port.ts";
import { NEEDS_UPGRADE, VersionGate } from "../../services/versions/version_gate.ts";
import { readMemberVersions } from "./member_versions.ts";

/** Rejects with a Fault `mismatch` if there is such a member, or as the store does. */
export async function refuseLimitsBesideOlder(
  tenants: RunLimits,
  { store, clock }: { readonly store: Pick<Store, "renew" | "sessions">; readonly clock: Clock },
): Promise<void> {
  const areAllowed = async () => {
    const members = await readMemberVersions(store);
    return new VersionGate(() => members).allows("tenantLimits");
  };
  if (!isLimited(tenants) || await areAllowed()) return;
  // Such a node may just have been killed.
  await delay(SESSION_TTL_MS, { clock });
  if (await areAllowed()) return;
  const message = `"tenants" in cluster.json ${NEEDS_UPGRADE}. Leave it out until then`;
  throw new Fault("store.open", "mismatch", { message });
}
