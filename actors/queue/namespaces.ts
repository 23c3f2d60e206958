/**
 * Namespaces: which queues belong to a team, and which to the node itself.
 * @module
 */

/** What the queues and handlers of the program itself are called: `orrery.…`. */
export const OWN_PREFIX = "orrery.";

/** Tells whether `queue` belongs to one of `namespaces`; null: to any. Queues of the node's internal jobs are in none. */
export function covers(namespaces: readonly string[] | null, queue: string): boolean {
  if (namespaces === null) return true;
  return !queue.startsWith(OWN_PREFIX) &&
    namespaces.some((one) => queue === one || queue.startsWith(`${one}.`));
}

/** All names of namespaces that cover `queue`, the widest first. */
export function namespacesOver(queue: string): string[] {
  if (queue.startsWith(OWN_PREFIX)) return [];
  return queue.split(".").map((_, at, parts) => parts.slice(0, at + 1).join("."));
}
