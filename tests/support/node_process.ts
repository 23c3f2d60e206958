/**
 * NodeProcess: one real node as a child process: its log, its address, its end.
 *
 * Intuition: a test sees a node as an operator does: a command line, JSON lines on standard output,
 * signals and an exit code. Nothing of the node is imported.
 *
 * Invariants: tests.N1. A node that a test leaves running is killed when its scope ends, with its own pid.
 * tests.N2. Every wait has a bound, and fails with the expected condition and the node's last log lines.
 * tests.N3. If a node has ended unexpectedly, its last log lines are printed when its scope ends.
 * @module
 */
import { fileURLToPath } from "node:url";
import { HANGS_AFTER_MS } from "./eventually.ts";
import { findProcesses } from "./processes.ts";
import { bundleOfRelease } from "./release_bundle.ts";

/**
 * One line of the node's log: `event`, `level`, `message`, `error` and all other fields by their own names; a line that
 * is not JSON becomes `{message}`.
 */
export type LogRecord = Readonly<Record<string, unknown>> & { readonly message?: unknown };

/** How a node ended. */
export interface NodeExit {
  readonly code: number;
  readonly signal: string | null;
}

/** How a node is started. */
export interface LaunchOptions {
  /** Its working folder: relative permissions and paths start there. */
  readonly cwd: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** A program that becomes the node, such as one that enters a network namespace, with its arguments. */
  readonly through?: readonly string[];
  /** The folder of the source to run, with a slash at its end; absent: this one, or the test command's bundle of it. */
  readonly source?: string | undefined;
}

/** The folder of this source. */
export const ROOT = fileURLToPath(new URL("../../", import.meta.url));
const LINES_SHOWN = 20;
const ENDING_SIGNALS: readonly Deno.Signal[] = ["SIGINT", "SIGTERM", "SIGKILL"];

/** A running or ended node. */
export class NodeProcess implements AsyncDisposable {
  readonly pid: number;
  /** Every line of its log so far. */
  readonly lines: LogRecord[] = [];
  /** The same lines as text. */
  readonly texts: string[] = [];
  /** Its standard error. */
  errors = "";
  /** When it was launched, monotonic ms. */
  readonly launchedMs = performance.now();
  /** From launch to the ready line, ms. */
  readyMs = Number.NaN;
  readonly exited: Promise<NodeExit>;
  readonly #child: Deno.ChildProcess;
  readonly #reading: Promise<unknown>;
  readonly #heard = new Set<() => void>();
  #url: string | undefined;
  #over = false;
  #isEndExpected = false;

  private constructor({ cwd, args, env, through = [], source }: LaunchOptions) {
    const words = [...through, ...nodeCommand(source), ...args];
    this.#child = new Deno.Command(words[0] as string, {
      args: words.slice(1),
      cwd,
      env: { NO_COLOR: "1", ...env },
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    this.pid = this.#child.pid;
    this.#reading = Promise.all([this.#readLines(), this.#readErrors()]);
    this.exited = this.#child.status.then(async ({ code, signal }) => {
      await this.#reading;
      this.#over = true;
      this.#tell();
      return { code, signal };
    });
  }

  /** Starts the program; does not wait for anything. */
  static launch(options: LaunchOptions): NodeProcess {
    return new NodeProcess(options);
  }

  /** The address of its API, once it is ready. */
  get url(): string {
    if (this.#url === undefined) throw new Error(`node ${this.pid} is not ready`);
    return this.#url;
  }

  /** Waits for the ready line and returns it. */
  async ready(): Promise<LogRecord> {
    const line = await this.line((one) => one.event === "node.ready", {
      what: "the ready line",
    });
    this.readyMs = performance.now() - this.launchedMs;
    this.#url = String(line.http);
    return line;
  }

  /** Waits for a line of the log, past ones included (tests.N2). */
  async line(
    wanted: (line: LogRecord) => boolean,
    { what }: { readonly what: string },
  ): Promise<LogRecord> {
    const untilMs = performance.now() + HANGS_AFTER_MS;
    while (true) {
      const found = this.lines.find(wanted);
      if (found !== undefined) return found;
      const leftMs = untilMs - performance.now();
      if (leftMs <= 0 || this.#over) throw new Error(this.#missing(what));
      await this.#nextLine(leftMs);
    }
  }

  /** Sends a signal; nothing happens when it has ended already. */
  signal(name: Deno.Signal): void {
    this.#isEndExpected ||= ENDING_SIGNALS.includes(name);
    try {
      this.#child.kill(name);
    } catch {
      // It has ended.
    }
  }

  /** Sends a signal and waits for the end. */
  async end(name: Deno.Signal = "SIGTERM"): Promise<NodeExit> {
    this.signal(name);
    return await this.exit();
  }

  /** Waits for the end (tests.N2). */
  async exit(): Promise<NodeExit> {
    this.#isEndExpected = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const late = new Promise<"late">((resolve) => {
      timer = setTimeout(() => resolve("late"), HANGS_AFTER_MS);
    });
    const outcome = await Promise.race([this.exited, late]);
    clearTimeout(timer);
    if (outcome === "late") throw new Error(this.#missing(`the end of process ${this.pid}`));
    return outcome;
  }

  /** Throws, with the end of its log, if it has ended. */
  assertAlive(): void {
    if (this.#over) throw new Error(this.#missing(`what a living process ${this.pid} would do`));
  }

  /** Pids of its child processes (the executor-hosts). */
  children(): Promise<number[]> {
    return findProcesses(({ parent }) => parent === this.pid);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const [wasEndExpected, wasOver] = [this.#isEndExpected, this.#over];
    this.signal("SIGCONT");
    if (!wasOver) this.signal("SIGKILL"); // (tests.N1)
    const { code, signal } = await this.exited;
    if (wasEndExpected || !wasOver && signal === "SIGKILL") return; // (tests.N3)
    console.error(`Node ${this.pid} ended by itself, with ${signal ?? code}; ${this.#logEnd()}`);
  }

  async #readLines(): Promise<void> {
    let rest = "";
    for await (const text of this.#child.stdout.pipeThrough(new TextDecoderStream())) {
      const parts = (rest + text).split("\n");
      rest = parts.pop() ?? "";
      for (const part of parts) this.#take(part);
      this.#tell();
    }
    if (rest !== "") this.#take(rest);
  }

  #take(text: string): void {
    this.texts.push(text);
    this.lines.push(parse(text));
  }

  async #readErrors(): Promise<void> {
    for await (const text of this.#child.stderr.pipeThrough(new TextDecoderStream())) {
      // Deno's own notice, when another test's process starts at the same time.
      this.errors += text.replace(/^.*Blocking.* waiting for file lock on .*\n/gm, "");
    }
  }

  #nextLine(withinMs: number): Promise<void> {
    return new Promise((resolve) => {
      const heard = () => {
        clearTimeout(timer);
        this.#heard.delete(heard);
        resolve();
      };
      const timer = setTimeout(heard, withinMs);
      this.#heard.add(heard);
    });
  }

  #tell(): void {
    for (const heard of [...this.#heard]) heard();
  }

  #missing(what: string): string {
    return `${what} did not come; ${this.#logEnd()}`;
  }

  #logEnd(): string {
    const latest = this.lines.slice(-LINES_SHOWN).map((line) => JSON.stringify(line)).join("\n");
    return `the node's log ends:\n${latest}\n${this.errors.slice(-2_000)}`;
  }
}

/** The command of `deno task node`, with its permissions and flags, so that tests run what users start. */
function nodeCommand(asked: string | undefined): string[] {
  // The benchmarks have the installed package's.
  const installed = asked === undefined && Deno.env.get("TEST_NODE_COMMAND");
  if (installed) return JSON.parse(installed);
  const source = asked ?? ROOT;
  const bundle = asked === undefined ? Deno.env.get("TEST_NODE_BUNDLE") : bundleOfRelease(asked);
  const manifest = Deno.readTextFileSync(`${source}deno.json`);
  const { tasks } = JSON.parse(manifest) as { readonly tasks: { readonly node: string } };
  const [program, command, ...flags] = tasks.node.split(" ");
  if (program !== "deno" || command !== "run" || flags.pop() !== "main.ts") {
    throw new Error(`the task "node" is not as expected: ${tasks.node}`);
  }
  // The bundler has found the packages installed.
  const main = bundle ? ["--node-modules-dir=manual", "--no-lock", bundle] : [`${source}main.ts`];
  return [Deno.execPath(), "run", ...flags, `--config=${source}deno.json`, ...main];
}

function parse(text: string): LogRecord {
  try {
    const value: unknown = JSON.parse(text);
    if (typeof value === "object" && value !== null) return recordOf(value as LogRecord);
  } catch {
    // Not a line of the log.
  }
  return { message: text };
}

function recordOf(line: LogRecord): LogRecord {
  const own = line["orrery"];
  return {
    ...(typeof own === "object" ? own : {}),
    event: line["event.action"] ?? line["event"],
    level: line["log.level"],
    message: line.message,
    error: line["error.message"],
    code: line["error.code"],
    ...line,
  };
}
