/**
 * SandboxMessages: what a worker and the sandboxes of its processor file tell each other.
 * @module
 */

/** The methods of a sandboxed job. The worker's job carries them out. */
export const METHODS = [
  "getChildrenValues",
  "getDependencies",
  "getDependenciesCount",
  "getIgnoredChildrenFailures",
  "log",
  "moveToDelayed",
  "moveToWait",
  "moveToWaitingChildren",
  "updateData",
  "updateProgress",
] as const;

export type Method = typeof METHODS[number];

/** `error` has the fields of an error. */
export interface Ending {
  readonly value?: unknown;
  readonly error?: object;
}

export interface Start {
  readonly kind: "start";
  readonly url: string;
  readonly job: Readonly<Record<string, unknown>>;
  readonly token: string | undefined;
  /** Orrery's id of the job, and the number of its attempt. */
  readonly running: { readonly jobId: string; readonly attempt: number } | undefined;
}

export type ToSandbox =
  | Start
  | { readonly kind: "cancel"; readonly reason: unknown }
  | { readonly kind: "answer"; readonly id: number } & Ending;

export type FromSandbox =
  | {
    readonly kind: "call";
    readonly id: number;
    readonly method: Method;
    readonly args: unknown[];
  }
  | { readonly kind: "end"; readonly isLast: boolean } & Ending;

/** Processors and their loaders may send messages of their own, which lack this field. */
export type Envelope<Message> = { readonly orrery?: Message } | null | undefined;

export function errorFieldsOf(thrown: unknown): object {
  const error = (thrown as Error | null)?.message ? thrown : new Error(String(thrown));
  return plainOf(error as Error);
}

export function errorFrom(fields: object): Error {
  return Object.assign(new Error(), fields);
}

/** Errors of HTTP clients refer to themselves, so an object is written only once. */
function plainOf(error: Error): object {
  const seen = new Set([error]);
  return JSON.parse(JSON.stringify(fieldsOf(error), (_key, value) => {
    if (typeof value === "bigint") return String(value);
    if (typeof value !== "object" || value === null) return value;
    if (seen.has(value)) return "[Circular]";
    seen.add(value);
    return value instanceof Error ? fieldsOf(value) : value;
  }));
}

function fieldsOf(error: Error): object {
  const names = ["message", ...Object.getOwnPropertyNames(error)];
  return Object.fromEntries(names.map((name) => [name, Reflect.get(error, name)]));
}
