/**
 * The feature of unique jobs, debounce and throttle.
 * @module
 */
import { type Feature, idsEndingIn } from "../feature.ts";
import { JOB_KIND } from "../job/codec.ts";
import { withRoutedJobs } from "../job/worker_lanes.ts";
import { withOrderedJobs } from "../order/turns.ts";
import {
  decodeUniqueKey,
  UNIQUE_KEY_ID_SUFFIX,
  UNIQUE_KEY_KIND,
  uniqueKeyBehaviour,
} from "./behaviour.ts";
import { performUniqueKeys } from "./unique_key_driver.ts";

/** Keys that check at once whether they are still needed: this is not urgent. */
const AWAKE_MAX = 64;

export const uniqueKeyFeature = {
  kinds: { [UNIQUE_KEY_KIND]: { read: decodeUniqueKey, busy: true } },
  reservedIds: [idsEndingIn(UNIQUE_KEY_ID_SUFFIX)],
  install({ host, isOrdered, isForWorkers }) {
    const { system } = host;
    const perform = performUniqueKeys({
      read: (id) => system.read(id),
      send: (id, message) => system.signal({ kind: UNIQUE_KEY_KIND, id }, message),
      // As a user's message, because a job that no longer exists is no dead letter.
      sendToJob: (id, message, settle) =>
        system.router.send(
          { kind: JOB_KIND, id },
          { lane: "user", message },
          (settled) => settle(settled as never),
        ),
    });
    const behaviour = withOrderedJobs(
      withRoutedJobs(uniqueKeyBehaviour, isForWorkers),
      isOrdered,
      (message) => message.kind === "admit" ? message.ticket : undefined,
    );
    host.register({ behaviour, perform, admission: AWAKE_MAX });
  },
} satisfies Feature;
