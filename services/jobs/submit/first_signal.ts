/**
 * FirstSignal: the warnings for a job that has just got its first signal by its unique key: it blocks an ordered key, or
 * the key has another job too.
 *
 * Intuition: senders with namespaces have their unique keys by queue, and all others share theirs (access.N3). Only the
 * program knows whether two such keys are meant to be one. The other job is looked for after the commit, so of two jobs
 * that are created at once, at least one finds the other.
 * Cost: a search for one label, and a read. If teams have jobs of this handler with unique keys, also the tallies, and
 * that read has one id for each of the sender's queues with unfinished jobs.
 * @module
 */
import { decodeJob, isOver, JOB_KIND } from "../../../actors/job/codec.ts";
import type { JobSpec } from "../../../actors/job/spec.ts";
import { label, parseTally } from "../../../actors/job/stored/indexing.ts";
import { covers, OWN_PREFIX } from "../../../actors/queue/namespaces.ts";
import { uniqueKeyId } from "../../../actors/unique/behaviour.ts";
import { sharedKeyHash } from "../../../actors/unique/names_driver.ts";
import { reportIfBug } from "../../../runtime/caught_bug.ts";
import { LOAD_IDS_MAX } from "../../../runtime/limits.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import { logInJob } from "../job_log.ts";
import type { JobRecord } from "../requests.ts";
import { keepsOrder } from "./list_order.ts";
import type { SubmissionDeps } from "./needs.ts";
import { storedKey } from "./shared_key.ts";
import { keyWithin, shownUniqueKey } from "./unique_ids.ts";

const FINISHED: readonly string[] = ["completed", "failed", "cancelled"];

/**
 * The field `warning` of the signal's outcome, which the job's log gets too. `asked` is the job of its submission.
 */
export async function firstSignalWarning(
  deps: SubmissionDeps,
  { record: { id, job: { spec } }, warning: other }: {
    readonly record: JobRecord;
    readonly warning?: string;
  },
  asked: JobSpec,
): Promise<{ warning?: string }> {
  const twin = await twinOf(deps, asked).catch(reportIfBug); // The signal is durable.
  const texts = [
    other,
    keepsOrder(deps, spec) && whyBlocking(spec),
    twin !== undefined && whyTwo(twin, { spec, asked }),
  ];
  const warning = texts.filter(Boolean).join(". Also, ");
  if (warning === "") return {};
  await logInJob(deps, id, warning);
  return { warning };
}

function whyBlocking({ name, concurrencyKey, queue }: JobSpec): string {
  return `the job of ${name} that gets this signal has the ordered key "${concurrencyKey}" in the ` +
    `queue ${queue}. So it reads no signal until that key's earlier jobs have ended, and the later ` +
    "ones can't start while it waits for signals. Signals keep their order without that: give the " +
    "job no concurrencyKey, or a queue that isn't ordered";
}

function whyTwo(
  twin: Snapshot,
  { spec, asked }: { readonly spec: JobSpec; readonly asked: JobSpec },
): string {
  const { queue, namespaces } = decodeJob(twin).spec;
  // A team may read the logs of its queues' jobs, whoever has submitted them.
  const other = asked.namespaces !== undefined || queue === spec.queue
    ? `${twin.id} in the queue ${queue}`
    : "one in another queue";
  const cure = asked.namespaces !== undefined && namespaces !== undefined
    ? "An API key with namespaces has its unique keys by queue, so name the same queue in all of them"
    : "API keys with namespaces don't share unique keys with other senders. So send all of them to " +
      "one queue with API keys that have namespaces";
  return `signals for the unique key "${
    shownUniqueKey(asked)
  }" now go to two jobs of ${spec.name}, and each gets only a part of them: the one that gets this ` +
    `signal, and ${other}. ${cure}. If you mean two jobs, give them different keys`;
}

/** An unfinished job of the same handler that the sender may see, and whose submitter wrote the same unique key. */
async function twinOf({ system }: SubmissionDeps, asked: JobSpec): Promise<Snapshot | undefined> {
  const key = shownUniqueKey(asked)!;
  const queues = new Set([asked.queue]);
  if (asked.namespaces !== undefined || await mayHaveTeamKeys(system, asked.name)) {
    for (const queue of await busyQueues(system, asked)) queues.add(queue);
  }
  const hashes = [key, ...[...queues].map((queue) => keyWithin(key, [queue]))]
    .filter((stored) => stored !== asked.uniqueKey)
    .map((stored) => sharedKeyHash({ mode: "unique", key: stored }));
  const records: (Snapshot | undefined)[] = [];
  for (let at = 0; at < hashes.length; at += LOAD_IDS_MAX) {
    records.push(...await system.readAll(hashes.slice(at, at + LOAD_IDS_MAX).map(uniqueKeyId)));
  }
  const onBehalfOf = asked.namespaces === undefined ? {} : { namespaces: asked.namespaces };
  for (const hash of hashes.filter((_, at) => records[at] !== undefined)) {
    const { job } = await storedKey(system, { hash, onBehalfOf });
    if (job !== null && !isOver(job) && decodeJob(job).spec.name === asked.name) return job;
  }
  return undefined;
}

/** False: no unfinished job of this handler has its unique key by queue. */
async function mayHaveTeamKeys(system: SubmissionDeps["system"], name: string): Promise<boolean> {
  const { snapshots, cursor } = await system.find({
    kind: JOB_KIND,
    labels: [label.teamKey(name)],
    order: "newest",
    limit: 1,
    indexOnly: true,
  });
  return snapshots.length > 0 || cursor !== null;
}

/** The sender's queues that have unfinished jobs; some of them several times. */
async function busyQueues(
  system: SubmissionDeps["system"],
  { namespaces }: JobSpec,
): Promise<string[]> {
  return [...(await system.tallies(JOB_KIND)).keys()]
    .flatMap((tally) => parseTally(tally) ?? [])
    .filter(({ state }) => !FINISHED.includes(state))
    .map(({ queue }) => queue)
    .filter((queue) => !queue.startsWith(OWN_PREFIX) && covers(namespaces ?? null, queue));
}
