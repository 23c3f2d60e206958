/**
 * Namespaces: the section `namespaces`: each one's share of common resources.
 *
 * @module
 */
import { z } from "../../deps.ts";
import { field } from "../values.ts";
import { namespace } from "./namespace.ts";

const quotas = z.strictObject({
  slots: field(z.int().min(1).max(100_000).nullable().default(null), {
    description:
      "The maximum number of the namespace's jobs running at once across all nodes; null: no " +
      "limit.",
    unit: "jobs",
  }),
  storageMiB: field(z.int().min(1).max(1_000_000_000).nullable().default(null), {
    description:
      "Storage quota for the namespace's payloads, results, checkpoints and streams; null: no limit.",
    unit: "MiB",
  }),
});

export const namespaces = field(z.record(namespace, quotas).default({}), {
  description: "Quotas of namespaces; see docs/reference/security.md.",
  relation: "Use the same value on all nodes.",
});
