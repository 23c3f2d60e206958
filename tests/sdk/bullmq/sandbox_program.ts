/**
 * SandboxProgram: runs processor files on Node.js, and prints what both libraries must agree on. Its arguments are the
 * library's path and the connection as JSON. It writes the files into its working folder.
 * @module
 */
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { resolve } from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";
import type * as Layer from "../../../sdk/typescript/bullmq.ts";

const [library, connection] = [process.argv[2]!, JSON.parse(process.argv[3]!)];
const { Queue, Worker }: typeof Layer = createRequire(import.meta.url)(library);

const ACTS = {
  fields:
    `return [job.data, job.queueName, job.prefix, job.attemptsMade, job.opts.attempts, typeof token]`,
  apart: `return [process.pid === ${process.pid}, globalThis.isWorker, process.env.GIVEN]`,
  methods: `job.log("one"); await job.updateProgress({ at: 1 }); await job.updateData({ n: 2 });
    return [job.progress, job.data, await job.getChildrenValues(), await job.moveToWaitingChildren(token)]`,
  error: `const error = new Error("no"); throw Object.assign(error, { code: 7, self: error })`,
  text: `throw "text"`,
  final: `throw named("UnrecoverableError")`,
  delay: `if (job.data.n === 2) return job.attemptsMade;
    await job.updateData({ n: 2 }); await job.moveToDelayed(Date.now() + 100, token); throw named("DelayedError")`,
  cancel:
    `job.updateProgress("cancel"); await new Promise((go) => signal.onabort = go); return signal.reason`,
  reused: `process.send?.("own message"); return runs`,
  exit: `if (job.attemptsMade === 0) process.exit(3); return runs`,
  uncaught: `setTimeout(() => { throw named("UnrecoverableError") }); await new Promise(() => {})`,
};
const FILES = {
  "acts.cjs": `let runs = 0;
    const named = (name) => Object.assign(new Error(name), { name });
    module.exports = async (job, token, signal) => {
      runs++;
      ${
    Object.entries(ACTS).map(([name, code]) => `if (job.name === "${name}") { ${code} }`).join("\n")
  }
    }`,
  "module.mjs": `await 1; export default () => [typeof require, typeof __dirname, typeof module]`,
  "compiled.js": `exports.__esModule = true; exports.default = () => {}`,
  "empty.cjs": `exports.other = 1`,
  "broken.cjs": `throw new Error("broken")`,
  "blocking.cjs": `module.exports = () => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500);
    return process.pid;
  }`,
};

let queues = 0;

async function play(file: string | URL, names: string[], opts: Layer.WorkerOptions, attempts = 1) {
  const queue = new Queue(`q${++queues}`, { connection });
  const seen: unknown[] = [];
  let next: (value?: unknown) => void;
  const worker: Layer.Worker = new Worker(queue.name, file, { connection, ...opts })
    .on("progress", (job, progress) => progress === "cancel" && worker.cancelJob(job.id!, "why"))
    .on("completed", (_job, result) => next(seen.push(result)))
    .on("failed", (job, error) => {
      seen.push([error.name, error.message, Reflect.get(error, "code")]);
      if (job!.finishedOn) next();
    });
  for (const name of names) {
    const ended = new Promise((resolve) => next = resolve);
    await queue.add(name, { n: 1 }, { attempts, jobId: name });
    await ended;
    const { data, progress, attemptsMade } = (await queue.getJob(name))!;
    seen.push({ name, data, progress, attemptsMade, log: await queue.getJobLogs(name) });
  }
  await Promise.all([worker.close(), queue.close()]);
  return seen;
}

async function closeWhileRunning() {
  const queue = new Queue("closing", { connection });
  await queue.addBulk([1, 2].map((data) => ({ name: "a", data })));
  const worker = new Worker(queue.name, resolve("blocking.cjs"), { connection, concurrency: 2 });
  let active = 0;
  await new Promise((go) => worker.on("active", () => ++active === 2 && setTimeout(go, 100)));
  await worker.close();
  const pids = new Set((await queue.getCompleted()).map(({ returnvalue }) => returnvalue));
  await queue.close();
  return Array.from(pids, (pid) => {
    try {
      return process.kill(pid, 0);
    } catch {
      return "exited";
    }
  });
}

Reflect.set(globalThis, "isWorker", true);
for (const [name, text] of Object.entries(FILES)) writeFileSync(name, text);
const outcomes: unknown[] = [await closeWhileRunning()];
for (const useWorkerThreads of [false, true]) {
  const given = { env: { GIVEN: "yes" } };
  const opts = { useWorkerThreads, workerForkOptions: given, workerThreadsOptions: given };
  outcomes.push(await play(resolve("acts.cjs"), Object.keys(ACTS), opts, 2));
  for (const name of ["module.mjs", "compiled.js", "empty.cjs", "broken.cjs"]) {
    outcomes.push(await play(pathToFileURL(name), ["a"], opts));
  }
}
console.log(JSON.stringify(outcomes));
