/**
 * Jobs: the section `jobs` of `cluster.json`.
 * @module
 */
import { z } from "../deps.ts";
import { field } from "./values.ts";

export const jobs = z.strictObject({
  finishStartedFirst: field(z.boolean().default(false), {
    description:
      "Workflows and flows that have begun go before work that came after them, for at most " +
      "50 starts, and pass their priority on with that place. " +
      "With false, each resumed job, child and undo goes to the back of its queue; see " +
      "docs/reference/queues.md.",
    relation: "Use the same value on all nodes.",
  }),
}).prefault({});
