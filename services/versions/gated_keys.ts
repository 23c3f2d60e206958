/**
 * Gated keys: no stored key gets the scope `observe` while a node of the cluster would refuse all its requests.
 * @module
 */
import { decorate } from "../decorate.ts";
import type { KeyGrant, KeyService } from "../keys/key_service.ts";
import { type GateDeps, requireFeature } from "./gated_services.ts";

export function withGatedScopes(keys: KeyService, deps: GateDeps): KeyService {
  const check = async ({ scopes }: Partial<KeyGrant>) => {
    if (scopes?.includes("observe")) await requireFeature(deps, "observe");
  };
  return decorate(keys, {
    create: async (name, grant, by) => {
      await check(grant);
      return await keys.create(name, grant, by);
    },
    change: async (name, changes) => {
      await check(changes);
      return await keys.change(name, changes);
    },
    list: "passes",
    revoke: "passes",
  });
}
