/**
 * Program: a language's worker or client as a child process. README.md describes its lines.
 * @module
 */
import assert from "node:assert/strict";
import { parseValue } from "../../../runtime/json/values.ts";
import { writeJson } from "../../../sdk/typescript/client/json_text.ts";
import { pauseInTurn } from "../../support/eventually.ts";

/** A wait that takes longer hangs. It is short enough that the suite still reports the rest. */
const HANGS_AFTER_MS = 90_000;

/** Calls `probe` until it returns something other than undefined or false. */
export async function until<Found>(
  probe: () => Promise<Found | undefined | false> | Found | undefined | false,
  what: () => string,
): Promise<Found> {
  const beganMs = performance.now();
  for (let waitedMs = 0; waitedMs < HANGS_AFTER_MS; waitedMs = performance.now() - beganMs) {
    const found = await probe();
    if (found !== undefined && found !== false) return found;
    await pauseInTurn(Math.min(250, 20 + waitedMs / 5));
  }
  throw new Error(`not within ${HANGS_AFTER_MS / 1_000} s: ${what()}`);
}

/** A line of the action `say`, with the time at which it arrived. */
export interface Said {
  readonly text: string;
  readonly jobId: string;
  readonly attempt: number;
  readonly fence: number;
  readonly atMs: number;
}

/** What makes the calls of a client. */
export type Caller = Pick<Program, "call" | "errors">;

export class Program implements AsyncDisposable {
  readonly pid: number;
  /** Its standard error. */
  errors = "";
  readonly #child: Deno.ChildProcess;
  readonly #input: WritableStreamDefaultWriter<Uint8Array>;
  readonly #lines: { readonly text: string; readonly atMs: number }[] = [];
  readonly #parsed: (Said & { readonly event: string })[] = [];
  readonly #reading: Promise<unknown>;
  #status: Deno.CommandStatus | undefined;

  constructor(
    [program, ...args]: readonly string[],
    mode: string,
    { env = {}, ...settings }: Readonly<Record<string, unknown>>,
  ) {
    this.#child = new Deno.Command(program!, {
      args: [...args, mode, JSON.stringify(settings)],
      env: env as Record<string, string>,
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    this.pid = this.#child.pid;
    this.#input = this.#child.stdin.getWriter();
    this.#reading = Promise.all([this.#readLines(), this.#readErrors()])
      .then(async () => this.#status = await this.#child.status);
  }

  /** Waits until the worker has started. Its first jobs may speak before it does. */
  async ready(): Promise<void> {
    for (let at = 0; (await this.#line(at) as { event: string }).event !== "ready"; at++);
  }

  /** Sends a call to the client, and returns its answer. */
  async call(call: object): Promise<Readonly<Record<string, unknown>>> {
    const at = this.#lines.length;
    // The programs of the oldest releases read with `readline`, which also ends a line at these characters.
    const line = writeJson(call).replaceAll("\u2028", "\\u2028").replaceAll("\u2029", "\\u2029");
    await this.#input.write(new TextEncoder().encode(`${line}\n`));
    return await this.#line(at) as Record<string, unknown>;
  }

  /** What the handlers of a job have said so far, or also those of its `descendants`. */
  said(jobId: string, { descendants = false } = {}): Said[] {
    const isOwn = (id: string) => id === jobId || descendants && id.startsWith(`${jobId}/`);
    return this.allSaid().filter((line) => isOwn(line.jobId));
  }

  /** What the handlers of all jobs have said so far, in order. */
  allSaid(): Said[] {
    for (const { text, atMs } of this.#lines.slice(this.#parsed.length)) {
      this.#parsed.push({ ...JSON.parse(text), atMs });
    }
    return this.#parsed.filter((line) => line.event === "say");
  }

  /** Waits until a handler of the job has said `text`. */
  says(jobId: string, text: string): Promise<Said> {
    return until(
      () => this.said(jobId).find((line) => line.text === text),
      () => `job ${jobId} says "${text}"\n${this.errors}`,
    );
  }

  signal(name: Deno.Signal): void {
    try {
      this.#child.kill(name);
    } catch {
      // It has ended.
    }
  }

  get hasExited(): boolean {
    return this.#status !== undefined;
  }

  /** Waits for its exit code, and until no child process of it has its output open. */
  async exit(): Promise<number> {
    const { code } = await until(() => this.#status, () => `the exit\n${this.errors}`);
    return code;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.signal("SIGKILL");
    await this.#input.close().catch(() => {});
    await this.exit();
    await this.#reading;
  }

  async #line(at: number): Promise<unknown> {
    await until(() => this.#lines[at] ?? this.#status, () => `a line\n${this.errors}`);
    assert.ok(this.#lines[at], `the program exited with ${this.#status?.code}\n${this.errors}`);
    return parseValue(this.#lines[at].text, true);
  }

  async #readLines(): Promise<void> {
    let rest = "";
    for await (const chunk of this.#child.stdout.pipeThrough(new TextDecoderStream())) {
      const texts = (rest + chunk).split("\n");
      rest = texts.pop()!;
      for (const text of texts) this.#lines.push({ text, atMs: performance.now() });
    }
  }

  async #readErrors(): Promise<void> {
    for await (const text of this.#child.stderr.pipeThrough(new TextDecoderStream())) {
      this.errors += text;
    }
  }
}
