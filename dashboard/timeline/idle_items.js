/**
 * IdleItems: the rows for the times in which a job waited for its due time, a slot or a retry.
 * @module
 */
import { el } from "../parts/dom.js";
import { clock, LOCAL_ZONE } from "../parts/format.js";
import { ATTEMPTS_KEPT, idleTimesOf } from "./idle.js";

/** @import * as api from "../api_types.ts" */
/** @import { Cause } from "./idle.js" */
/** @import { Item } from "./items.js" */

/** @type {Record<Cause, [name: string, meaning: string]>} */
const CAUSES = {
  slot: [
    "for a slot",
    "The job was due, and waited for a worker, a free slot, a limit or a pause.",
  ],
  delay: [
    "until it is due",
    "The job was not due yet, for example because it was delayed or postponed.",
  ],
  flow: ["for its flow", "The job waits for other jobs of its flow."],
  start: [
    "to start",
    "The job waited until it was due and had a slot. When it became due is not recorded.",
  ],
  postponed: [
    "after postponing",
    "The job was postponed, and waited until it was due and had a slot. When it became due is not recorded.",
  ],
  retry: [
    "for a retry",
    "The job waited for its next attempt. Unless a wait for a slot follows, this includes that wait.",
  ],
  held: ["while it is held", "The job waits for a person, or for code that fits its history."],
  children: [
    "for its children",
    "The job has given up, and ends when its children have ended, because one of them may be held.",
  ],
  ended: [
    "before a retry",
    "The job had ended until it was retried, or it waited for its next attempt.",
  ],
  unknown: [
    "outside of steps",
    "What the job did is not recorded. Usually it ran code outside of steps, or waited for a slot.",
  ],
  replaced: [
    "in an earlier try",
    "The job was rerun or retried later. This may be the time of steps or children that were then begun again.",
  ],
  dropped: [
    `before the last ${ATTEMPTS_KEPT} attempts`,
    "Earlier attempts are not kept, so it isn't known when the job ran and when it waited.",
  ],
};

/**
 * @param {api.Job} job
 * @param {api.JobTimeline} timeline
 * @returns {Item[]}
 */
export function idleItems(job, timeline) {
  return idleTimesOf(job, timeline, Date.now()).map(({ cause, fromMs, toMs }) => {
    const [name, meaning] = CAUSES[cause];
    const isOpen = toMs === null;
    const hasLostRows = cause === "replaced" || cause === "dropped";
    const isGap = hasLostRows || cause === "unknown" || cause === "ended";
    const due = ["delay", "retry", "ended"].includes(cause) &&
      `Due ${clock(job.runAt)} ${LOCAL_ZONE}`;
    const note = isOpen && (job.waiting?.detail ?? due);
    return {
      id: `idle ${fromMs}`,
      source: [cause, toMs, note],
      kind: isGap ? "Gap" : "Wait",
      name,
      state: isOpen ? "waiting" : "",
      activity: isGap ? "unknown" : "waiting",
      brief: "",
      fromMs,
      toMs,
      isOpen,
      note: () => hasLostRows ? meaning : note,
      more: () => hasLostRows ? null : el("p", {}, meaning),
    };
  });
}
