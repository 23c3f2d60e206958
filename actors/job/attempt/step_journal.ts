/**
 * StepJournal: the form of a durable step's result in a job's journal: `["name",result]`, followed by the number of the
 * name's use from the second on, or by that number and the step's effects. Then comes the time at which it was
 * stored. Version 0.2.0 skips both. The outcome of a wait is a line of the same journal, and an object.
 * @module
 */
import { Fault } from "../../../runtime/fault.ts";
import { itemTexts } from "../../../runtime/json/part.ts";
import { withFields } from "../../../runtime/unreadable.ts";
import type { KeptStep, StepEffects } from "./attempt.ts";
import type { EndedWait } from "../waits/state.ts";
import type { ErrorReport } from "./error.ts";

type StoredStep = [
  name: string,
  result: unknown,
  turn?: number,
  effects?: StepEffects | null,
  atMs?: number,
];

/** A line of the journal. Steps that version 0.2.0 stored have no time. */
export type HistoryLine =
  | { readonly step: KeptStep; readonly atMs: number | undefined }
  | { readonly wait: EndedWait };

/** The journal of steps that a job's attempts completed in its `run`th run from scratch. */
export function stepStream(run = 1): string {
  return run === 1 ? "step" : `step-${run}`;
}

/** One line of the journal; `result` is JSON text. */
export function encodeStep(
  { name, result, turn, effects, atMs }: {
    name: string;
    result: string;
    turn?: number | undefined;
    effects?: StepEffects | undefined;
    atMs?: number;
  },
): string {
  const fields = [JSON.stringify(name), result];
  if ((turn ?? effects ?? atMs) !== undefined) fields.push(String(turn ?? 1));
  if ((effects ?? atMs) !== undefined) fields.push(JSON.stringify(effects ?? null));
  if (atMs !== undefined) fields.push(String(atMs));
  return `[${fields.join(",")}]`;
}

export function encodeEndedWait(wait: EndedWait): string {
  return JSON.stringify(wait);
}

/** The step, with its result as JSON text, or the wait; throws a `corrupt` fault for any other line. */
export function decodeLine(line: string): HistoryLine {
  const stored = parseLine(line);
  if (!Array.isArray(stored)) return { wait: stored };
  const [name, , turn = 1, effects, atMs] = stored;
  // Writing the result again would sort keys that are numbers, and a loop over them would take another way.
  const text = itemTexts(line)[1]!;
  if (effects != null) return { step: [name, text, turn, effects], atMs };
  return { step: turn === 1 ? [name, text] : [name, text, turn], atMs };
}

/** The line without what may be large: its result, its submissions, and the texts of its error. */
export function withoutValues(line: HistoryLine): HistoryLine {
  const brief = (error: ErrorReport | undefined) =>
    error && { error: { name: error.name, message: "" } };
  if ("wait" in line) {
    return { wait: { ...line.wait, result: line.wait.result && "", ...brief(line.wait.error) } };
  }
  const [name, , turn, effects] = line.step;
  return {
    ...line,
    step: [name, "", turn, effects && { ...effects, submitted: [], ...brief(effects.error) }],
  };
}

function parseLine(line: string): StoredStep | EndedWait {
  try {
    if (line.startsWith("{")) {
      const fields = { kind: "string", name: "string", turn: "number", number: "number" } as const;
      return withFields(JSON.parse(line) as EndedWait, fields);
    }
    const step = JSON.parse(line) as StoredStep;
    if (Array.isArray(step) && typeof step[0] === "string" && step.length > 1) return step;
  } catch {
    // Reported below, without the line: it holds a result.
  }
  throw new Fault("step.decode", "corrupt", { message: "a stored step can't be read" });
}
