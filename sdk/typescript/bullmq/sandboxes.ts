/**
 * Sandboxes: the child processes or threads in which a worker runs a processor file.
 *
 * Intuition: each runs one job at a time and is then used again, so a crash fails only that job. The job's lock stays
 * with the worker, so a processor may block its sandbox.
 * @module
 */
import { type ChildProcess, fork } from "node:child_process";
import { existsSync } from "node:fs";
import { extname } from "node:path";
import process from "node:process";
import { fileURLToPath, pathToFileURL } from "node:url";
import { Worker as Thread } from "node:worker_threads";
import type { Job } from "./job.ts";
import type { SandboxedOptions } from "./options.ts";
import { runningAttempt } from "../../../handler/attempt/running_attempt.ts";
import { SANDBOX_ENTRY } from "./sandbox_entry.ts";
import {
  type Ending,
  type Envelope,
  errorFieldsOf,
  errorFrom,
  type FromSandbox,
  type ToSandbox,
} from "./sandbox_messages.ts";

const EXTENSIONS = [".js", ".ts", ".flow", ".cjs", ".mjs", ".cts", ".mts"];
/** A process that is asked to exit has this long to end its job, as in BullMQ. */
const KILL_AFTER_MS = 30_000;
/** The last message of a process may come after the news of its exit. */
const LAST_MESSAGE_MS = 50;
const EVAL_FLAG = /^(-e|-p|-pe|--eval|--print|--input-type)$/;

export class Sandboxes {
  readonly #url: string;
  readonly #opts: SandboxedOptions;
  readonly #all = new Set<Sandbox>();
  #isClosed = false;

  /** Throws if there is no such file. */
  constructor(file: string | URL, opts: SandboxedOptions) {
    this.#url = urlOf(file);
    this.#opts = opts;
  }

  async process(job: Job, token?: string, signal?: AbortSignal): Promise<unknown> {
    if (this.#isClosed) throw new Error(`the worker was closed before the job ${job.id} began`);
    const sandbox = [...this.#all].find(({ isFree }) => isFree) ?? this.#add();
    const ended = sandbox.run(job, { url: this.#url, token });
    const cancel = () =>
      sandbox.send({ kind: "cancel", reason: signal!.reason?.message ?? signal!.reason });
    if (signal?.aborted) cancel();
    signal?.addEventListener("abort", cancel);
    const { value, error } = await ended;
    signal?.removeEventListener("abort", cancel);
    if (error) throw errorFrom(error);
    return value;
  }

  /** The job's attempt was given up, and its slot is free. If its processor still runs, that ends with `reason`. */
  abandon(job: Job, reason: unknown): void {
    for (const sandbox of this.#all) sandbox.abandon(job, reason);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(Array.from(this.#all, (sandbox) => sandbox.stop()));
  }

  #add(): Sandbox {
    const sandbox = new Sandbox(this.#opts);
    this.#all.add(sandbox);
    sandbox.exited.then(() => this.#all.delete(sandbox));
    return sandbox;
  }
}

class Sandbox {
  readonly exited: Promise<void>;
  readonly #child: ChildProcess | Thread;
  #current: { readonly job: Job; readonly end: (ending: Ending) => void } | undefined;
  /** The job's calls take effect in their order and before its end, even if the processor doesn't await them. */
  #calls: Promise<void> = Promise.resolve();
  #isSpent = false;

  constructor(opts: SandboxedOptions) {
    const child = this.#child = start(opts);
    child.on("message", (envelope: Envelope<FromSandbox>) => this.#receive(envelope?.orrery));
    this.exited = new Promise((resolve) => {
      const fail = (error: Error) => {
        this.#isSpent = true;
        const ending = { error: errorFieldsOf(error) };
        setTimeout(() => resolve(this.#current?.end(ending)), LAST_MESSAGE_MS);
      };
      child.on("error", fail);
      child.on("exit", (code: number | null, signal: string | null = null) => {
        fail(new Error(`Unexpected exit code: ${code} signal: ${signal}`));
      });
    });
  }

  get isFree(): boolean {
    return this.#current === undefined && !this.#isSpent;
  }

  async run(job: Job, rest: { url: string; token: string | undefined }): Promise<Ending> {
    const fields = { ...job.asJSON(), queueName: job.queueName, prefix: job.prefix };
    const own = runningAttempt();
    const running = own && { jobId: own.jobId, attempt: own.attempt };
    const ending = await new Promise<Ending>((end) => {
      this.send({ kind: "start", job: fields, running, ...rest });
      this.#current = { job, end };
    });
    await this.#calls;
    this.#current = undefined;
    return ending;
  }

  /** If the sandbox is gone, its exit fails the job. */
  send(orrery: ToSandbox): void {
    if (this.#child instanceof Thread) this.#child.postMessage({ orrery });
    else if (this.#child.connected) this.#child.send({ orrery }, () => {});
  }

  abandon(job: Job, reason: unknown): void {
    if (this.#current?.job !== job) return;
    this.#isSpent = true;
    this.#current.end({ error: errorFieldsOf(reason) });
    if (this.#child instanceof Thread) void this.#child.terminate();
    else this.#child.kill("SIGKILL");
  }

  async stop(): Promise<void> {
    this.#isSpent = true;
    const child = this.#child;
    if (child instanceof Thread) return void await child.terminate();
    child.kill("SIGTERM");
    const timer = setTimeout(() => child.kill("SIGKILL"), KILL_AFTER_MS);
    await this.exited;
    clearTimeout(timer);
  }

  #receive(message: FromSandbox | undefined): void {
    if (message?.kind === "end") {
      if (message.isLast) void this.stop();
      this.#current?.end(message);
    } else if (message?.kind === "call" && this.#current !== undefined) {
      const [{ job }, { id, method, args }] = [this.#current, message];
      this.#calls = this.#calls.then(() => Reflect.apply(job[method], job, args)).then(
        (value) => this.send({ kind: "answer", id, value }),
        (error) => this.send({ kind: "answer", id, error: errorFieldsOf(error) }),
      );
    }
  }
}

function start(opts: SandboxedOptions): ChildProcess | Thread {
  const entry = SANDBOX_ENTRY;
  const isCode = typeof entry === "string";
  if (opts.useWorkerThreads) {
    const output = { stdout: false, stderr: false };
    return new Thread(entry, { ...opts.workerThreadsOptions, ...output, eval: isCode });
  }
  const options = { execArgv: inheritedFlags(), ...opts.workerForkOptions };
  const child = isCode
    ? fork("-e", [entry, "bullmq-sandbox"], options)
    : fork(fileURLToPath(entry), [], options);
  child.stdout?.pipe(process.stdout);
  child.stderr?.pipe(process.stderr);
  return child;
}

/** Loaders and limits apply to a child too, but not this process's code or its debugger's port. */
function inheritedFlags(): string[] {
  return process.execArgv
    .filter((flag, at, all) =>
      !EVAL_FLAG.test(flag.split("=")[0]!) && !EVAL_FLAG.test(all[at - 1] ?? "")
    )
    .map((flag) => flag.replace(/^(--inspect(?:-brk|-wait|-port(?==))?)(=.*)?$/, "$1=0"));
}

function urlOf(file: string | URL): string {
  if (typeof file !== "string") {
    if (existsSync(file)) return file.href;
    throw new Error(`URL ${file} does not exist in the local file system`);
  }
  const path = EXTENSIONS.includes(extname(file)) ? file : `${file}.js`;
  if (!existsSync(path)) throw new Error(`File ${path} does not exist`);
  return pathToFileURL(path).href;
}
