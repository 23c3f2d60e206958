/**
 * FailedItems: the fan-outs that a rerun with `onlyFailed` opens again, and what becomes of their failed items.
 *
 * Not here: the repair itself (actors/job/waits/repair.ts).
 * @module
 */
import { readJournal } from "../../../actors/job/attempt/journal_driver.ts";
import {
  type FanOutResult,
  isSkipped,
  type ItemOutcome,
  OUTCOMES_PER_PAGE,
  waitId,
} from "../../../actors/job/attempt/waits.ts";
import { ownJob } from "../../../actors/job/ownership.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { encodeBody } from "../../../actors/job/stored/body.ts";
import { batchOf, outcomesStream } from "../../../actors/job/submitting/child_ids.ts";
import { countsOfResult } from "../../../actors/job/waits/fan_out_counts.ts";
import { BY_PARENT, expiryOf } from "../../../actors/job/waits/outbox.ts";
import {
  type EndedWait,
  nextRunOf,
  type OpenWait,
  skippedItemsOf,
} from "../../../actors/job/waits/state.ts";
import { whyNoRetry } from "../../../actors/job/waits/undo.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { readEach } from "../read_each.ts";
import type { RerunWish } from "../requests.ts";
import { areRelated, type Cut } from "./cut.ts";
import { type Entry, follows } from "./entries.ts";
import { Journal, type Outline } from "./journal.ts";
import { Obstacle } from "./obstacle.ts";

/** A request reads the histories of so many failed children of a fan-out that have fan-outs themselves. */
export const HISTORIES_MAX = 100;

/** What a repair does with an item. */
export type ItemEffect =
  | "kept-item"
  | "retried-item"
  | "recreated-item"
  | "adopted-item"
  | "refused-item"
  | "skipped-item";

/** A fan-out that has ended with failed items. */
export interface FailedFanOut extends FanOutResult {
  readonly wait: EndedWait;
}

/** A fan-out that has taken the failure of an item. */
export interface FanOutWithFailures {
  readonly name: string;
  readonly child?: ActorId | undefined;
  /** The items whose outcomes it still waits for. Absent: it has ended. */
  readonly active?: readonly number[];
  readonly hasSkippedItems: boolean;
}

export interface PlannedRepair {
  readonly wait: OpenWait;
  readonly items: ReadonlyMap<ItemEffect, number>;
  /** The children that it retries, and that have had waits or stored errors. */
  readonly workflowItems: readonly ActorId[];
  /** It retries a child that a user has cancelled. */
  readonly revives: boolean;
  /** It retries a child that keeps failed items of its own. */
  readonly isNested: boolean;
  /** That is unknown, because more than `HISTORIES_MAX` of them have fan-outs. */
  readonly mayBeNested: boolean;
  /** A version before 0.8.0 has ended the fan-out, and has not stored its options. */
  readonly lacksOptions: boolean;
}

type Reader = Pick<ActorSystem, "journal" | "readAll">;

/** By the ids of their waits. Rejects like a {@link Journal}. */
export async function readFailedFanOuts(
  journal: Journal,
  outline: readonly Outline[],
): Promise<ReadonlyMap<string, FailedFanOut>> {
  const found = new Map<string, FailedFanOut>();
  for (const empty of outline) {
    const line = "wait" in empty && empty.wait.kind === "each" && await journal.filled(empty);
    if (!line || !("wait" in line) || line.wait.result === undefined) continue;
    const result: FanOutResult = JSON.parse(line.wait.result);
    if (result.failed > 0) found.set(waitId(line.wait), { ...result, wait: line.wait });
  }
  return found;
}

/** Rejects with `Fault`. */
export async function readFanOutsWithFailures(
  system: Reader,
  id: ActorId,
  job: JobState,
): Promise<FanOutWithFailures[]> {
  if (job.waits?.itemPages === undefined) return [];
  const open = job.waits.open.flatMap(({ name, child, fanOut }) =>
    fanOut?.failed
      ? { name, child, active: fanOut.active, hasSkippedItems: skippedItemsOf(fanOut) > 0 }
      : []
  );
  const journal = new Journal(system, { id, job });
  try {
    const ended = await readFailedFanOuts(journal, await journal.outlines());
    return [
      ...Array.from(
        ended.values(),
        ({ wait: { name, child }, skipped = 0 }) => ({ name, child, hasSkippedItems: skipped > 0 }),
      ),
      ...open,
    ];
  } catch (error) {
    // A history that can't be read is for the job's next attempt to report.
    if (error instanceof Obstacle) return open;
    throw error;
  }
}

/** A fan-out that follows discarded work may get other items, so it is called again instead. */
export function repairableOf(entries: readonly Entry[], cut: Cut, wish: RerunWish): Entry[] {
  const gone = entries.filter((one) =>
    one.kind === "step" ? !one.isInner && cut.discardedSteps.includes(one) : !cut.kept.has(one.id)
  );
  return cut.targets.filter((target) =>
    !gone.some((one) => areRelated([target, one], wish) && follows(target, one))
  );
}

/** Rejects with `Fault`, or with an {@link Obstacle}. */
export async function readRepair(
  system: Reader,
  { id, job, nowMs }: { readonly id: ActorId; readonly job: JobState; readonly nowMs: number },
  ended: FailedFanOut,
): Promise<PlannedRepair> {
  const { total, failed, batch: from } = ended;
  const { number: _number, endedAtMs, result: _result, options, ...wait } = ended.wait;
  const { sample, ...found } = await survey(system, id, ended);
  const template = options?.template ??
    (sample && encodeBody({ ...sample.spec, payload: "null" }, wait.sinceMs));
  if (template === undefined) {
    throw new Obstacle(
      "the failed child jobs are deleted, and a version before 0.8.0 has not stored their options: " +
        "rerun the job without onlyFailed",
    );
  }
  // A journal's name is never used twice, and neither is the number of a run.
  const to = batchOf(wait.child!) + nextRunOf(job).toString(16);
  // The time halfway between the old failures and the new ones allows for the most difference between clocks.
  const sinceMs = Math.ceil((endedAtMs + nowMs) / 2);
  const { concurrency = 1, delayMs = null, maxFailures, firstSkipped } = options ?? {};
  const fanOut = {
    ...{ template, delayMs, total, concurrency, ...(maxFailures !== undefined && { maxFailures }) },
    ...{ created: 0, page: 0, pageStart: 0, active: [], failed: 0 },
    repair: { from, to, uncopied: total - failed, sinceMs, ...(firstSkipped && { firstSkipped }) },
  };
  return {
    wait: { ...wait, round: 0, fanOut, againMs: nowMs },
    ...found,
    lacksOptions: options === undefined,
  };
}

/**
 * Counts the items by what will become of them. It reads every failed child, because any of them can rule the repair
 * out (services.GO1, services.GO2). `sample` is the first that still exists.
 */
async function survey(
  system: Reader,
  id: ActorId,
  result: FanOutResult,
): Promise<
  Pick<PlannedRepair, "items" | "workflowItems" | "revives" | "isNested" | "mayBeNested"> & {
    readonly sample: JobState | undefined;
  }
> {
  const { batch } = result;
  const { total, completed, failed, skipped = 0 } = countsOfResult(result);
  const items = new Map<ItemEffect, number>();
  const add = (effect: ItemEffect, count: number) => {
    if (count > 0) items.set(effect, (items.get(effect) ?? 0) + count);
  };
  const workflowItems: ActorId[] = [];
  let sample: JobState | undefined;
  let [seen, histories] = [0, 0];
  let [revives, isNested] = [false, false];
  for (let page = 0; seen < failed && page * OUTCOMES_PER_PAGE < total; page++) {
    const ids: ActorId[] = [];
    for await (const { text } of readJournal(system, { id, stream: outcomesStream(batch, page) })) {
      const outcome: ItemOutcome = JSON.parse(text);
      if (outcome.state !== "completed" && !isSkipped(outcome)) ids.push(actorId(outcome.jobId));
    }
    let deleted = ids.length;
    for await (const stored of readEach(system, ids)) {
      const child = ownJob(stored, {});
      if (child === undefined) continue;
      sample ??= child;
      deleted--;
      const effect = effectOn(child);
      add(effect, 1);
      if (effect !== "retried-item") continue;
      if (child.waits !== undefined) workflowItems.push(stored.id);
      revives ||= child.state === "cancelled" && child.cancelledBy !== BY_PARENT &&
        !expiryOf(child);
      if (isNested || !child.waits?.itemPages || histories++ >= HISTORIES_MAX) continue;
      isNested = (await readFanOutsWithFailures(system, stored.id, child)).length > 0;
    }
    add("recreated-item", deleted);
    seen += ids.length;
  }
  add("skipped-item", skipped);
  add("kept-item", completed);
  const mayBeNested = histories > HISTORIES_MAX;
  return { items, workflowItems, revives, isNested, mayBeNested, sample };
}

function effectOn({ state, waits }: JobState): ItemEffect {
  if (state !== "failed" && state !== "cancelled") return "adopted-item";
  return whyNoRetry(waits) === null ? "retried-item" : "refused-item";
}
