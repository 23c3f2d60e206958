/**
 * Jobs: the section `jobs` of `cluster.json`.
 * @module
 */
import { z } from "../deps.ts";
import { field } from "./values.ts";

export const jobs = z.strictObject({
  freshIdempotencyKeys: field(z.boolean().default(false), {
    description:
      "When a job's id is used again, give the new job different idempotency keys than the " +
      "earlier job had; see docs/reference/context.md.",
    relation: "Use the same value on all nodes.",
  }),
  progressResetsPostponements: field(z.boolean().default(false), {
    description:
      "A job's `maxPostponements` counts only the postponements since its work last made " +
      "progress; see docs/reference/retries.md.",
    relation: "Use the same value on all nodes.",
  }),
  strictSignalKeys: field(z.boolean().default(false), {
    description:
      "A wait with a key takes only signals with that key. With false, such a wait also takes " +
      "signals without a key; see docs/reference/waits.md.",
    relation: "Use the same value on all nodes.",
  }),
}).prefault({});
