/**
 * NodeProcess: a node of the installed package in a process of its own, used over HTTP.
 *
 * @module
 */
import { type Build, CHECKOUT, installedCommand } from "../application/project.ts";
import { type Collection, collectionIn, GARBAGE_ENV, LINE_BY_LINE } from "../harness/garbage.ts";
import { lines } from "../harness/lines.ts";

/** A ready node. */
export interface NodeProcess {
  readonly url: URL;
  readonly pid: number;
  /** From the start of the process to its ready line. */
  readonly readyMs: number;
  /** Grows with each collection of its garbage, if it was started with `GARBAGE_ENV`. */
  readonly collections: readonly Collection[];
  stop(signal: "SIGTERM" | "SIGKILL"): Promise<void>;
}

/** Starts a node in the project's folder, on a free port and the store at `url`; rejects when it ends before it is ready. */
export async function startNodeProcess(
  url: string,
  { more = [], env = {}, build = CHECKOUT }: {
    readonly build?: Build;
    readonly more?: readonly string[];
    readonly env?: Readonly<Record<string, string>>;
  } = {},
): Promise<NodeProcess> {
  const command = await installedCommand(build);
  const [program, ...args] = env === GARBAGE_ENV ? [...LINE_BY_LINE, ...command] : command;
  const startedMs = performance.now();
  const flags = ["--http", "127.0.0.1:0", "--store", url, ...more];
  const child = new Deno.Command(program, {
    args: [...args, ...flags],
    cwd: build.project,
    env: { ...env },
    stdin: "null",
    stdout: "piped",
    stderr: "inherit",
  }).spawn();
  const output = lines(child.stdout);
  for (;;) {
    const { value, done } = await output.next();
    if (done) throw new Error("the node ended before it was ready");
    const line = parse(value);
    if (line["event"] !== "node.ready") continue;
    const collections: Collection[] = [];
    void drain(output, collections);
    let isStopped = false;
    return {
      url: new URL(String(line["http"])),
      pid: child.pid,
      readyMs: performance.now() - startedMs,
      collections,
      stop: async (signal) => {
        if (!isStopped) child.kill(signal);
        isStopped = true;
        await child.status;
      },
    };
  }
}

/** A moment between two checks. */
export function pause(): Promise<void> {
  return new Promise((resume) => setTimeout(resume, 20));
}

/** Sends a request until it is answered: shards that are moving have no owner for a moment. */
export async function send(
  node: NodeProcess,
  method: string,
  path: string,
  body?: unknown,
): Promise<unknown> {
  const response = await fetch(new URL(path, node.url), {
    method,
    ...(body !== undefined && {
      headers: { "content-type": "application/json" },
      body: JSON.stringify(body),
    }),
  });
  const text = await response.text();
  if (response.ok) return JSON.parse(text);
  if (response.status !== 503) throw new Error(`${method} ${path}: ${response.status} ${text}`);
  await pause();
  return await send(node, method, path, body);
}

/** Resolves when `jobs` jobs of `queue` have completed. */
export async function untilCompleted(
  node: NodeProcess,
  queue: string,
  jobs: number,
): Promise<void> {
  for (;;) {
    const { queues } = await send(node, "GET", "/jobs/counts") as {
      readonly queues: Readonly<Record<string, Readonly<Record<string, number>>>>;
    };
    if ((queues[queue]?.["completed"] ?? 0) >= jobs) return;
    await pause();
  }
}

/** Resident memory of the process `pid`, MiB. */
export function residentMiB(pid: number): number {
  return statusMiB(pid, "VmRSS");
}

/** The most resident memory that the process `pid` has had, MiB. */
export function peakMiB(pid: number): number {
  return statusMiB(pid, "VmHWM");
}

function statusMiB(pid: number, field: string): number {
  const status = Deno.readTextFileSync(`/proc/${pid}/status`);
  return Number(new RegExp(`${field}:\\s+(\\d+) kB`).exec(status)?.[1] ?? NaN) / 1_024;
}

function parse(line: string): Readonly<Record<string, unknown>> {
  try {
    return JSON.parse(line);
  } catch {
    return {};
  }
}

/** A full pipe would block the node. */
async function drain(output: AsyncGenerator<string>, collections: Collection[]): Promise<void> {
  for await (const line of output) {
    const collection = collectionIn(line);
    if (collection !== undefined) collections.push(collection);
  }
}
