/**
 * Jobs: the section `jobs` of `cluster.json`.
 * @module
 */
import { z } from "../deps.ts";
import { field } from "./values.ts";

export const jobs = z.strictObject({
  dropRemovedRetry: field(z.boolean().default(false), {
    description:
      "When a deploy removes a handler's `retry`, its waiting jobs get the default rules at their " +
      "next failure. With false, they keep the rules that are stored with them.",
    relation: "Use the same value on all nodes.",
  }),
  finishStartedFirst: field(z.boolean().default(false), {
    description:
      "Workflows and flows that have begun go before work that came after them, for at most " +
      "50 starts, and pass their priority on with that place. " +
      "With false, each resumed job, child and undo goes to the back of its queue; see " +
      "docs/reference/queues.md.",
    relation: "Use the same value on all nodes.",
  }),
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
