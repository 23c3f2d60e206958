/**
 * StepJournal: the form of a durable step's result in a job's journal: `["name",result]`, followed by the number of the
 * name's use from the second on, or by that number and the step's effects. Then comes the time at which it was
 * stored, which version 0.2.0 skips with the effects. Versions before 0.6.0 skip what follows: how long it ran, how
 * long before that time it ended, and the step beside which it began. The outcome of a wait is a line of the same journal, and an object.
 * @module
 */
import { Fault } from "../../../runtime/fault.ts";
import { itemTexts } from "../../../runtime/json/part.ts";
import { withFields } from "../../../runtime/unreadable.ts";
import type { KeptStep, StepEffects } from "./attempt.ts";
import type { EndedWait } from "../waits/state.ts";
import type { ErrorReport } from "./error.ts";
import type { StepTimes } from "./step_starts.ts";
import type { StepTry } from "./waits.ts";

type StoredStep = [
  name: string,
  result: unknown,
  turn?: number,
  effects?: StepEffects | null,
  atMs?: number,
  runMs?: number,
  agoMs?: number,
  beside?: StepTry,
];

/** A line of the journal. Steps that version 0.2.0 stored have no time; `times` are as of that. */
export type HistoryLine =
  | {
    readonly step: KeptStep;
    readonly atMs: number | undefined;
    readonly times?: StepTimes;
    /** It had begun before that try was stored. */
    readonly beside?: StepTry;
  }
  | { readonly wait: EndedWait };

/** The journal of steps that a job's attempts completed in its `run`th run from scratch. */
export function stepStream(run = 1): string {
  return run === 1 ? "step" : `step-${run}`;
}

/** One line of the journal; `result` is JSON text. */
export function encodeStep(
  { name, result, turn, effects, atMs, times, beside }: {
    name: string;
    result: string;
    turn?: number | undefined;
    effects?: StepEffects | undefined;
    atMs?: number;
    /** Only with `atMs`. */
    times?: StepTimes | undefined;
    /** Only with `times`. */
    beside?: StepTry | undefined;
  },
): string {
  const fields = [JSON.stringify(name), result];
  if ((turn ?? effects ?? atMs) !== undefined) fields.push(String(turn ?? 1));
  if ((effects ?? atMs) !== undefined) fields.push(JSON.stringify(effects ?? null));
  if (atMs !== undefined) fields.push(String(atMs));
  if (times !== undefined) fields.push(String(times.runMs));
  if (times && (times.agoMs || beside)) fields.push(String(times.agoMs ?? 0));
  if (times && beside) fields.push(JSON.stringify(beside));
  return `[${fields.join(",")}]`;
}

export function encodeEndedWait(wait: EndedWait): string {
  return JSON.stringify(wait);
}

/** The step, with its result as JSON text, or the wait; throws a `corrupt` fault for any other line. */
export function decodeLine(line: string): HistoryLine {
  const stored = parseLine(line);
  if (!Array.isArray(stored)) return { wait: stored };
  const [name, , turn = 1, effects, atMs, runMs, agoMs, beside] = stored;
  // Writing the result again would sort keys that are numbers, and a loop over them would take another way.
  const text = itemTexts(line)[1]!;
  const plain: KeptStep = turn === 1 ? [name, text] : [name, text, turn];
  const step: KeptStep = effects == null ? plain : [name, text, turn, effects];
  if (runMs === undefined) return { step, atMs };
  return { step, atMs, times: { runMs, agoMs }, ...(beside && { beside }) };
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
