/**
 * ProcessReaper: makes sure that no program of a `command` job outlives its attempt or its node.
 *
 * Intuition: the node holds one end of a pipe to a small process (process_reaper_main.ts) and reports the running
 * programs to it. When the node is killed, the pipe is closed, and the process kills them. It is started with the first
 * program, so that nodes without `command` jobs don't need it.
 *
 * Invariants: builtin.WD1. A program is reported before it is started: a node that is killed at any later moment leaves
 * nothing behind. builtin.WD2. A reaper that ended before its node is replaced, and the new one gets all programs. Not
 * covered: a program that gives itself another environment *and* another group; if node and reaper are killed at the
 * same moment, their programs must be ended, too (the end of a container or a service does that).
 * @module
 */
import { V8_FLAGS } from "../../runtime/memory/v8_flags.ts";
import type { Clock, Timer } from "../../runtime/clock.ts";
import type { ReaperCommand } from "./process_reaper_main.ts";

/** The reaper's process, as the node uses it. */
export interface ReaperProcess {
  /** Resolves when the text is in the pipe; rejects when the process has ended. */
  write(text: string): Promise<void>;
  /** Closes the pipe: the process kills the remaining programs, and ends. */
  closePipe(): Promise<void>;
  kill(): void;
  readonly ended: Promise<unknown>;
}

/** Starts a process that gets `watched` with its start: its node may be killed before it can write. */
export type SpawnReaper = (watched: readonly ReaperCommand[]) => ReaperProcess;

/** Pause before an ended process is replaced, ms: one that cannot run must not keep a processor busy. */
const RESTART_MS = 1_000;
/** How often a program is reported before its start fails. */
const SEND_TRIES_MAX = 3;
/** How long killing may take when the node stops, ms: many times its usual. */
const CLOSE_MS_MAX = 2_000;

/** The process reaper of one node. */
export class ProcessReaper {
  readonly #clock: Clock;
  readonly #spawn: SpawnReaper;
  /** Programs by mark, each with its process group once it runs. */
  readonly #watched = new Map<string, number | null>();
  #process: ReaperProcess | null = null;
  #restart: Timer | null = null;
  #closed = false;

  constructor({ clock, spawn = spawnReaper }: { clock: Clock; spawn?: SpawnReaper }) {
    this.#clock = clock;
    this.#spawn = spawn;
  }

  /** Called before a program is started; rejects when nothing would end it (builtin.WD1). */
  async watch(mark: string): Promise<void> {
    this.#watched.set(mark, null);
    for (let tries = 1;; tries++) {
      try {
        return await this.#send({ kind: "watch", mark, group: null });
      } catch (error) {
        this.#process = null;
        if (tries < SEND_TRIES_MAX && !this.#closed) continue;
        this.#watched.delete(mark);
        throw new Error("the program was not started: its process reaper is not running", {
          cause: error,
        });
      }
    }
  }

  /** The program runs as the leader of `group`. */
  started(mark: string, group: number): void {
    this.#watched.set(mark, group);
    this.#sendSoon({ kind: "watch", mark, group });
  }

  /** Kills every process that carries the mark. */
  reap(mark: string): void {
    this.#sendSoon({ kind: "reap", mark });
  }

  /** The program has ended. */
  forget(mark: string): void {
    this.#watched.delete(mark);
    if (this.#process) this.#sendSoon({ kind: "forget", mark });
  }

  /** Kills the remaining programs, and ends the process. Idempotent. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#restart?.cancel();
    const process = this.#process;
    this.#process = null;
    if (!process) return;
    const timer = this.#clock.after(CLOSE_MS_MAX, () => process.kill());
    await process.closePipe().catch(() => {});
    await process.ended;
    timer.cancel();
  }

  /** If the process has ended, its successor gets the command (builtin.WD2). */
  #sendSoon(order: ReaperCommand): void {
    void this.#send(order).catch(() => {});
  }

  async #send(order: ReaperCommand): Promise<void> {
    if (this.#closed) throw new Error("the node is stopping");
    const process = this.#process ?? this.#start();
    await process.write(`${JSON.stringify(order)}\n`);
  }

  /** Starts a process with all present programs (builtin.WD2). */
  #start(): ReaperProcess {
    const watched = Array.from(
      this.#watched,
      ([mark, group]) => ({ kind: "watch", mark, group }) as const,
    );
    const process = this.#spawn(watched);
    this.#process = process;
    void process.ended.then(() => this.#ended(process));
    return process;
  }

  #ended(process: ReaperProcess): void {
    if (this.#closed || (this.#process !== process && this.#process !== null)) return;
    this.#process = null;
    this.#restart?.cancel();
    this.#restart = this.#clock.after(RESTART_MS, () => {
      if (!this.#closed && this.#process === null && this.#watched.size > 0) this.#start();
    });
  }
}

const MAIN_URL = new URL("./process_reaper_main.ts", import.meta.url).href;

/** With all permissions, because Deno requires them for `/proc`. It runs nothing but its own file. */
function spawnReaper(watched: readonly ReaperCommand[]): ReaperProcess {
  const inherited = Object.entries(Deno.env.toObject())
    .filter(([name]) => !name.startsWith("ORRERY_"));
  const child = new Deno.Command(Deno.execPath(), {
    args: [
      "run",
      "--quiet",
      "--no-prompt",
      "--no-config",
      "--no-lock",
      "--allow-all",
      V8_FLAGS,
      MAIN_URL,
      JSON.stringify(watched),
    ],
    env: Object.fromEntries(inherited),
    clearEnv: true,
    stdin: "piped",
    stdout: "null",
    stderr: "null",
    detached: true,
  }).spawn();
  child.unref();
  const writer = child.stdin.getWriter();
  const encoder = new TextEncoder();
  return {
    write: (text) => writer.write(encoder.encode(text)),
    closePipe: () => writer.close(),
    kill: () => {
      try {
        child.kill("SIGKILL");
      } catch {
        // It has ended.
      }
    },
    ended: child.status,
  };
}
