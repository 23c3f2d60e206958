/**
 * The feature of jobs, and of the news between parents and their children. The dispatcher adds the jobs themselves.
 * @module
 */
import type { Snapshot } from "../../runtime/snapshot.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import type { Feature } from "../feature.ts";
import { storedEntries } from "../outbox/outbox.ts";
import { kindOfObserver } from "../schedule/ids.ts";
import { listRetry } from "../schedule/run/retries_driver.ts";
import { settleLateJob } from "../unique/late_job_driver.ts";
import { passOnSignals } from "../unique/successor_driver.ts";
import { decodeJob, JOB_KIND } from "./codec.ts";
import { endsOfRelays, receiptBehaviour } from "./collect/receipt_life_driver.ts";
import { decodeReceipt, RECEIPT_KIND } from "./collect/receipts_driver.ts";
import { journalsOfRun } from "./continuing.ts";
import { observersBy } from "./events.ts";
import { journalsOf } from "./journals.ts";
import { endLeftovers } from "./leftovers_driver.ts";
import { LOG_STREAM } from "./state.ts";
import { CHILD_NEWS_MARK, CHILD_OUTBOX } from "./waits/outbox.ts";
import { ChildNewsDriver } from "./waits/outbox_driver.ts";

/** Entries that are told at once; the others wait for a moment. */
const NEWS_AWAKE_MAX = 512;

export const jobFeature = {
  kinds: {
    [JOB_KIND]: { read: readJob, busy: true, journals: journalsOfJob },
    [RECEIPT_KIND]: { read: decodeReceipt, busy: true },
    ...storedEntries(CHILD_OUTBOX),
  },
  reservedIds: [
    { has: (id) => id.includes(CHILD_NEWS_MARK), rule: `must not contain ${CHILD_NEWS_MARK}` },
  ],
  install({ host, quotas, repairs }) {
    const { system, clock } = host;
    const news = new ChildNewsDriver({
      system,
      quotas,
      passOnSignals: (id) => passOnSignals(system, id, clock.wallMs()),
      settleLateJob: (id) => settleLateJob(system, id),
      endLeftovers: (job) => endLeftovers(system, job),
      listRetry: (job) => listRetry(system, job, clock.wallMs()),
      followUp: (stored) => repairs().followUp(stored),
      tellKey: (id, jobId) =>
        system.signal({ kind: kindOfObserver(id), id }, { kind: "job-over", jobId }),
      nowMs: () => clock.wallMs(),
    });
    host.outbox(news.route, NEWS_AWAKE_MAX);
    host.register({ behaviour: receiptBehaviour });
    host.events.subscribe(
      endsOfRelays((id, message) => system.ref(RECEIPT_KIND, id).tell(message)),
    );
    host.events.subscribe(
      observersBy((id, message) => system.signal({ kind: kindOfObserver(id), id }, message)),
    );
  },
} satisfies Feature;

/** Decoding leaves payloads and results as text, which responses embed as it is. */
function readJob(snapshot: Snapshot): void {
  const { spec, result, checkpoint } = decodeJob(snapshot);
  for (const text of [spec.payload, result, checkpoint]) if (text !== "null") JSON.parse(text);
}

function journalsOfJob(snapshot: Snapshot): readonly string[] {
  // Whatever writes a line for a job has changed the job before, or does so in the same commit.
  if (snapshot.version === 1) return [];
  const job = ifReadable(() => decodeJob(snapshot));
  return job === undefined ? [LOG_STREAM, ...journalsOfRun({})] : journalsOf(job);
}
