/**
 * SandboxMain: the program of a child process or thread that runs a processor file, for one job at a time.
 * @module
 */
import { createRequire } from "node:module";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { parentPort } from "node:worker_threads";
import { afterRealTime } from "../../../handler/attempt/real_timer.ts";
import { asAttempt } from "../../../handler/attempt/running_attempt.ts";
import {
  type Ending,
  type Envelope,
  errorFieldsOf,
  errorFrom,
  type FromSandbox,
  type Method,
  METHODS,
  type Start,
  type ToSandbox,
} from "./sandbox_messages.ts";

type Processor = (job: object, token: string | undefined, signal: AbortSignal) => unknown;

const answers = new Map<number, (ending: Ending) => void>();
let calls = 0;
let processor: Processor | undefined;
/** Set while a job runs. */
let cancellation: AbortController | undefined;
let running: Promise<void> | undefined;
let isLast = false;

(parentPort ?? process).on("message", (envelope: Envelope<ToSandbox>) => {
  const message = envelope?.orrery;
  if (message?.kind === "start") running = start(message);
  if (message?.kind === "cancel") cancellation?.abort(message.reason);
  if (message?.kind === "answer") answers.get(message.id)?.(message);
});
process.on("uncaughtException", (error) => {
  if (cancellation === undefined) console.error(error);
  isLast = true;
  send({ kind: "end", error: errorFieldsOf(error), isLast }).then(() => process.exit());
});
if (!parentPort) {
  process.on("SIGTERM", exitAfterJob).on("SIGINT", exitAfterJob);
  // The worker has died, so another one will get the job.
  process.on("disconnect", () => process.exit());
}

/** Node.js gives code from `-e` globals by which ES modules would take themselves for CommonJS. */
function hideEval(): void {
  for (const name of ["require", "module", "exports", "__filename", "__dirname"]) {
    Reflect.deleteProperty(globalThis, name);
  }
  if (process.execArgv.at(-2) === "-e") process.execArgv.splice(-2);
}

async function exitAfterJob(): Promise<void> {
  isLast = true;
  await running;
  process.exit();
}

function start(message: Start): Promise<void> {
  if (message.running === undefined) return awaitHandler(message);
  return asAttempt({ ...message.running, after: afterRealTime }, () => awaitHandler(message));
}

async function awaitHandler({ url, job, token }: Start): Promise<void> {
  const own = cancellation = new AbortController();
  try {
    processor ??= await load(url);
    const value = await processor(jobOf(job, () => cancellation === own), token, own.signal) ??
      null;
    cancellation = undefined;
    await send({ kind: "end", value, isLast });
  } catch (error) {
    cancellation = undefined;
    // A failed import would fail here for ever.
    await send({ kind: "end", error: errorFieldsOf(error), isLast: isLast || !processor });
  }
}

async function load(url: string): Promise<Processor> {
  hideEval();
  const { default: exported } = await import(url).catch((error) => {
    if (error?.code !== "ERR_UNKNOWN_FILE_EXTENSION") throw error;
    // Loaders like ts-node/register serve only `require`.
    return { default: createRequire(url)(fileURLToPath(url)) };
  });
  const found = exported?.default ?? exported;
  if (typeof found !== "function") throw new Error("No function is exported in processor file");
  return found;
}

function jobOf(fields: Start["job"], isRunning: () => boolean): object {
  const job: Record<string, unknown> = {
    ...fields,
    data: JSON.parse(fields["data"] as string),
    returnValue: JSON.parse(fields["returnvalue"] as string ?? "{}"),
  };
  for (const method of METHODS) {
    job[method] = async (...args: unknown[]) => {
      if (method === "updateProgress") job["progress"] = args[0];
      if (method === "updateData") job["data"] = args[0];
      // A late call must not reach the next job.
      return isRunning() ? await call(method, args) : undefined;
    };
  }
  return job;
}

async function call(method: Method, args: unknown[]): Promise<unknown> {
  // JSON would make them null.
  while (args.length > 0 && args.at(-1) === undefined) args.pop();
  const id = ++calls;
  const { value, error } = await new Promise<Ending>((resolve, reject) => {
    answers.set(id, resolve);
    send({ kind: "call", id, method, args }).catch(reject);
  }).finally(() => answers.delete(id));
  if (error) throw errorFrom(error);
  return value;
}

function send(orrery: FromSandbox): Promise<void> {
  return new Promise((resolve) => {
    if (parentPort) resolve(parentPort.postMessage({ orrery }));
    else process.send!({ orrery }, () => resolve());
  });
}
