/**
 * Rule: one row of the table, and the actions that its code is written with. ../README.md explains the actions.
 * @module
 */
import { type Action, FAIL, FAIL_FIRST, say, step } from "../scene.ts";

export interface Rule {
  /** The code of each attempt. The last is also that of later ones. A wait or a hold uses no attempt. */
  readonly code: readonly (readonly Action[])[];
  /** The changes for which the job is held, one after another. Each is accepted, except the last of a job that ends held. */
  readonly holds?: readonly string[];
  /**
   * `not retried`: it fails, says why, and completes when it is retried by hand. `not repeated`: it fails again then, and
   * its log names `--from-step`. Absent: it completes.
   */
  readonly ends?: "failed" | "held" | "not retried" | "not repeated";
  /** The attempt after which it is retried by hand. Absent: the first. */
  readonly failsIn?: number;
  /** The number of its last attempt. Absent: one for each version of the code. */
  readonly attempts?: number;
  /** All that its steps and undos have said: in this order, unless it has parallel branches. */
  readonly ran: string;
  /** What `patched` answers in the last attempt. */
  readonly answers?: readonly boolean[];
  readonly result?: readonly unknown[];
  /** The notices in its log. It has no others. */
  readonly notices?: readonly RegExp[];
}

export type Rules = Readonly<Record<string, Rule>>;

/** Stands for the prefix of the program's handlers. */
export const PREFIX = "@";

export const FATAL: Action = { ...FAIL, retryable: false };
/** Lets the other branches get ahead. If they are slower still, a row shows less, but expects the same. */
export const A_WHILE: Action = { op: "ignore", ms: 200 };

/** A step that says its name and key, and then does more. */
export function doing(name: string, key: string | undefined, ...actions: Action[]): Action {
  return { ...step(name, say(name + (key ?? "")), ...actions), key };
}

/** It fails in the first attempt. */
export const flaky = (name: string, key?: string): Action => doing(name, key, FAIL_FIRST);
export const broken = (name: string, key?: string): Action => doing(name, key, FAIL);
export const slow = (name: string, key?: string): Action => doing(name, key, A_WHILE);

export function withUndo(action: Action): Action {
  const payload = { do: [say(`undo-${action.name}`)] };
  return { ...action, undo: { name: `${PREFIX}script`, payload } };
}

export function patched(yes: readonly Action[] = [], no: readonly Action[] = []): Action {
  return { op: "patched", name: "change", do: yes, else: no };
}

export function rethrown(action: Action, ...cleanUp: Action[]): Action {
  return { op: "rethrow", do: [action], catch: cleanUp };
}

export const parallel = (...branches: Action[][]): Action => ({ op: "parallel", branches });
export const settled = (...branches: Action[][]): Action => ({ op: "settled", branches });
export const inTurn = (...branches: Action[][]): Action => ({ op: "inTurn", branches });

/** Calls a child that returns its payload. */
export function echo(payload: unknown, as?: string): Action {
  return { op: "wait", kind: "call", name: `${PREFIX}echo`, payload, as };
}
