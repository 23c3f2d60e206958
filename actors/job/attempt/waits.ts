/**
 * Waits: what an attempt and its node tell each other about `ctx.sleep`, `ctx.waitFor`, `ctx.call` and `ctx.callEach`.
 *
 * An attempt reports the waits that it begins and those that it still awaits. Its job decides when each one ends, and
 * stores the outcome among its steps. A later attempt gets this history, and replays it in the same order. The remote
 * form of these messages is in spec/worker-protocol-workflows.md.
 * @module
 */
import { fnv1a } from "../../../runtime/ids.ts";
import type { Submission } from "../submitting/submission.ts";
import type { EmitReport } from "./chunks.ts";
import type { ErrorReport } from "./error.ts";
import type { CallOrder, StepUse } from "./step_starts.ts";

/** The revision of the worker protocol. Attempts name it, and a worker refuses a lower one. */
export const REVISION = 7;
/** A TypeScript library whose reports name a lower one, like that of 0.10.0, has handlers that aren't strict. */
export const STRICT_REVISION = 7;
/** What the name of a step's backoff, which is a sleep, ends with. */
export const BACKOFF = " (retry)";
/** Characters of one step's cursor, and of all that a job keeps, with their steps' names: they are in its head. */
export const CURSOR_CHARS_MAX = { each: 4_096, all: 64 * 1024 } as const;
/** New waits in one report: their children, with a deadline each, must fit into one commit. */
export const NEW_WAITS_MAX = 40;
/** Characters of payloads after which a report, or a page of items, takes no further one. */
export const WAIT_PAYLOAD_CHARS_MAX = 256 * 1024;
/** Items in one page that an attempt sends for a fan-out. */
export const ITEMS_PER_PAGE_MAX = 256;
/** Page n of a fan-out's outcomes has those of the items from n times this number on. */
export const OUTCOMES_PER_PAGE = 250;
/** Items of one fan-out, and the characters of their payloads together. */
export const FAN_OUT_ITEMS_MAX = 1_000_000;
export const FAN_OUT_CHARS_MAX = 256 * 1024 * 1024;
/** So many pages hold them, whether these are full by their items or by their characters. */
export const FAN_OUT_PAGES_MAX = Math.ceil(
  FAN_OUT_ITEMS_MAX / ITEMS_PER_PAGE_MAX + FAN_OUT_CHARS_MAX / WAIT_PAYLOAD_CHARS_MAX,
);
/** Children of one fan-out that exist at once: their numbers are in the parent's head. */
export const FAN_OUT_CONCURRENCY = { standard: 100, max: 1_000 } as const;
/** Longest name of a wait, and longest `check`. */
export const WAIT_NAME_CHARS_MAX = 200;
/** The same in reports: a step's backoff is a sleep that is named after the step. */
export const REPORTED_NAME_CHARS_MAX = 220;
/** Longest {@link waitId}. */
export const WAIT_ID_CHARS_MAX = 2 * WAIT_NAME_CHARS_MAX;
/** Names of signals are part of a URL's path. */
export const SIGNAL_NAME = /^[A-Za-z0-9][A-Za-z0-9._:@~+=-]{0,199}$/;
export const SIGNAL_NAME_RULE =
  "must be 1 to 200 characters from A-Z a-z 0-9 . _ : @ ~ + = -, and begin with a letter or digit";

/** The name of the steps in which `ctx.patched` stores its answers, each with its id as the key. */
export const PATCH = "patched";
/** The name of those that store the jobs which were submitted before a checkpoint, each with a number as the key. */
const SUBMITTED = "submitted before checkpoint";

/** Tells whether a library has stored this step for itself. It stands for no work. */
export function isMarker(step: string): boolean {
  return step.startsWith(`${PATCH} [key `) || isBatch(step);
}

/** Tells whether this step has the jobs that were submitted before a checkpoint. */
export function isBatch(step: string): boolean {
  return step.startsWith(`${SUBMITTED} [key `);
}

export const WAIT_KINDS = ["sleep", "signal", "call", "each"] as const;
export type WaitKind = typeof WAIT_KINDS[number];

/** Identifies a wait within its job: `turn` is 1 for the first use of this kind and name, and so on. */
export interface WaitKey {
  readonly kind: WaitKind;
  readonly name: string;
  readonly turn: number;
}

/** A replay names its steps in the same way. */
export function waitId(
  { kind, turn, name }: Omit<WaitKey, "kind"> & { readonly kind: WaitKind | "step" },
): string {
  return `${kind}:${turn}:${name}`;
}

/** When a sleep ends or a signal times out: after a delay from its start, or at a time (ms, wall clock). */
export interface WaitTime {
  readonly delayMs?: number | undefined;
  readonly untilMs?: number | undefined;
}

/** The job to create, as in a call of `ctx.submit`. */
interface ChildCall {
  readonly request: string;
  readonly payload: string;
  /** What the node has made of the two. */
  readonly child?: Submission;
}

/** What a new wait waits for. The `payload` of a fan-out is that of its first item, if it has one. */
export type WaitTerms =
  /** `failure`: from the node, the error of the step whose backoff this is. */
  | { readonly kind: "sleep"; readonly failure?: ErrorReport | undefined } & WaitTime
  | { readonly kind: "signal"; readonly signal: string } & WaitTime
  | {
    readonly kind: "call";
    readonly detached?: boolean | undefined;
    /** The request for the job that undoes the child, and what the node has made of it. */
    readonly undo?: string | undefined;
    readonly undoJob?: Submission | undefined;
  } & ChildCall
  | {
    readonly kind: "each";
    readonly total: number;
    readonly concurrency: number;
    readonly maxFailures?: number | undefined;
  } & ChildCall;

/** `check` is stored for later attempts, which compare it to find out whether this is the same wait. */
export type NewWait = WaitKey & WaitTerms & {
  readonly check?: string | undefined;
  /** How many tries of steps were stored between the handler's call and this report. */
  readonly stepsSince?: number | undefined;
  /** As in `CallOrder`. */
  readonly after?: string | undefined;
};

/** The waits of an attempt. A report with an outdated `known` changes nothing, so it is safe to repeat. */
export interface WaitReport {
  /** How many outcomes of waits the attempt has received. */
  readonly known: number;
  readonly begin: readonly NewWait[];
  /** Ids of the open waits that the handler may still await, new ones included. Only these take signals or wake the job. */
  readonly awaited: readonly string[];
  /** Absent: its library doesn't report empty fan-outs. */
  readonly revision?: number | undefined;
}

/** How far an unfinished step has come. `value` is JSON text. */
export interface StepCursor {
  readonly name: string;
  readonly turn: number;
  readonly value: string;
}

/** What a running attempt asks its node. */
export type WaitRequest =
  | { readonly kind: "wait" } & WaitReport
  /** Stores a page of a fan-out's items, from 0 on, before the fan-out begins. */
  | {
    readonly kind: "items";
    readonly name: string;
    readonly turn: number;
    readonly request: string;
    readonly page: number;
    readonly payloads: readonly string[];
    /** The node's name for the fan-out. */
    readonly batch?: string;
  }
  /** Reads a page of a finished fan-out's outcomes, without the first `after` ones. */
  | {
    readonly kind: "outcomes";
    readonly batch: string;
    readonly page: number;
    readonly after: number;
  }
  /** Stores a cursor; `null` deletes it. */
  | { readonly kind: "cursor" } & StepCursor
  /** Adds to the job's stream. */
  | { readonly kind: "emit" } & EmitReport
  /** Stores the job that undoes a step, before that step's result. */
  | {
    readonly kind: "undo";
    readonly name: string;
    readonly turn: number;
    readonly try?: number | undefined;
    /** As in `StepUndo`. */
    readonly dropped?: true | undefined;
  } & ChildCall;

/** How a wait ended: with a result (JSON text), with an error, or with neither, when its time came. */
export interface WaitOutcome {
  readonly id: string;
  readonly check?: string | undefined;
  /** Of a call: the {@link checkOf} its payload. Absent: a version before 0.6.0 has stored it. */
  readonly payloadCheck?: string | undefined;
  /** Of a strict signal: its key, or empty. A library hands it back with the signal if that stays unread. */
  readonly signalKey?: string | undefined;
  /** Of a signal that was sent to the job's unique key. A library hands that back too, also if the job completes. */
  readonly byKey?: true | undefined;
  readonly result?: string | undefined;
  readonly error?: ErrorReport | undefined;
}

/** The hash by which a replay compares a payload, or a handler's name, with a stored one. */
export function checkOf(text: string): string {
  return `${text.length.toString(36)}.${(fnv1a(text) >>> 0).toString(36)}`;
}

/** The result of a fan-out. */
export interface FanOutResult {
  readonly batch: string;
  readonly total: number;
  /** Items that haven't completed. The skipped ones are among them, so that no older reader takes these for successes. */
  readonly failed: number;
  /** Items that haven't run because of `maxFailures`. Absent: it had none. */
  readonly skipped?: number | undefined;
  /** So many of those have a child, which never started, and a stored outcome. The others are the last items. Absent: 0. */
  readonly revoked?: number | undefined;
  /** The one with which it began, which the handler's present code may not have. */
  readonly maxFailures?: number | undefined;
}

/** The error of an item that `maxFailures` has kept from running. */
export const SKIPPED_ERROR_NAME = "ItemSkipped";

/** Tells whether this is the outcome of such an item. A child that has thrown that error has failed instead. */
export function isSkipped({ state, error }: Pick<ItemOutcome, "state" | "error">): boolean {
  return state === "cancelled" && error?.name === SKIPPED_ERROR_NAME;
}

export const NO_ITEMS: FanOutResult = { batch: "", total: 0, failed: 0 };

/** How the child for one item ended. */
export interface ItemOutcome {
  readonly index: number;
  readonly jobId: string;
  readonly state: "completed" | "failed" | "cancelled";
  readonly result?: string | undefined;
  readonly error?: ErrorReport | undefined;
  /** What a repair gives the child if it has to create it again (waits.R4). Libraries don't get it. */
  readonly incarnation?: string;
}

/** The answer to a {@link WaitRequest}; which fields it has depends on the request. */
export interface WaitAnswer {
  /** The request was refused, and the attempt must fail. */
  readonly refusal?: { readonly message: string; readonly retryable: boolean };
  /** The report was up to date, so its new waits have begun. */
  readonly begun?: boolean;
  /** The next outcomes after the `known` ones. */
  readonly ended?: readonly WaitOutcome[];
  /** Signals in the job's mailbox. */
  readonly signals?: number;
  /** When an attempt that goes on running should report again, ms. */
  readonly askInMs?: number;
  readonly outcomes?: readonly ItemOutcome[];
}

/** A wait that has begun and not ended. */
export type OpenWaitRef = Pick<WaitOutcome, "id" | "check" | "payloadCheck">;

/** A job's waits at the start of an attempt. The outcomes are in its journal. */
export interface WaitSummary
  extends Pick<StoredWaits, "cursors" | "accepted" | "notBegun" | "isLoose" | "lost"> {
  /** As in `JobWaits.history`; absent: a node of 0.10.0 has started the attempt. */
  readonly historyId?: string | undefined;
  readonly open: readonly OpenWaitRef[];
  readonly begun: number;
  readonly ended: number;
  /** The outcomes that its handler had received when it was last suspended; absent: it never was. */
  readonly seen?: number | undefined;
  /** Likewise, when it was last suspended by a library that doesn't report empty fan-outs. */
  readonly seenWithoutEmpty?: number | undefined;
  readonly signals: number;
  readonly rerun?: readonly RerunTry[] | undefined;
  /** Present: a library of 0.10.0 has asked for those, by `untilMs`. `begun`: the steps that are not stored. */
  readonly oldRerun?:
    | { readonly untilMs: number; readonly begun: readonly (StepUse & CallOrder)[] }
    | undefined;
  /** The ids of waits that have to begin again. */
  readonly dropped?: readonly string[] | undefined;
}

/** The waits of earlier attempts. Positions count steps and outcomes together, from 0, in the order of their delivery. */
export interface StoredWaits {
  readonly ended: readonly (WaitOutcome & { readonly position: number })[];
  readonly open: readonly OpenWaitRef[];
  /** The code before the delivery of this position has run before; absent: the job was never suspended. */
  readonly resumeAt?: number | undefined;
  /** A fan-out before the delivery of this position that is not stored had no items. */
  readonly emptyBelow?: number | undefined;
  /** The ids of new waits that the handler has called before: those of an outdated suspension, or where a rerun begins. */
  readonly notBegun?: readonly string[] | undefined;
  readonly cursors?: readonly StepCursor[] | undefined;
  /** `kind:name` of the steps and waits that a replay need not fit. */
  readonly accepted?: readonly string[] | undefined;
  /** A library whose handlers may not be strict has reported some of them. */
  readonly isLoose?: true | undefined;
  /** With `isLoose`: the ids of the open waits that the last report didn't await. Absent: none. */
  readonly lost?: readonly string[] | undefined;
  /** From a library: they are only replayed on trial, so the attempt ends before any new work. */
  readonly isTrial?: true;
  readonly signals: number;
}

/** The first so many steps and outcomes of the history that a worker has kept as `id`. */
export interface KeptPart {
  readonly id: string;
  readonly steps: number;
  readonly ended: number;
}

/** One try of one use of a step. */
export type StepTry = readonly [name: string, turn: number, tries: number];

/**
 * A try that has to run again. It has `beforeMs` if it was undone without being stored: a lost attempt may yet store it,
 * but otherwise the step's next try gets its number, and must not run again.
 */
export type RerunTry =
  | StepTry
  | readonly [name: string, turn: number, tries: number, beforeMs: number];

/** Tells whether `rerun` means this try, which was reported at `atMs`. */
export function isToRerun(
  rerun: readonly RerunTry[],
  [name, turn, tries]: StepTry,
  atMs = 0,
): boolean {
  return rerun.some((one) =>
    one[0] === name && one[1] === turn && one[2] === tries && atMs < (one[3] ?? Infinity)
  );
}
