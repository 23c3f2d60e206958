/**
 * Queues: the settings that simulated submitters see.
 * @module
 */
import { UNLIMITED } from "../../actors/limiter/limits.ts";
import { defaultQueueSettings } from "../../services/jobs/queue_settings_cache.ts";
import { ORDERED_QUEUE } from "../plans/ordered_keys.ts";
import { plainQueueCache } from "../../services/testing/wiring.ts";

export const QUEUES = plainQueueCache([
  { ...defaultQueueSettings(ORDERED_QUEUE), perKey: { ...UNLIMITED, ordered: true } },
]);
