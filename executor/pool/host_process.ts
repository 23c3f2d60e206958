/**
 * HostProcess: starts one executor-host, exchanges messages with it, and reports its end.
 *
 * Intuition: the host connects back over a Unix socket in a private folder. Its standard streams carry no messages,
 * because handlers can write to them (host_output.ts). The heap bound is V8's, per sandbox; V8 aborts only the host that reaches it. The environment is
 * the node's without `ORRERY_*`: those may hold secrets of the node.
 *
 * Invariants: executor.Q1. `down` is called exactly once, after all of the host's messages. executor.Q2. A host that
 * does not answer for `SILENCE_MS_MAX` is killed.
 * @module
 */
import { dirname } from "node:path";
import type { Clock, Timer } from "../../runtime/clock.ts";
import {
  hostsAreTraced,
  withHostTelemetry,
} from "../../runtime/telemetry/traces/host_variables.ts";
import { STOP_HOOK_MS_MAX } from "../file_hooks.ts";
import type { HostLimits, HostSettings } from "../host/events.ts";
import { Channel } from "./channel.ts";
import { logOutput, type OutputParts } from "./host_output.ts";
import type { Project } from "../project/project.ts";
import { EXIT_MEMORY, type HostCommand, type HostEvent, subjectOf } from "./protocol.ts";

/** How a host ended. */
export interface HostExit {
  /** Memory ran out, or V8 aborted for a reason that looks like it. */
  readonly memory: boolean;
  /** The reason as text. */
  readonly description: string;
}

/** The callbacks of a host process. */
export interface HostListener {
  up(): void;
  reported(batch: readonly HostEvent[]): void;
  down(exit: HostExit): void;
}

/** A host that has not connected after this long is killed. */
const CONNECT_MS_MAX = 15_000;
/** How often a host is pinged, ms. */
const PING_EVERY_MS = 2_000;
/** A host that does not answer for this long is killed. */
const SILENCE_MS_MAX = 12_000;
/** How long the output of an ended host is still read, ms: processes that it started may keep the streams open. */
const LAST_OUTPUT_MS = 1_000;
/** V8 ends a process that is out of heap by a trap; some builds abort instead. */
const MEMORY_SIGNALS: ReadonlySet<string> = new Set(["SIGTRAP", "SIGABRT", "SIGILL", "SIGSEGV"]);
/** A traced host has this long to export its last spans when it is stopped. */
const EXIT_MS_MAX = 1_000;
/** For a Unix socket, on the system with the lowest limit (macOS). */
const SOCKET_PATH_BYTES_MAX = 103;
const MAIN_URL = new URL("../host/main.ts", import.meta.url).href;
const PROGRAM = `import { main } from ${JSON.stringify(MAIN_URL)}; await main();`;
/**
 * Without the node's tuning (runtime/memory/v8_flags.ts), with which a handler that builds large data takes up to twice
 * as long. That weighs more than compiling the modules that both have in common again. V8's memory reducer
 * stays on: the garbage of idle sandboxes counts toward their process's limit, and must not end the jobs of a busy one.
 */
const SANDBOX_V8_FLAGS = "--v8-flags=--expose-gc,--heap-growing-percent=100";

export class HostProcess {
  readonly #clock: Clock;
  readonly #listener: HostListener;
  readonly #output: OutputParts | undefined;
  #child: Deno.ChildProcess | null = null;
  #channel: Channel<HostCommand, HostEvent> | null = null;
  #killed = false;
  #hasStopHook = false;
  #heardAtMs: number;
  #pinger: Timer | null = null;

  /** Without `output`, what the process prints is dropped. */
  constructor(
    limits: HostLimits,
    { clock, project, listener, output }: {
      readonly clock: Clock;
      readonly project: Project;
      readonly listener: HostListener;
      readonly output?: OutputParts;
    },
  ) {
    this.#output = output;
    this.#clock = clock;
    this.#listener = listener;
    this.#heardAtMs = clock.monotonicMs();
    void this.#live(limits, project);
  }

  /** Sends one command; commands to a host that is not up are dropped. */
  send(command: HostCommand): void {
    this.#channel?.send(command);
  }

  /** Ends the process, after its sandboxes' `onStop` and the export of its spans. `down` follows. */
  stop(): void {
    const needsTime = this.#hasStopHook || hostsAreTraced();
    if (!needsTime || this.#channel === null || this.#killed) return this.kill();
    this.send({ kind: "exit" });
    const timer = this.#clock.after(
      EXIT_MS_MAX + (this.#hasStopHook ? STOP_HOOK_MS_MAX : 0),
      () => this.kill(),
    );
    void this.#child?.status.then(() => timer.cancel());
  }

  /** Ends the process at once. `down` follows. Idempotent. */
  kill(): void {
    this.#killed = true;
    try {
      this.#child?.kill("SIGKILL");
    } catch {
      // It has ended already.
    }
  }

  /** From start to end; never rejects. */
  async #live(limits: HostLimits, project: Project): Promise<void> {
    let exit: HostExit;
    try {
      const status = await this.#run(limits, project);
      exit = { memory: isMemory(status), description: describeStatus(status) };
    } catch (error) {
      this.kill();
      const why = error instanceof Error ? error.message : String(error);
      exit = { memory: false, description: `its process could not be run: ${why}` };
    }
    this.#pinger?.cancel();
    this.#listener.down(exit); // (executor.Q1)
  }

  /** Starts the process, handles its messages, and waits for its end and its last message. */
  async #run(limits: HostLimits, project: Project): Promise<Deno.CommandStatus> {
    const path = await socketPath();
    const remove = () => Deno.remove(dirname(path), { recursive: true }).catch(() => {});
    using server = Deno.listen({ transport: "unix", path });
    try {
      this.#child = spawn({
        socketPath: path,
        limits,
        workingDir: Deno.cwd(),
      }, { project, output: this.#output === undefined ? "null" : "piped" });
      const endOutput = this.#readOutput(this.#child);
      if (this.#killed) this.kill();
      // Once connected, the socket's name is not needed any more: a killed node leaves nothing behind.
      const listening = this.#connect(server).then(async (channel) => {
        await remove();
        await channel?.listen((batch) => this.#hear(batch));
      }).finally(() => this.kill());
      const status = await this.#child.status;
      server.close();
      // Not awaited: until its end is reported, the host is given more attempts.
      void endOutput();
      await listening;
      return status;
    } finally {
      await remove();
    }
  }

  /** Logs what `child` prints; the returned function ends that after its last lines. */
  #readOutput(child: Deno.ChildProcess): () => Promise<void> {
    const output = this.#output;
    if (output === undefined) return () => Promise.resolve();
    const end = new AbortController();
    const reading = (["stdout", "stderr"] as const).map((name) =>
      logOutput(child[name], { ...output, name, signal: end.signal })
    );
    return async () => {
      const timer = this.#clock.after(LAST_OUTPUT_MS, () => end.abort());
      await Promise.all(reading);
      timer.cancel();
    };
  }

  #hear(batch: readonly HostEvent[]): void {
    this.#heardAtMs = this.#clock.monotonicMs();
    this.#hasStopHook ||= batch.some(({ kind }) => kind === "has-stop-hook");
    this.#listener.reported(batch);
  }

  async #connect(server: Deno.UnixListener): Promise<Channel<HostCommand, HostEvent> | null> {
    const timer = this.#clock.after(CONNECT_MS_MAX, () => this.kill());
    try {
      const connection = await server.accept();
      this.#channel = new Channel<HostCommand, HostEvent>(connection, subjectOf);
    } catch {
      return null; // The process ended before it connected, and the listener was closed.
    } finally {
      timer.cancel();
    }
    this.#listener.up();
    this.#ping();
    return this.#channel;
  }

  #ping(): void {
    this.#pinger = this.#clock.after(PING_EVERY_MS, () => {
      if (this.#clock.monotonicMs() - this.#heardAtMs > SILENCE_MS_MAX) return this.kill(); // (executor.Q2)
      this.send({ kind: "ping" });
      this.#ping();
    });
  }
}

/** A path for a socket in a private folder: below `TMPDIR`, or, if that path is too long for sockets, below `/tmp`. */
export async function socketPath(): Promise<string> {
  for (const dir of [undefined, "/tmp"]) {
    const folder = await Deno.makeTempDir({ prefix: "orrery-host-", ...(dir && { dir }) });
    const path = `${folder}/socket`;
    if (new TextEncoder().encode(path).length <= SOCKET_PATH_BYTES_MAX) return path;
    await Deno.remove(folder);
  }
  throw new Error("no temporary folder has a path that is short enough for a socket");
}

/**
 * Starts the process with its program on standard input: for such a program Deno uses the project in the working
 * folder, as for `deno eval`, but caches the compiled code.
 */
function spawn(
  settings: HostSettings,
  { project: { dir, options }, output }: {
    readonly project: Project;
    readonly output: "piped" | "null";
  },
): Deno.ChildProcess {
  const env = Object.fromEntries(
    Object.entries(Deno.env.toObject()).filter(([name]) => !name.startsWith("ORRERY_")),
  );
  const child = new Deno.Command(Deno.execPath(), {
    args: [
      "run",
      "--allow-all",
      "--quiet",
      "--no-prompt",
      "--unstable-worker-options",
      `${SANDBOX_V8_FLAGS},--max-old-space-size=${settings.limits.heapMiB}`,
      ...options,
      "-",
      // For readers of the machine's process list.
      MAIN_URL,
      JSON.stringify(settings),
    ],
    ...(dir !== "" && { cwd: dir }),
    env: withHostTelemetry(env),
    clearEnv: true,
    stdin: "piped",
    stdout: output,
    stderr: output,
  }).spawn();
  // A process that ends before it has read its program reports that by its status.
  new Blob([PROGRAM]).stream().pipeTo(child.stdin).catch(() => {});
  return child;
}

function isMemory(status: Deno.CommandStatus): boolean {
  if (status.signal !== null) return MEMORY_SIGNALS.has(status.signal);
  return status.code === EXIT_MEMORY;
}

function describeStatus(status: Deno.CommandStatus): string {
  if (isMemory(status)) return "its process ran out of memory";
  return status.signal === null
    ? `its process ended with code ${status.code}`
    : `its process was ended by ${status.signal}`;
}
