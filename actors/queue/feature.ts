/**
 * The feature of queues' settings.
 * @module
 */
import { type Feature, idsBeginningWith } from "../feature.ts";
import {
  decodeQueue,
  draftOfQueue,
  pausedQueue,
  QUEUE_ID_PREFIX,
  QUEUE_KIND,
  queueBehaviour,
} from "./behaviour.ts";

export const queueFeature = {
  kinds: {
    // Its limits are lost, so it stays paused until somebody has set them again.
    [QUEUE_KIND]: {
      read: decodeQueue,
      deleted: ({ id }, nowMs) => draftOfQueue(pausedQueue(id), nowMs),
    },
  },
  reservedIds: [idsBeginningWith(QUEUE_ID_PREFIX)],
  install: ({ host }) => host.register({ behaviour: queueBehaviour }),
} satisfies Feature;
