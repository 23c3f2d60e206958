/**
 * The feature of jobs' service levels and expiry.
 * @module
 */
import type { Feature } from "../feature.ts";
import { storedEntries } from "../outbox/outbox.ts";
import { DEADLINE_ROUTE, DEADLINES, isDeadlineId } from "./behaviour.ts";

/** Deadlines that notify their jobs at once. */
const AWAKE_MAX = 512;

export const deadlineFeature = {
  kinds: storedEntries(DEADLINES),
  reservedIds: [{ has: isDeadlineId, rule: "must not end in @deadline" }],
  install: ({ host }) => void host.outbox(DEADLINE_ROUTE, AWAKE_MAX),
} satisfies Feature;
