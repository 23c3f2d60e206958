/**
 * StepJournal: the form of a durable step's result in a job's journal: `["name",result]`, followed by the number of the
 * name's use from the second on, or by that number and the step's effects. Version 0.2.0 skips the effects.
 * @module
 */
import { Fault } from "../../runtime/fault.ts";
import { parseAsWritten } from "../../runtime/json/numbers.ts";
import type { KeptStep, StepEffects } from "../executor/port.ts";

type StoredStep = [name: string, result: unknown, turn?: number, effects?: StepEffects];

/** The journal of steps that a job's attempts completed in its `run`th run from scratch. */
export function stepStream(run = 1): string {
  return run === 1 ? "step" : `step-${run}`;
}

/** One line of the journal; `result` is JSON text. */
export function encodeStep(
  { name, result, turn, effects }: {
    name: string;
    result: string;
    turn?: number | undefined;
    effects?: StepEffects | undefined;
  },
): string {
  const fields = [JSON.stringify(name), result];
  if (turn !== undefined || effects !== undefined) fields.push(String(turn ?? 1));
  if (effects !== undefined) fields.push(JSON.stringify(effects));
  return `[${fields.join(",")}]`;
}

/** The step, its result as JSON text; throws a `corrupt` fault for a line that `encodeStep` did not write. */
export function decodeStep(line: string): KeptStep {
  const [name, result, turn, effects] = parseLine(line);
  const text = JSON.stringify(result);
  if (turn === undefined) return [name, text];
  return effects === undefined ? [name, text, turn] : [name, text, turn, effects];
}

function parseLine(line: string): StoredStep {
  try {
    const step = parseAsWritten(line) as StoredStep;
    if (Array.isArray(step) && typeof step[0] === "string" && step.length > 1) return step;
  } catch {
    // Reported below, without the line: it holds a result.
  }
  throw new Fault("step.decode", "corrupt", { message: "a stored step can't be read" });
}
