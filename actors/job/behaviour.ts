/**
 * Job: one job as an actor, from its acceptance to its end.
 *
 *     scheduled ──start──▶ running ──ok──▶ completed
 *      │  ▲  └overdue▶ pending ─start─▶ │ ──error──▶ retrying ──start──▶ running
 *      │  └ submitted ┘  ▲              │ ──error, spent──▶ failed
 *      └──cancel, expired──▶ cancelled ◀──abort──┘ ──lost, interrupted, no handler──▶ pending
 *                                       ├ ──postponed by its handler, or waiting (waits/)──▶ scheduled
 *                                       └ ──continued as new (continuing.ts)──▶ pending
 *
 * Intuition: the reducer decides, the runtime persists, and only then are effects performed.
 * Invariants are named where they are kept: step.ts, start.ts, ending.ts, expiry.ts, and in commands/. Over all
 * messages: job.J9. `running` is set exactly in state `running`, `finishedAtMs` exactly in a finished one.
 * job.J10. Attempt numbers never exceed `maxAttempts`. job.J11. A completed job changes only when a user runs it again
 *   from scratch or from a step, or deletes something of it.
 *
 * A message's way is in decision.ts. Not here: slots and queues (the dispatcher), running (executor/), storage (codec.ts).
 * @module
 */
import type { Behaviour } from "../../runtime/actor/behaviour.ts";
import { decodeJob, encodeJob, JOB_KIND, LABEL_WAITS_FOR_HANDLER, parseTally } from "./codec.ts";
import { decide } from "./decision.ts";
import type { JobEffect, JobMessage, JobReply } from "./messages.ts";
import { isSupervisor } from "./receive.ts";
import type { JobState } from "./state.ts";
import { lacksGroup, lacksWaitLabels } from "./stored/indexing.ts";
import type { JobTerms } from "./terms.ts";
import { awaitsChild, insertsNewId } from "./waits/shortcuts.ts";

/** The job as a kind of actor. */
export function jobBehaviour(
  terms: JobTerms,
): Behaviour<JobState, JobMessage, JobReply, JobEffect> {
  return {
    kind: JOB_KIND,
    decode: decodeJob,
    encode: encodeJob,
    needsUnusedVersion: ({ kind }) => kind === "start", // (job.J23)
    receive: (job, message, context) => decide(job, message, context, terms),
    mayBeOutdated: (job, message) =>
      "token" in message &&
      (message.supervisor === undefined
        ? job.running?.token !== message.token
        : !isSupervisor(job, message)),
    resident: (job) => job.running !== null,
    givesWay: (job) => job.running?.worker !== undefined,
    // A list with a tail and a long mailbox are dear to read, and likely to get more.
    isCached: (job) => job.tail !== undefined || job.pages !== undefined,
    wakesSoon: (job) =>
      job.state === "pending"
        ? job.waiting === "handler" || job.turn?.isHeld === false
        : job.state === "scheduled" && awaitsChild(job),
    insertsNewId,
    // A flow that is retried finds out in this way which of its jobs it has to create.
    isDoneIfMissing: ({ kind }) => kind === "retry",
    wakesEarly: true,
    wakes: {
      wake: (id, lane) => terms.startOf(id) ?? { kind: "start", lane },
      overdue: () => ({ kind: "overdue" }),
    },
    adopts: { label: "state=running", message: { kind: "adopted" } },
    reindexes: [{
      // Versions up to 0.2.0 took jobs without a handler out of the due index.
      among: [LABEL_WAITS_FOR_HANDLER],
      isOld: (tally) => parseTally(tally)?.state === "pending",
      isOldIndex: ({ wakeAtMs }) => wakeAtMs === null,
      message: { kind: "handler-known" },
    }, {
      among: ["state=scheduled"],
      isOld: lacksWaitLabels,
      message: { kind: "adopted", reindex: true },
    }, {
      among: ["state=retrying"],
      isOld: (tally) => parseTally(tally)?.state === "retrying",
      isOldIndex: lacksGroup,
      message: { kind: "adopted", reindex: true },
    }],
  };
}
