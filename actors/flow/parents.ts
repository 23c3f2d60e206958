/**
 * Parents: the results of a job's parents, for its handler.
 *
 * Invariant: flow.N2. Every parent is included with its state, whatever the bound; results and errors are added
 * smallest first while they fit, so that one large result does not displace the others.
 * @module
 */
import { parseAsWritten } from "../../runtime/json/numbers.ts";
import type { ErrorReport } from "../job/attempt/error.ts";
import { utf8Bytes } from "../../runtime/json/text.ts";
import { VALUE_BYTES_MAX } from "../job/value_limit.ts";
import { NODE_STATES, type NodeEnd } from "./state.ts";

/** How a parent ended, with its result. */
export interface ParentOutcome {
  readonly key: string;
  readonly end: NodeEnd;
  /** JSON text; null: there is none. */
  readonly result: string | null;
  readonly error: ErrorReport | null;
  readonly isOmitted?: true;
}

const ENDS = { completed: "c", failed: "f", cancelled: "x", skipped: "s" } as const;

/** A member of `ctx.parents`. */
interface CopiedOutcome {
  readonly state: keyof typeof ENDS;
  readonly result?: unknown;
  readonly error?: ParentOutcome["error"];
  readonly omitted?: true;
}

/** Bytes of all results and errors for one child: the largest result, and some small ones. */
export const PARENTS_BYTES_MAX = VALUE_BYTES_MAX + 64 * 1024;

/** The outcomes without the results and errors that don't fit (flow.N2). More outcomes can only displace further ones. */
export function withinBound(outcomes: readonly ParentOutcome[]): readonly ParentOutcome[] {
  const details = outcomes.map(detailOf);
  if (3 * details.reduce((sum, { length }) => sum + length, 0) <= PARENTS_BYTES_MAX) {
    return outcomes;
  }
  const sizes = details.map(utf8Bytes);
  let bytes = 0;
  const bySize = sizes.map((_, at) => at).sort((a, b) => sizes[a]! - sizes[b]!);
  const told = new Set(bySize.filter((at) => (bytes += sizes[at]!) <= PARENTS_BYTES_MAX));
  return outcomes.map((one, at) =>
    told.has(at) ? one : { ...one, result: null, error: null, isOmitted: true }
  );
}

/** `{[key]: {state, result?, error?, omitted?}}` as JSON text (flow.N2). */
export function parentsText(outcomes: readonly ParentOutcome[]): string {
  const entries = withinBound(outcomes).map((one) => {
    const detail = one.isOmitted ? ',"omitted":true' : detailOf(one);
    return `${JSON.stringify(one.key)}:{"state":"${NODE_STATES[one.end]}"${detail}}`;
  });
  return `{${entries.join(",")}}`;
}

/** Reverses {@link parentsText}. */
export function outcomesIn(parents: string): readonly ParentOutcome[] {
  const members = Object.entries(parseAsWritten(parents) as Record<string, CopiedOutcome>);
  return members.map(([key, { state, result, error = null, omitted }]) => ({
    key,
    end: ENDS[state],
    result: result === undefined ? null : JSON.stringify(result),
    error,
    ...(omitted && { isOmitted: true }),
  }));
}

/** `text` from `parentsText`, without the result of the parent `key`; numbers keep every digit. */
export function withoutParent(text: string, key: string): string {
  const outcomes = parseAsWritten(text) as Record<string, { readonly state: string }>;
  const outcome = Object.hasOwn(outcomes, key) ? outcomes[key] : undefined;
  if (outcome === undefined || Object.keys(outcome).length === 1) return text;
  const { state } = outcome;
  return JSON.stringify({ ...outcomes, [key]: { state, omitted: true } });
}

/** The part after the state; may be empty. */
function detailOf({ result, error }: ParentOutcome): string {
  if (result !== null) return `,"result":${result}`;
  if (error === null) return "";
  const { name, message } = error;
  return `,"error":${JSON.stringify({ name, message })}`;
}
