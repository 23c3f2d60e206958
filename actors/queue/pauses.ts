/**
 * Pauses of many queues at once: of all queues, or of all queues of a namespace, including those that appear later.
 *
 * Intuition: such a pause is stored, broadcast and backed up as the settings of a queue whose name is a pattern, `*` or
 * `acme.*`. No real queue can have that name. It is independent of each queue's own `paused`, so resuming all queues
 * leaves those paused that were paused one by one. The program's own queues are never paused: alerts still go out.
 * Nor is Celery's remote control (own_traffic.ts): workers still answer, and hear of revocations.
 * @module
 */
import { OWN_PREFIX } from "./namespaces.ts";

const ALL = "*";
const OF_NAMESPACE = ".*";

/** The pattern for the queues of `namespace`; without one, for all queues. */
export function queuePattern(namespace?: string): string {
  return namespace === undefined ? ALL : namespace + OF_NAMESPACE;
}

/** Tells whether `name` is a pattern rather than the name of a queue. */
export function isQueuePattern(name: string): boolean {
  return name.endsWith(ALL);
}

/** The namespace of a pattern; undefined for that of all queues. */
export function namespaceOfPattern(pattern: string): string | undefined {
  return pattern === ALL ? undefined : pattern.slice(0, -OF_NAMESPACE.length);
}

/** The first of `patterns` that includes `queue`. */
export function patternOver(patterns: Iterable<string>, queue: string): string | undefined {
  if (queue.startsWith(OWN_PREFIX)) return undefined;
  for (const pattern of patterns) {
    if (`${queue}.`.startsWith(pattern.slice(0, -ALL.length))) return pattern;
  }
  return undefined;
}
