/**
 * Tenants' lanes: for slots and limiters, the tenants of a pattern are the keys of an internal queue without jobs.
 * @module
 */
import { laneOf } from "../job/stored/indexing.ts";
import { OWN_PREFIX } from "../queue/namespaces.ts";
import { namespaceOfPattern } from "../queue/pauses.ts";

/** One concurrency key in the queues of a pattern. */
export interface Tenant {
  readonly pattern: string;
  readonly key: string;
}

const QUEUE = `${OWN_PREFIX}tenants`;

function tenantsQueue(pattern: string): string {
  const namespace = namespaceOfPattern(pattern);
  return namespace === undefined ? QUEUE : `${QUEUE}.${namespace}`;
}

export function tenantLane({ pattern, key }: Tenant): string {
  return laneOf(tenantsQueue(pattern), key);
}
