/**
 * ReplayedOrder: says in a job's log that a replay may have changed the order of its calls for one ordered key or list.
 *
 * Intuition: a replay lists the calls of stored steps apart from those outside of steps, and nothing records which of them
 * came first. That can't be refused, because programs may already submit jobs and items so.
 * @module
 */
import type { Snapshot } from "../../../runtime/snapshot.ts";
import { type IsOrdered, takesPlaceAtOnce } from "../../order/turns.ts";
import { decodeJob } from "../codec.ts";
import { isItem } from "../collect/list.ts";
import { separatingValuesOf } from "../collect/option_table.ts";
import type { JobSpec } from "../spec.ts";
import { type JobChange, type JobStep, withLogLine } from "../step.ts";
import { relayTaskOf } from "./relay.ts";
import type { Submission } from "./submission.ts";

/** The new jobs must have their keys. */
export function warnOfReplayedOrder(
  step: JobStep,
  { message, context: { nowMs } }: JobChange,
  { isOrdered }: { readonly isOrdered: IsOrdered },
): JobStep {
  const inserts = step.carries?.inserts;
  if (inserts === undefined || message.kind !== "ended-submitting") return step;
  const { submissions = [] } = message.outcome.kind === "ok" ? message.outcome : {};
  const stored = submissions.filter(({ step }) => step === "stored");
  const outside = submissions.filter(({ step }) => step === undefined);
  if (stored.length === 0 || outside.length === 0) return step;
  const linesOf = (calls: readonly Submission[]) =>
    new Map(calls.flatMap(({ id, relay }) => {
      const draft = inserts.find((one) => one.id === (relay?.id ?? id));
      const own = draft && decodeJob(draft as Snapshot).spec;
      return own ? lineOf(relayTaskOf(own)?.spec ?? own, { isOrdered, nowMs }) : [];
    }));
  const ofSteps = linesOf(stored);
  const [, title] = [...linesOf(outside)].find(([line]) => ofSteps.has(line)) ?? [];
  if (title === undefined) return step;
  const text = `${new Date(nowMs).toISOString()} this job has submitted to ${title} both inside ` +
    "and outside of steps. After a wait or a retry, the calls of stored steps count first, even if " +
    "another call came before them. To keep the order of the calls, make each of them inside a step";
  return withLogLine(step, text);
}

/** The ordered key or else the list in which this has an order, and its name for people; empty: it has none. */
function lineOf(
  spec: JobSpec,
  { isOrdered, nowMs }: { readonly isOrdered: IsOrdered; readonly nowMs: number },
): [line: string, title: string][] {
  const { name, queue, concurrencyKey } = spec;
  if (takesPlaceAtOnce(spec, nowMs) && isOrdered(queue)) {
    return [[`${queue} ${concurrencyKey}`, `the ordered key "${concurrencyKey}"`]];
  }
  return isItem(spec) ? [[JSON.stringify(separatingValuesOf(spec)), `a list of ${name}`]] : [];
}
