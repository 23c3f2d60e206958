/**
 * Replay warnings: what a job's log says when a replay can't give the handler exactly what it had before.
 * @module
 */
import { withoutKey } from "../../actors/job/attempt/keys.ts";
import { titleOf } from "./mismatches.ts";

/** Logs a warning, once in an attempt, and also during a replay. */
export type Warn = (text: string) => void;

function theStep(name: string): string {
  return titleOf({ kind: "step", name: withoutKey(name) });
}

export function fieldNotStored(name: string, field: string): string {
  return `the handler read \`${field}\` of the error of ${theStep(name)}, but a replay throws a ` +
    "copy without that field. Let catch decide by the error's name, code or other plain fields, " +
    "or catch it inside the step";
}
