/**
 * The feature of tenants' own limits. `node/tenants.ts` applies them.
 * @module
 */
import type { Feature } from "../feature.ts";
import { decodeTenant, TENANT_KIND, tenantBehaviour } from "./behaviour.ts";

export const tenantFeature = {
  kinds: { [TENANT_KIND]: { read: decodeTenant } },
  install: ({ host }) => host.register({ behaviour: tenantBehaviour }),
} satisfies Feature;
