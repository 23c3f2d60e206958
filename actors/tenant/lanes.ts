/**
 * Tenants' lanes: for slots and limiters, the tenants of a pattern are the keys of an internal queue without jobs.
 * @module
 */
import { keyOfLane, laneOf, queueNameOfLane } from "../job/stored/indexing.ts";
import { OWN_PREFIX } from "../queue/namespaces.ts";
import { namespaceOfPattern, queuePattern } from "../queue/pauses.ts";

/** One concurrency key in the queues of a pattern. */
export interface Tenant {
  readonly pattern: string;
  readonly key: string;
}

const QUEUE = `${OWN_PREFIX}tenants`;
const LANES = laneOf(QUEUE);

export function tenantsQueue(pattern: string): string {
  const namespace = namespaceOfPattern(pattern);
  return namespace === undefined ? QUEUE : `${QUEUE}.${namespace}`;
}

/** Undefined: it is another queue. */
export function patternOfTenantsQueue(queue: string): string | undefined {
  return queue.startsWith(QUEUE)
    ? queuePattern(queue.slice(QUEUE.length + 1) || undefined)
    : undefined;
}

export function tenantsLine(pattern: string): string {
  return laneOf(tenantsQueue(pattern));
}

export function tenantLane({ pattern, key }: Tenant): string {
  return laneOf(tenantsQueue(pattern), key);
}

export function isTenantLane(name: string): boolean {
  return name.startsWith(LANES);
}

export function tenantOfLane(name: string): Tenant {
  return { pattern: patternOfTenantsQueue(queueNameOfLane(name)!)!, key: keyOfLane(name)! };
}
