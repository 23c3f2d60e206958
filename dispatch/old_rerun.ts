/**
 * OldRerun: which of the failed steps that a library of 0.10.0 wants to run again may do so.
 *
 * Intuition: that library also takes back an error whose fallback has failed, although the fallback may have had its
 * effect. So an error stays if it may have had one. Today's library then gets it in its replay, and asks for the step
 * itself if the handler throws it. What today's libraries ask for is not checked: they see branches and thrown errors,
 * which a history doesn't show.
 * @module
 */
import { keyOf } from "../actors/job/attempt/keys.ts";
import type { HistoryLine } from "../actors/job/attempt/step_journal.ts";
import type { CallOrder } from "../actors/job/attempt/step_starts.ts";
import { type RerunTry, waitId, type WaitSummary } from "../actors/job/attempt/waits.ts";

/** A step outside of others. */
interface Call {
  readonly id: string;
  readonly key: string | undefined;
  /** The line of the last result or error that the handler had got; -1: none. */
  readonly after: number;
  /** Its own line; past the last one if it has none. */
  readonly at: number;
}

/** `lines` are in the order of their delivery. */
export function checkedRerun(
  lines: readonly HistoryLine[],
  { rerun, oldRerun }: Pick<WaitSummary, "rerun" | "oldRerun">,
): readonly RerunTry[] | undefined {
  if (rerun === undefined || oldRerun === undefined) return rerun;
  const calls: Call[] = [];
  const lineOf = new Map<string, number>();
  const completed = new Set<string>();
  const add = (name: string, turn: number, { after, outer }: CallOrder, at: number) => {
    if (after === undefined || outer !== undefined) return;
    calls.push({ id: idOf(name, turn), key: keyOf(name), after: lineOf.get(after) ?? -1, at });
  };
  lines.forEach((line, at) => {
    if ("wait" in line) return lineOf.set(waitId(line.wait), at);
    const [name, , turn = 1, effects] = line.step;
    add(name, turn, effects ?? {}, at);
    lineOf.set(idOf(name, turn), at);
    // A fallback that has completed since then still stands in for that error.
    if (!effects?.error && (line.atMs ?? 0) <= oldRerun.untilMs) completed.add(idOf(name, turn));
  });
  for (const step of oldRerun.begun) add(step.name, step.turn, step, lines.length);
  const unfinished = Map.groupBy(calls.filter(({ id }) => !completed.has(id)), (one) => one.after);
  const replaced = new Set<string>();
  /** Those of the unfinished steps that began after the line, with only errors between. */
  const keys = new Set<Call["key"]>();
  let earliestLaterCall = Infinity;
  for (let at = lines.length - 1; at >= 0; at--) {
    while ((calls.at(-1)?.at ?? -1) > at) {
      earliestLaterCall = Math.min(earliestLaterCall, calls.pop()!.after);
    }
    const line = lines[at]!;
    if ("wait" in line || !line.step[3]?.error) {
      keys.clear();
      continue;
    }
    for (const { key } of unfinished.get(at) ?? []) keys.add(key);
    const own = calls.at(-1);
    if (own?.at !== at || keys.size === 0) continue;
    // After a step that ran beside others, another key is another item. In a loop it may be a second provider.
    const ranAlone = own.after === at - 1 && earliestLaterCall >= at;
    if (ranAlone || own.key === undefined || keys.has(own.key) || keys.has(undefined)) {
      replaced.add(`${line.step[3].try ?? 1} ${own.id}`);
    }
  }
  return rerun.filter(([name, turn, tries]) => !replaced.has(`${tries} ${idOf(name, turn)}`));
}

function idOf(name: string, turn: number): string {
  return waitId({ kind: "step", name, turn });
}
