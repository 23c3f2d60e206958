/**
 * Repair: a fan-out that had ended is open again, and runs only the items that had failed or were skipped.
 *
 * Intuition: journals only grow, and libraries expect one outcome for each item. So a repair goes through the old outcomes
 * in the order of their lines, and writes new journals. It copies the outcome of a completed item. A failed item becomes
 * active again, and its child is retried. So does a skipped item that has a child. After the last old outcome, the other
 * items get their children as in any fan-out. A library just sees a fan-out that hasn't ended yet.
 *
 * Invariants: waits.R1. Each old outcome is taken once, in the commit that copies it or asks for its child to run.
 * waits.R2. A page of old outcomes is deleted in the commit that takes its last line, so repairs add no storage.
 * waits.R3. An old failure that the outbox delivers again is no outcome: it only repeats the retry of its child.
 * waits.R4. A deleted child is created again with its old idempotency keys, unless it had run undos.
 * waits.R5. `maxFailures` counts from 0 again, and counts every failure. It holds back only the items that had been
 * skipped: every failed item runs again.
 * Not here: which fan-outs are repaired (services/jobs/rerun/failed_items.ts), and the reads (repair_driver.ts).
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import { draftsOfJob } from "../../deadline/job_drafts.ts";
import { OUTCOMES_PER_PAGE } from "../attempt/waits.ts";
import { withoutExpiry } from "../commands/respec.ts";
import type { JobMessage } from "../messages.ts";
import type { JobState } from "../state.ts";
import type { JobStep } from "../step.ts";
import { decodeBody } from "../stored/body.ts";
import { itemId, outcomesStream } from "../submitting/child_ids.ts";
import { largeChars, largeInputChars } from "../value_limit.ts";
import { WaitsChange } from "./change.ts";
import { stepOf } from "./children.ts";
import { childRetryTimeOf, draftOfChildNews } from "./outbox.ts";
import { isStopped, type OpenWait } from "./state.ts";

type Message = Extract<JobMessage, { kind: "repair-items" }>;

/** `repair-items`: takes the next old outcomes, which are all from one page. Without any, they were not found. */
export function repairItems(job: JobState, message: Message, context: ReducerContext): JobStep {
  const { batch, created, completed, page, pageStart } = message;
  const change = new WaitsChange(job, context.nowMs);
  const wait = change.waits.open.find(({ fanOut }) => fanOut?.repair?.to === batch);
  const fanOut = wait?.fanOut;
  if (!wait || !fanOut?.repair || fanOut.created !== created || job.finishedAtMs !== null) {
    return stepOf(change, false); // (waits.R1)
  }
  const next = created + completed.length + message.again.length;
  if (next === created) {
    const message = `items or outcomes of the fan-out ${JSON.stringify(wait.name)} are lost: ` +
      "rerun the job from it without onlyFailed";
    change.end(wait, { error: { name: "ItemsMissing", message } });
    return stepOf(change, false);
  }
  const { repair, active, total } = fanOut;
  const hasOldLeft = next < (repair.firstSkipped?.created ?? total);
  const outcomePage = Math.floor(created / OUTCOMES_PER_PAGE);
  change.set({ journalBytes: Math.max(0, (change.waits.journalBytes ?? 0) - message.oldBytes) });
  // What was skipped stays so once the repair is stopped (waits.R5).
  const staySkipped = isStopped(fanOut)
    ? message.again.flatMap(({ skipped }) => skipped ?? [])
    : [];
  const again = message.again.filter(({ skipped }) => !skipped || !isStopped(fanOut));
  const wereSkipped = again.flatMap(({ skipped }) => skipped?.index ?? []);
  for (const outcome of [...completed, ...staySkipped]) {
    change.writeCounted(outcomesStream(batch, outcomePage), JSON.stringify(outcome));
  }
  runAgain(change, { wait, again }, context);
  change.replace(wait, {
    ...wait,
    ...(completed.some(({ result = "" }) => largeChars(result) > 0) && { hasLargeResult: true }),
    fanOut: {
      ...fanOut,
      created: next,
      page,
      pageStart,
      ...(!hasOldLeft && repair.firstSkipped),
      active: [...active, ...again.map(({ index }) => index)],
      ...(staySkipped.length > 0 && { revoked: (fanOut.revoked ?? 0) + staySkipped.length }),
      repair: {
        ...repair,
        uncopied: repair.uncopied - message.copied,
        ...(wereSkipped.length > 0 &&
          { wereSkipped: [...repair.wereSkipped ?? [], ...wereSkipped] }),
      },
    },
  });
  const step = stepOf(change, false);
  if (hasOldLeft && next % OUTCOMES_PER_PAGE !== 0) return step;
  const droppedJournals = [outcomesStream(repair.from, outcomePage)]; // (waits.R2)
  return { ...step, carries: { ...step.carries, droppedJournals } };
}

/** Retries the children that exist, and creates the others again under their old ids. */
function runAgain(
  { job, inserts }: WaitsChange,
  { wait, again }: { readonly wait: OpenWait } & Pick<Message, "again">,
  { id: parent, nowMs, nextVersion: version }: ReducerContext,
): void {
  // As in any retry, the user wants the job now, even if it has expired.
  const template = withoutExpiry(decodeBody(wait.fanOut!.template, wait.sinceMs));
  const runAtMs = Math.max(nowMs, template.runAtMs, childRetryTimeOf(job));
  const children: ActorId[] = [];
  for (const { index, payload, skipped: _, ...keys } of again) {
    const id = itemId(wait.child!, index);
    if (payload === undefined) children.push(id);
    else inserts.push(...draftsOfJob({ ...template, ...keys, payload, runAtMs }, { id, nowMs }));
  }
  if (children.length === 0) return;
  const readsLarge = wait.hasLargeChild || largeInputChars(job.spec) > 0 || undefined;
  const news = { retry: { parent, children }, readsLarge };
  inserts.push(draftOfChildNews({ from: parent, nowMs, version }, news));
}
