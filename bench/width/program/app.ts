/**
 * App: Orrery's side of the rows, and what their work has in common.
 *
 * @module
 */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type { BulkJob, BulkSignal, Client, JobStateName } from "../../../gateway/client.ts";
import { BATCH, COMPLETION_MS_MAX, PAYLOAD, type Timed } from "../../application/program/cases.ts";

/** The installed programs of one build. */
export interface Programs {
  readonly project: string;
  /** An empty folder. */
  readonly scratch: string;
  /** The commands of `Group.language`. */
  readonly language?: readonly [string, ...string[]];
}

/** The application of a row, on a node that has a worker with the handlers of handlers.ts. */
export interface App extends Programs {
  readonly url: string;
  readonly client: Client;
}

export const WORK = { name: "work", payload: PAYLOAD } as const;
/** A job that stays in the store. */
export const LATER = { name: "absent", payload: PAYLOAD, delay: "1d" } as const;

export function range<T>(length: number, make: (at: number) => T): T[] {
  return Array.from({ length }, (_, at) => make(at));
}

let names = 0;

/** A name that this process hasn't used. */
export function newName(): string {
  return `n${names++}`;
}

/** Makes `count` calls, `width` at a time, and resolves with `count`. */
export async function calls(
  count: number,
  width: number,
  call: (at: number) => Promise<unknown>,
): Promise<number> {
  let next = 0;
  await Promise.all(range(width, async () => {
    while (next < count) await call(next++);
  }));
  return count;
}

/** Resolves when `count` gives `target`. It asks ever more rarely, because the questions are timed too. */
export async function untilCount(target: number, count: () => Promise<number> | number) {
  const endMs = Date.now() + COMPLETION_MS_MAX;
  for (let pauseMs = 20;; pauseMs = Math.min(250, pauseMs * 1.5)) {
    const now = await count();
    if (now >= target) return assert.equal(now, target);
    if (Date.now() > endMs) throw new Error(`the count has stayed at ${now}, below ${target}`);
    await sleep(pauseMs);
  }
}

/** Times `act`, and the wait until `count` has risen by `more`. Its units are `more`. */
export async function rising(
  count: () => Promise<number> | number,
  more: number,
  act: () => Promise<unknown>,
): Promise<Timed> {
  const target = await count() + more;
  return async () => {
    await act();
    await untilCount(target, count);
    return more;
  };
}

export async function countOf({ client }: App, state: JobStateName, queue = "default") {
  return (await client.counts({ queue })).states[state] ?? 0;
}

/** Times `act`, and the wait until `jobs` more jobs have completed. */
export function completing(app: App, jobs: number, act: () => Promise<unknown>): Promise<Timed> {
  return rising(() => countOf(app, "completed"), jobs, act);
}

/** Submits the jobs in lists, and resolves with `jobs`. */
export async function submitAll(
  { client }: App,
  jobs: number,
  jobAt: (at: number) => BulkJob | BulkSignal,
  batch = BATCH,
): Promise<number> {
  for (let from = 0; from < jobs; from += batch) {
    const list = range(Math.min(batch, jobs - from), (at) => jobAt(from + at));
    const outcomes = await client.submitMany(list as BulkJob[]);
    assert.equal(outcomes.find(({ kind }) => kind !== "accepted"), undefined);
  }
  return jobs;
}

/** Runs a job, whose handler returns `expected` if it has done its work. */
export async function runJob({ client }: App, name: string, payload: unknown, expected: unknown) {
  assert.deepEqual(await (await client.submit(name, payload)).result(), expected);
}

/** A request without a library. Returns the answer's text. */
export async function request({ url }: App, method: string, path: string, body?: object) {
  const json = { headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
  const response = await fetch(url + path, { method, ...body && json });
  const text = await response.text();
  assert.ok(response.ok, `${method} ${path}: ${text}`);
  return text;
}

/** Runs a program to its end, and returns its output. */
export async function output(app: App, [program, ...args]: readonly [string, ...string[]]) {
  const env = { ...process.env, ORRERY_URL: app.url };
  const options = { cwd: app.scratch, env, maxBuffer: Infinity };
  return (await promisify(execFile)(program, args, options)).stdout;
}
