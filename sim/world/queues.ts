/**
 * Queues: the settings that simulated submitters see.
 * @module
 */
import { UNLIMITED } from "../../actors/limiter/limits.ts";
import {
  defaultQueueSettings,
  QueueSettingsCache,
} from "../../services/jobs/queue_settings_cache.ts";
import { ORDERED_QUEUE } from "../plans/ordered_keys.ts";

export const QUEUES = new QueueSettingsCache([
  { ...defaultQueueSettings(ORDERED_QUEUE), perKey: { ...UNLIMITED, ordered: true } },
]);
