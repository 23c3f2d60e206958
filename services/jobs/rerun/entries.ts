/**
 * Entries: the steps and waits of a job, each with when it was called and when the handler got its end.
 *
 * Libraries record that order (`CallOrder`). For those before 0.7.0 it is estimated, from the order of their reports and
 * from times.
 * Invariant: rerun.C3. What isn't known to have been called earlier counts as later.
 * @module
 */
import type { StepEffects } from "../../../actors/job/attempt/attempt.ts";
import { keyOf } from "../../../actors/job/attempt/keys.ts";
import type { HistoryLine } from "../../../actors/job/attempt/step_journal.ts";
import type { CallOrder, StepUse } from "../../../actors/job/attempt/step_starts.ts";
import { isMarker, waitId, type WaitKind } from "../../../actors/job/attempt/waits.ts";
import type { JobState } from "../../../actors/job/state.ts";
import type { EndedWait, OpenWait } from "../../../actors/job/waits/state.ts";
import { keyOfTry, tryKeyOf } from "../../../dispatch/history.ts";

/**
 * By their times, a neighbour must have begun so long before an end, ms. A step's start is off by its rounding. Waits
 * are timed by the job's owner, which may not be the node that has stored a step.
 */
const LEAD_MS = { sameClock: 3, otherClock: 100 } as const;

/** When the handler called something. */
interface Call {
  /** It had got nothing from this line on. */
  readonly before: number;
  /** Its library has recorded that. */
  readonly isRecorded: boolean;
  /** Only if it hasn't. */
  readonly atMs?: number | undefined;
  readonly afterError?: true | undefined;
}

/** One use of a wait, or of a step with all its tries. */
export interface Entry extends StepUse {
  readonly kind: "step" | WaitKind;
  /** As by `waitId`. */
  readonly id: string;
  readonly key: string | undefined;
  readonly called: Call;
  /** The line with which the handler first got its result or error; absent: there is none. */
  delivered?: { readonly at: number; readonly atMs: number | undefined };
  /** Of a step's last stored try. */
  last?: Partial<StepEffects>;
  backoffs: number;
  isInner: boolean;
  /** The step directly around it. An older history may not tell. */
  outer?: Entry;
  readonly inner: Entry[];
  /** The last line that lists it as an inner step, and its place there. Those lists are in the order of the calls. */
  listed?: { readonly by: number; readonly at: number };
}

export function stepId({ name, turn }: StepUse): string {
  return waitId({ kind: "step", name, turn });
}

export function idOfLine(line: HistoryLine): string {
  return "wait" in line
    ? waitId(line.wait)
    : stepId({ name: line.step[0], turn: line.step[2] ?? 1 });
}

/** The line that a `CallOrder.after` means, in the line `at`; -1: none. One that isn't stored may be any (rerun.C3). */
export function lineOfAfter(
  ids: readonly string[],
  { after, at }: { after: string; at: number },
): number {
  if (after === "" || at === 0) return -1;
  const found = ids.lastIndexOf(after, at - 1);
  return found < 0 ? at - 1 : found;
}

/** `lines` are in the order of their delivery, and so are the entries that have one. */
export function entriesOf({ begun = [], waits }: JobState, lines: readonly HistoryLine[]): Entry[] {
  const reader = new Reader(lines);
  const end = lines.length;
  lines.forEach((line, at) => "wait" in line ? reader.wait(line.wait, at) : reader.step(line, at));
  for (const wait of waits?.open ?? []) reader.wait(wait, end);
  for (const use of begun) reader.add({ ...use, kind: "step" }, { at: end, atMs: use.startedAtMs });
  for (const use of waits?.cursors ?? []) reader.unstored([use.name, use.turn]);
  return reader.nested();
}

class Reader {
  readonly #entries = new Map<string, Entry>();
  readonly #outers = new Map<Entry, NonNullable<CallOrder["outer"]>>();
  readonly #ids: readonly string[];
  /** The lines of the tries of steps. */
  readonly #tries: ReadonlyMap<string, number>;
  readonly #steps: readonly number[];

  constructor(private readonly lines: readonly HistoryLine[]) {
    this.#ids = lines.map(idOfLine);
    this.#tries = new Map(
      lines.flatMap((line, at) => "step" in line ? [[tryKeyOf(line.step), at]] : []),
    );
    this.#steps = [...this.#tries.values()];
  }

  step(
    { step: [name, , turn = 1, effects], atMs, times, beside }: Extract<
      HistoryLine,
      { step: unknown }
    >,
    at: number,
  ): void {
    const step = this.add({ ...effects, kind: "step", name, turn }, {
      at,
      atMs: times && atMs! - (times.agoMs ?? 0) - times.runMs,
      besideAt: beside && this.#tries.get(keyOfTry(beside)),
    });
    if ((effects?.try ?? 1) >= (step.last?.try ?? 1)) step.last = effects ?? {};
    if (effects?.backoffMs === undefined) step.delivered ??= { at, atMs };
    else step.backoffs++;
    step.isInner ||= effects?.nested === true;
  }

  wait(wait: OpenWait | EndedWait, at: number): void {
    const entry = this.add(wait, {
      at,
      atMs: wait.sinceMs,
      besideAt: this.#steps[wait.afterSteps ?? Infinity],
    });
    if ("endedAtMs" in wait) entry.delivered ??= { at, atMs: wait.endedAtMs };
  }

  unstored([name, turn]: readonly [string, number]): Entry {
    return this.add({ kind: "step", name, turn }, { at: this.lines.length });
  }

  /** `besideAt`: the node heard of it before it stored that line. */
  add(
    { kind, name, turn, after, outer, afterError }:
      & Pick<Entry, "kind" | "name" | "turn">
      & CallOrder,
    { at, atMs, besideAt = at }: {
      at: number;
      atMs?: number | undefined;
      besideAt?: number | undefined;
    },
  ): Entry {
    const id = waitId({ kind, name, turn });
    const known = this.#entries.get(id);
    if (known !== undefined) return known;
    const called: Call = after === undefined
      ? { before: Math.min(at, besideAt), isRecorded: false, atMs }
      : { before: lineOfAfter(this.#ids, { after, at }) + 1, isRecorded: true, afterError };
    const key = isMarker(name) ? undefined : keyOf(name);
    const entry = { kind, name, turn, id, key, called, backoffs: 0, isInner: false, inner: [] };
    this.#entries.set(id, entry);
    if (outer !== undefined) this.#outers.set(entry, outer);
    return entry;
  }

  /** All entries. Without a record, a step is inside the first that lists it, because inner steps end first. */
  nested(): Entry[] {
    const nest = (step: Entry, outer: Entry) => {
      if (step.outer !== undefined || withOuter(outer).includes(step)) return;
      [step.isInner, step.outer] = [true, outer];
      outer.inner.push(step);
    };
    for (const [step, outer] of this.#outers) nest(step, this.unstored(outer));
    this.lines.forEach((line, by) => {
      if ("wait" in line) return;
      line.step[3]?.inner.forEach((use, at) => {
        const step = this.unstored(use);
        step.listed = { by, at };
        nest(step, this.#entries.get(this.#ids[by]!)!);
      });
    });
    return [...this.#entries.values()];
  }
}

/** The entry, and the steps around it. */
export function withOuter(entry: Entry): Entry[] {
  return entry.outer === undefined ? [entry] : [entry, ...withOuter(entry.outer)];
}

/** The entry, and the steps inside it. */
export function withInner(entry: Entry): Entry[] {
  return [entry, ...entry.inner.flatMap(withInner)];
}

/** Tells whether the handler may have had the result or the error of `other` when it called `entry` (rerun.C3). */
export function follows(entry: Entry, other: Entry): boolean {
  const order = entry.listed && entry.listed.by === other.listed?.by
    ? entry.listed.at - other.listed.at
    : undefined;
  if (entry === other || order !== undefined && order < 0) return false;
  if (followsLine(entry, other)) return true;
  // The error of an inner step has no line, though a later attempt may have stored its result.
  const { called: { isRecorded, afterError }, delivered } = entry;
  if (other.outer === undefined) return false;
  if (!isRecorded) return other.delivered === undefined;
  if (!afterError || (delivered?.at ?? Infinity) > (other.delivered?.at ?? Infinity)) return false;
  return order !== undefined || (delivered?.at ?? Infinity) >= other.called.before;
}

function followsLine({ kind, called, inner }: Entry, other: Entry): boolean {
  const { delivered } = other;
  if (delivered === undefined || called.before <= delivered.at) return false;
  const leadMs = (kind === "step") === (other.kind === "step")
    ? LEAD_MS.sameClock
    : LEAD_MS.otherClock;
  if ((called.atMs ?? Infinity) + leadMs <= (delivered.atMs ?? -Infinity)) return false;
  // It may have been called in an earlier attempt too, before the steps inside it.
  return inner.every((step) => followsLine(step, other));
}
