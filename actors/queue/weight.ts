/**
 * Weight: the weights that a queue can have, in the API and in the configuration.
 * @module
 */

/** A queue takes its turns in a row, so another may wait for this many of its starts. */
export const WEIGHT_MAX = 100;

/** Why a weight is refused. */
export const WEIGHT_RULE = `must be a whole number from 1 to ${WEIGHT_MAX}. ` +
  "To give a queue fewer turns, raise the weights of the others; to give it none, pause it. " +
  "For strict priority, put the jobs into one queue and give them priorities";

/** The message for an unknown field of a queue, if it asks for a queue that always goes first. */
export function refusalOfPriority(field: string): string | undefined {
  if (!/^(priority|strict|strict[_-]?priority)$/i.test(field)) return undefined;
  return `unknown field; queues have a weight of up to ${WEIGHT_MAX}, but no strict priority. ` +
    "For that, put the jobs into one queue and give them priorities";
}
