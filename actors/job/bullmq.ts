/**
 * Bullmq: tells the jobs of `orrery/bullmq`, which follow BullMQ's rules where those differ from Orrery's.
 * @module
 */

/** Every release of that library gives this metadata to its jobs with options, such as an id, attempts or a deduplication. */
export function isOfBullmq(metadata: unknown): boolean {
  return Object.hasOwn(metadata ?? {}, "bullmq.opts");
}
