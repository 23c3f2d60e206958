/**
 * Warnings: what may hurt in a rerun. A dry run and the real one have the same.
 *
 * They have no ids, keys or counts, so that those of many jobs come to a few.
 * @module
 */
import { withoutKey } from "../../../actors/job/attempt/keys.ts";
import { BACKOFF } from "../../../actors/job/attempt/waits.ts";
import { cutOf } from "./cut.ts";
import type { Entry } from "./entries.ts";
import { HISTORIES_MAX } from "./failed_items.ts";
import { signalsNowInTime } from "./late_signals.ts";
import { overlappingStepsOf, possibleLosersOf } from "./neighbours.ts";
import { type CutHistory, hasTakenEffect, type Plan } from "./plan.ts";

const NAMES_MAX = 20;

export function warningsOf(history: CutHistory, plan: Plan): string[] {
  const { undos, earlierJobs } = history;
  const ofOtherItems = namesOf(repeatedOfOtherItems(history));
  const losers = namesOf(possibleLosersOf(history, plan.waits));
  const late = namesOf(signalsNowInTime(history));
  const overlapping = namesOf(overlappingStepsOf(history));
  const ready = namesOf(undos.filter(({ state }) => state === "ready"));
  const undone = namesOf(undos.filter(({ state }) => state === "completed"));
  return [
    ...repairWarningsOf(history),
    ofOtherItems &&
    `these steps of other items run again too, because they began later: ${ofOtherItems}. ` +
      "If no item needs another's result, keep them with onlyItems (--only-items)",
    losers &&
    `these steps, children or signals came after work that runs again, and now come first: ${losers}. ` +
      "If one has lost a race against that work, it now wins. To run both sides again, rerun from an earlier step",
    late && `these signals came too late for waits that begin again, and are now in time: ${late}`,
    overlapping &&
    `these steps keep their results, although they ended after work that runs again: ${overlapping}. ` +
      "If one awaits that work inside its function, rerun from a step before both",
    ready &&
    `if the rerun fails or is cancelled, the undos of these steps run, also in a job that had completed: ${ready}`,
    undone && `these steps were undone, and now run again: ${undone}`,
    isOrderUncertain(history) &&
    "the order of the steps is uncertain, because a version before 0.7.0 has run them: check that " +
      "the dry run lists every step that needs the new result, and none that must not run again",
    earlierJobs.some(({ traits }) => traits === undefined) &&
    "jobs that a version before 0.7.0 has submitted are gone, so they are known only by the order " +
      "of the calls. If the rerun changes that order, one job may be repeated and another left out",
  ].flatMap((text) => text || []);
}

function repairWarningsOf({ entries, cut, repairs }: CutHistory): string[] {
  if (repairs.size === 0) return [];
  const all = [...repairs.values()];
  const refused = namesOf(all.flatMap(({ items, wait }) => items.has("refused-item") ? wait : []));
  const deleted = namesOf(
    all.flatMap(({ items, wait }) => items.has("recreated-item") ? wait : []),
  );
  const revived = namesOf(all.flatMap(({ revives, wait }) => revives ? wait : []));
  const nested = namesOf(all.flatMap(({ isNested, wait }) => isNested ? wait : []));
  const unchecked = namesOf(all.flatMap(({ mayBeNested, wait }) => mayBeNested ? wait : []));
  const older = namesOf(all.flatMap(({ lacksOptions, wait }) => lacksOptions ? wait : []));
  const limited = namesOf(all.flatMap(({ items, wait }) => items.has("skipped-item") ? wait : []));
  const whole = namesOf(
    entries.filter(({ kind, id }) => kind === "each" && !cut.kept.has(id) && !repairs.has(id)),
  );
  return [
    refused &&
    `some items of these fan-outs stay failed, because their child jobs have run undos: ${refused}. ` +
      "Retry each of those jobs by itself, whose refusal says how, and then repair the fan-out",
    deleted &&
    `some items of these fan-outs run again from their start, because their child jobs are deleted: ${deleted}. ` +
      "That repeats their completed steps, even if such a job was retried with success before its deletion",
    revived &&
    `this also runs items of these fan-outs whose child jobs were cancelled: ${revived}. ` +
      "To leave one out, cancel it again",
    nested &&
    `the child jobs of these fan-outs keep failed items of their own: ${nested}. ` +
      "Repair those jobs first, with fromStep and onlyFailed (--from-step, --only-failed). " +
      "That repeats what they have completed after their fan-outs, with new idempotency keys",
    unchecked &&
    `only the first ${HISTORIES_MAX} child jobs of these fan-outs were checked for failed items of their own: ${unchecked}. ` +
      "If others have any, they fail again: then repair those jobs first, with fromStep and onlyFailed (--from-step, --only-failed)",
    older &&
    `these fan-outs run one item at a time, because a version before 0.8.0 has not stored their options: ${older}. ` +
      "It is faster to retry the failed child jobs first",
    limited &&
    `these fan-outs keep the maxFailures with which they began: ${limited}. ` +
      "Items that fail again count too, so they may stop again. To get past items that always fail, " +
      "let their handler return for them, or rerun all items with a higher maxFailures, without onlyFailed (--only-failed)",
    whole &&
    `these fan-outs began later, so they run again with all their items, and new idempotency keys: ${whole}`,
  ];
}

function repeatedOfOtherItems(history: CutHistory): Entry[] {
  const { job, entries, cut, wish } = history;
  if (cut.targets.every(({ key }) => key === undefined)) return [];
  const failed = cut.targets.map(({ id }) => id);
  const { kept } = cutOf(job, entries, { ...wish, onlyItems: true, failed });
  return entries.filter((one) =>
    one.key !== undefined && kept.has(one.id) && !cut.kept.has(one.id) &&
    (one.kind === "step"
      ? hasTakenEffect(one, history)
      : one.kind === "call" || one.kind === "each")
  );
}

/** What has ended before the rerun's start is certainly not built on it. */
function isOrderUncertain({ entries, cut: { targets } }: CutHistory): boolean {
  if (targets.length === 0) return false;
  const startAt = Math.min(
    ...targets.map(({ delivered, isInner }) => delivered?.at ?? (isInner ? 0 : Infinity)),
  );
  return entries.some((one) => {
    const { kind, name, called, last, delivered, isInner, outer } = one;
    if (called.isRecorded || kind === "step" && last === undefined || name.endsWith(BACKOFF)) {
      return false;
    }
    return isInner && outer === undefined ||
      !targets.includes(one) && (delivered?.at ?? Infinity) > startAt;
  });
}

function namesOf(uses: readonly { readonly name: string }[]): string {
  const names = [...new Set(uses.map(({ name }) => `"${withoutKey(name)}"`))].sort();
  return names.slice(0, NAMES_MAX).join(", ") + (names.length > NAMES_MAX ? " and others" : "");
}
