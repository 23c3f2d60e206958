/**
 * Questions: what the process of a language and the test say to each other, as lines of JSON on the standard streams.
 * Each question has an `id`, which its answer repeats.
 * @module
 */

/** The items of the loops around a place, nested in any way. */
export type Key = string | number | readonly Key[];

/** That of the handlers `run` and `limited`, which call the generated function that it names. */
export interface Payload {
  readonly run: string;
  readonly at: Key;
  readonly tags?: readonly string[];
}

/** A `place` is a program's name, and then perhaps a dot and a name in it, as in `p17.pay3`. */
export type Question =
  /** Has an effect, and returns its place and key as one text; or fails; or has none, and returns {@link REFUSED}. */
  | { readonly op: "act"; readonly place: string; readonly key: Key }
  /** How many rows does this cursor have now? */
  | { readonly op: "rows"; readonly place: string; readonly key: Key }
  /** This racer has won. */
  | { readonly op: "saw"; readonly place: string; readonly key: Key; readonly value: number }
  /** The texts that were noted so far, and `edited` if this attempt has the edited code. */
  | { readonly op: "facts"; readonly place: string }
  | { readonly op: "note"; readonly place: string; readonly value: string }
  /** An attempt with the old or the edited code has come to the edit, and takes the old or the new way. */
  | {
    readonly op: "way";
    readonly place: string;
    readonly isEdited: boolean;
    readonly isNew: boolean;
  }
  /** A branch has got a permit of a limiter. The answer comes when it is given back, or is lost. */
  | { readonly op: "hold"; readonly place: string; readonly permit: number }
  | { readonly op: "free"; readonly place: string; readonly permit: number }
  /** Undoes the action that has returned `place`. */
  | { readonly op: "undo"; readonly place: string }
  // Only the reference asks the following.
  /** Which program is to run? */
  | { readonly op: "next" }
  /** The body of the oldest signal of this name, or null. */
  | { readonly op: "take"; readonly place: string }
  | { readonly op: "submitted"; readonly place: string; readonly value: Payload }
  /** The job begins its next run. */
  | { readonly op: "continued"; readonly place: string }
  /** A sleep of so many ms is over. */
  | { readonly op: "slept"; readonly place: string; readonly value: number }
  | {
    readonly op: "end";
    readonly place: string;
    readonly value?: unknown;
    readonly error?: string;
  };

export interface Answer {
  readonly value?: unknown;
  /** The message of an error to throw. */
  readonly error?: string;
  readonly isPermanent?: boolean;
  /** Of an error with traits. 402: a declined card; 403: another class of the same name; 503: a third class. */
  readonly status?: number;
}

/** Stands for a provider's 429. Python and Go have the same. */
export const REFUSED = 429;
/** Of each worker. Those in Python and Go have the same. */
export const CONCURRENCY = 50;
export const LEASE_MS = 3_000;
/** Of each limiter. */
export const PERMITS = 2;
export const LINGER_MS = 40;
