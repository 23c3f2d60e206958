/**
 * Line: one write of a job's stream, as `[check, ["answer", "Hel", "lo"], ["search"]]`: chunks of a step follow its
 * name, and a name alone discards that step's earlier chunks.
 *
 * Intuition: a check is a hash of all entries up to a place. Two readers with the same check have the same chunks, so
 * a reader notices by itself when the stream is no longer the one that it has read, whatever the cause.
 * @module
 */
import { Fault } from "../../../runtime/fault.ts";
import { fnv1a } from "../../../runtime/ids.ts";
import { itemTexts } from "../../../runtime/json/part.ts";
import type { StepUse } from "../attempt/step_starts.ts";

/** The check of a stream without entries. */
export const FIRST_CHECK = 0;

const WITH_TURN = / \[turn \d+\]$/;

export interface StreamEntry {
  /** See {@link stepOf}. */
  readonly step: string;
  /** JSON text in one line. Absent: the step's earlier chunks are discarded. */
  readonly value?: string;
}

export interface StreamLine {
  readonly entries: readonly StreamEntry[];
  /** The check before each entry, and after the last. */
  readonly checks: readonly number[];
}

/** What readers know a use of a step by. No two uses have the same. */
export function stepOf({ name, turn }: StepUse): string {
  return turn === 1 && !WITH_TURN.test(name) ? name : `${name} [turn ${turn}]`;
}

/** The line with these entries, after those that have led to `check`. */
export function lineOf(check: number, entries: readonly StreamEntry[]): StreamLine {
  const checks = [check];
  for (const { step, value = "" } of entries) {
    checks.push(check = fnv1a(`${check}\n${value}\n${step}`) >>> 0);
  }
  return { entries, checks };
}

export function encodeStreamLine({ entries, checks }: StreamLine): string {
  const groups: string[][] = [];
  entries.forEach(({ step, value }, at) => {
    const before = entries[at - 1];
    const goesOn = value !== undefined && before?.value !== undefined && before.step === step;
    if (!goesOn) groups.push([JSON.stringify(step)]);
    if (value !== undefined) groups.at(-1)!.push(value);
  });
  return `[${checks[0]},${groups.map((group) => `[${group.join()}]`).join()}]`;
}

/** Throws a `corrupt` fault. */
export function decodeStreamLine(text: string): StreamLine {
  try {
    const [check, ...groups] = itemTexts(text);
    const entries = groups.flatMap((group): StreamEntry[] => {
      const [name, ...values] = itemTexts(group);
      const step = String(JSON.parse(name!));
      return values.length === 0 ? [{ step }] : values.map((value) => ({ step, value }));
    });
    return lineOf(Number(check), entries);
  } catch {
    // Without the cause, which may quote a chunk.
    throw damagedStream();
  }
}

export function damagedStream(): Fault {
  const message = "a part of the job's stored stream is lost or unreadable: retry the job " +
    "with fromStart to get a new one";
  return new Fault("stream.decode", "corrupt", { message });
}

export function isDamage(error: unknown): error is Fault {
  return error instanceof Fault && error.op === "stream.decode";
}
