/**
 * The feature of flows.
 * @module
 */
import { SharedReads } from "../../runtime/actor/shared_reads_driver.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import { type Feature, idsEndingIn } from "../feature.ts";
import { JOB_KIND } from "../job/codec.ts";
import { withRoutedJobs } from "../job/worker_lanes.ts";
import { withOrderedJobs } from "../order/turns.ts";
import { storedEntries } from "../outbox/outbox.ts";
import { SCHEDULE_KIND } from "../schedule/codec.ts";
import { scheduleActorId } from "../schedule/ids.ts";
import { flowBehaviour } from "./behaviour.ts";
import { decodeFlow, FLOW_KIND, readFlowJob } from "./codec.ts";
import { FlowDriver } from "./flow_driver.ts";
import { FLOW_ID_SUFFIX } from "./ids.ts";
import { RecentEnds } from "./recent_ends.ts";
import { FLOW_OUTBOX, newsForFlows } from "./upfront/news.ts";
import { journalsUpTo } from "./upfront/outcomes.ts";
import { UpfrontDriver } from "./upfront/upfront_driver.ts";

/** Flows that check their jobs at once; the others wait for a moment. */
const AWAKE_MAX = 128;
/** Likewise for the news of upfront flows' jobs. */
const NEWS_AWAKE_MAX = 512;

export const flowFeature = {
  kinds: { [FLOW_KIND]: { read: readFlow, journals }, ...storedEntries(FLOW_OUTBOX) },
  reservedIds: [idsEndingIn(FLOW_ID_SUFFIX)],
  install({ host, settings, report, isOrdered, isForWorkers, mayAwaitSchedule, repairs }) {
    const { system, clock } = host;
    const recentEnds = new RecentEnds(clock);
    host.events.subscribe(recentEnds);
    const reads = new SharedReads((ids) => system.readAll(ids));
    const upfront = new UpfrontDriver(system, clock);
    host.outbox(upfront.route, NEWS_AWAKE_MAX);
    host.events.subscribe({ messages: newsForFlows });
    const driver = new FlowDriver({
      repair: (id, retry) => repairs().repairForFlow(id, retry),
      upfront,
      clock,
      recentEnds,
      read: (ids) => reads.readAll(ids),
      send: (id, message) => system.signal({ kind: FLOW_KIND, id }, message),
      notifySchedule: (scheduleId, jobId) =>
        system.signal({ kind: SCHEDULE_KIND, id: scheduleActorId(scheduleId) }, {
          kind: "job-over",
          jobId,
          leavesWork: true, // (schedule.H9)
        }),
      sendToJob: (id, message, settle) =>
        system.signal({ kind: JOB_KIND, id }, message, (settled) => settle(settled as never)),
    });
    host.register({
      behaviour: withOrderedJobs(
        withRoutedJobs(flowBehaviour(report, { settings, mayAwaitSchedule }), isForWorkers),
        isOrdered,
      ),
      perform: (effect, snapshot) => driver.perform(effect, snapshot),
      admission: AWAKE_MAX,
    });
  },
} satisfies Feature;

function readFlow(snapshot: Snapshot): void {
  const { spec: { nodes, callback }, createdAtMs } = decodeFlow(snapshot);
  for (const job of [callback, ...nodes.map((node) => node.job)]) {
    if (job !== null) readFlowJob(job, { createdAtMs, nowMs: createdAtMs });
  }
}

function journals(snapshot: Snapshot): readonly string[] {
  return journalsUpTo(ifReadable(() => decodeFlow(snapshot))?.lastLine ?? 0);
}
