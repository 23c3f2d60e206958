/**
 * The id of the actor that keeps a tenant's own limits.
 * @module
 */
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import type { Tenant } from "./lanes.ts";

/** Inside the form that calendars have reserved. */
export function tenantId({ pattern, key }: Tenant): ActorId {
  return actorId(`${sha256(`${pattern} ${key}`).slice(0, 32)}/tenant@calendar`);
}
