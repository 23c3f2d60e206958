/**
 * Languages: the libraries for Python and Go. Their programs are in ../python and ../go.
 *
 * @module
 */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import process from "node:process";
import { createInterface } from "node:readline";
import {
  type App,
  completing,
  countOf,
  LATER,
  newName,
  output,
  rising,
  submitAll,
  WORK,
} from "../program/app.ts";
import { type Group, type Row, tenfold } from "../program/row.ts";
import { rowsOf } from "./payloads.ts";
import { lengths } from "./workflows.ts";

type Ask = (call: string, queue: string, n: number) => Promise<number>;

let ask: Ask | undefined;

/**
 * Starts the language's program, once. It runs a worker until its input ends, and answers each line `CALL QUEUE N`
 * with the number of jobs that its client has submitted or read.
 */
function programOf({ language, url }: App): Ask {
  if (ask !== undefined) return ask;
  const [command, ...args] = language!;
  const env = { ...process.env, ORRERY_URL: url };
  const child = spawn(command, args, { env, stdio: ["pipe", "pipe", "inherit"] });
  const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return ask = async (...words) => {
    child.stdin.write(`${words.join(" ")}\n`);
    return Number((await answers.next()).value);
  };
}

/** The same row, once the program runs. */
const started = (row: Row): Row => ({
  ...row,
  async orrery(app, n) {
    assert.equal(await programOf(app)("list", newName(), 0), 0);
    return await row.orrery(app, n);
  },
});

const jobs = (name: string, handler: string): Row => ({
  name,
  sizes: tenfold(300),
  orrery: (app, n) =>
    completing(app, n, () => submitAll(app, n, () => ({ ...WORK, name: handler }))),
});

const submissions = (name: string, call: string, usual: number): Row => ({
  name,
  sizes: tenfold(usual),
  orrery(app, n) {
    const queue = newName();
    const submit = async () => assert.equal(await programOf(app)(call, queue, n), n);
    return rising(() => countOf(app, "scheduled", queue), n, submit);
  },
});

const PAYLOAD_KB = 5_000;

const COMMON: readonly Row[] = [
  jobs("plain job, N in lists", "foreign-work"),
  {
    name: "KB of N KB of rows",
    sizes: tenfold(100),
    async orrery(app, kb) {
      const [job, count] = [{ name: "foreign-work", payload: rowsOf(kb) }, PAYLOAD_KB / kb];
      const run = await completing(app, count, () => submitAll(app, count, () => job, 1_000 / kb));
      return async () => kb * await run();
    },
  },
  lengths("step, N in turn", "foreign-steps", 20),
  lengths("step and sleep, N in turn", "foreign-sleeps", 10),
  submissions("submission, N in turn", "submit", 50),
  submissions("submission, N in one call", "submit-many", 500),
  {
    name: "job, N listed",
    sizes: tenfold(500),
    async orrery(app, n) {
      const queue = newName();
      await submitAll(app, n, () => ({ ...LATER, queue }));
      return async () => {
        assert.equal(await programOf(app)("list", queue, n), n);
        return n;
      };
    },
  },
];

const pythonTests = (name: string, sizes: Row["sizes"]): Row => ({
  name,
  sizes,
  orrery: (app, n) => async () => {
    assert.equal(Number(await output(app, [...app.language!, `${n}`])), n);
    return n;
  },
});

export const python: Group = {
  language: "python",
  rows: [
    ...[...COMMON, jobs("async job, N in lists", "foreign-async")].map(started),
    pythonTests("file with one test", [1]),
    pythonTests("test, N in a file", tenfold(50)),
  ],
};

export const go: Group = { language: "go", rows: COMMON.map(started) };
