/**
 * Program: a workflow for the checker of reruns. It is its job's payload, and a strict handler in each language
 * interprets it.
 *
 * One number flows through it: each statement gets it and passes on another. So a stale result changes every later
 * action, branch, loop and payload.
 * @module
 */

export type Block = readonly Statement[];

/** Inside a loop, steps and waits have their item as the key. */
export type Statement =
  | Action
  | Sleep
  | { readonly op: "signal"; readonly name: string }
  | { readonly op: "status"; readonly name: string }
  | Submit
  /** `body` for an odd number. */
  | { readonly op: "if"; readonly body: Block; readonly otherwise: Block }
  | { readonly op: "all"; readonly branches: readonly Block[] }
  /** Over {@link itemsOf}. No item needs another's result. */
  | {
    readonly op: "items";
    readonly name: string;
    readonly isParallel: boolean;
    readonly body: Block;
  }
  /** Starts `task`, and awaits it after `body`. */
  | { readonly op: "beside"; readonly task: Action | Sleep; readonly body: Block }
  /** The job fails unless `body` wins against a sleep or time-out of an hour. Without async code, it is one child. */
  | {
    readonly op: "race";
    readonly name: string;
    readonly deadline: "sleep" | "signal";
    /** The library can't see that the deadline has lost. */
    readonly staysAwaited: boolean;
    readonly body: Block;
  };

/** A step, a child, or a fan-out of one child. Each asks the world for its result. */
export interface Action {
  readonly op: "step" | "call" | "each";
  readonly name: string;
  /** What a step then does inside. */
  readonly body?: Block;
  readonly hasUndo?: boolean;
  /** It fails until it is mended, and the handler goes on with the next number. */
  readonly isCaught?: boolean;
  /** In TypeScript, the worker's clock jumps ahead during this step. */
  readonly jumpMs?: number;
}

interface Sleep {
  readonly op: "sleep";
  readonly name: string;
}

export interface Submit {
  readonly op: "submit";
  readonly name: string;
  readonly handler: string;
  /** What its payload has besides its place. */
  readonly carries: "nothing" | "value" | "time";
}

export interface Program {
  /** Of its job, such as `r17`. */
  readonly name: string;
  readonly body: Block;
}

/** The payload of a submitted job. */
export interface Letter {
  readonly id: string;
  readonly value: number;
  readonly time: number;
}

/** The handlers of submitted jobs. No worker has them. */
export const SUBMITTED_HANDLERS = ["mail", "ship"];
/** The signal before a program's last step, and that step. */
export const [GATE, LAST] = ["gate", "last"];
export const SIGNAL_BODY = 5;

/** The last item is always there. */
export function itemsOf(loop: string, value: number): string[] {
  return [..."abc"].filter((_, at) => (value % 4 | 4) >> at & 1).map((letter) => loop + letter);
}

export function sumOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0);
}
