/**
 * Parents: the results of a job's parents, for its handler.
 *
 * Invariant: flow.N2. Every parent is included with its state, whatever the bound; results and errors are added
 * smallest first while they fit, so that one large result does not displace the others.
 * @module
 */
import { parseAsWritten } from "../../runtime/json/numbers.ts";
import type { ErrorReport } from "../job/attempt/error.ts";
import { NODE_STATES, type NodeEnd } from "./state.ts";

/** How a parent ended, with its result. */
export interface ParentOutcome {
  readonly key: string;
  readonly end: NodeEnd;
  /** JSON text; null: there is none. */
  readonly result: string | null;
  readonly error: ErrorReport | null;
}

/** Characters of all results and errors for one child. */
export const PARENTS_CHARS_MAX = 256 * 1024;

/** `{[key]: {state, result?, error?, omitted?}}` as JSON text (flow.N2). */
export function parentsText(outcomes: readonly ParentOutcome[]): string {
  const details = outcomes.map(detailOf);
  const told = new Set<number>();
  let chars = 0;
  const bySize = details.map((_, at) => at).sort((a, b) => lengthOf(a) - lengthOf(b));
  for (const at of bySize) {
    if ((chars += lengthOf(at)) > PARENTS_CHARS_MAX) break;
    told.add(at);
  }
  function lengthOf(at: number): number {
    return details[at]?.length ?? 0;
  }
  const entries = outcomes.map(({ key, end }, at) => {
    const detail = told.has(at) ? details[at] : ',"omitted":true';
    return `${JSON.stringify(key)}:{"state":"${NODE_STATES[end]}"${detail}}`;
  });
  return `{${entries.join(",")}}`;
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
