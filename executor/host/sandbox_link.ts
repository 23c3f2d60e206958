/**
 * SandboxLink: one Deno Worker and the message port between it and its host.
 *
 * Intuition: commands of one turn are sent in one message. The sandbox sends its reports in batches, each for a credit,
 * so that one with many reports fills its own memory and not its host's. Credits go with commands where they can.
 *
 * Invariants: executor.N1. After `terminate` or `down` no report of the sandbox is passed on. executor.N2. `down` is
 * called at most once.
 * @module
 */
import { firstChars } from "../../runtime/cut.ts";
import { STOP_HOOK_MS_MAX } from "../file_hooks.ts";
import {
  type HostEvent,
  isAttemptReport,
  type SandboxCommand,
  type SandboxEvent,
  type ToSandbox,
} from "../pool/protocol.ts";
import type { BootMessage, LifeEvent } from "../sandbox/boot.ts";
import { handlerEntry } from "./entry.ts";
import type { SandboxRecord } from "./sandbox_record.ts";
import { MODULES } from "./host_environment.ts";
import { sandboxPermissions, variablesOf } from "./sandbox_permissions.ts";

/** Batches that a sandbox may send ahead: with two, it is seldom woken only to be given a credit. */
const CREDITS = 2;

/** A terminated sandbox that still computes after this long is taken to be in an endless loop, ms. */
const END_MS_MAX = 2_000;

/** Time for a sandbox to report that its `onStop` is late, ms. */
const STOP_REPORT_MS = 500;

/** The callbacks of a link. */
export interface LinkListener {
  up(): void;
  down(problem: string): void;
  /** Its thread runs on after `terminate`. */
  stuck(): void;
  /** An `onStart` in it doesn't end. */
  hung(): void;
  reported(events: readonly SandboxEvent[]): void;
  /** News about its hooks, for the node. */
  told(event: HostEvent): void;
}

export class SandboxLink {
  readonly #id: number;
  readonly #thread: Worker;
  readonly #port: MessagePort;
  readonly #listener: LinkListener;
  #commands: SandboxCommand[] = [];
  /** Credits that the sandbox has used, and not got back yet. */
  #used = CREDITS;
  #over = false;
  #terminated = false;
  /** The first of its files that has an `onStop`. */
  #stopUrl: string | undefined;
  readonly #ended = Promise.withResolvers<void>();

  constructor(
    sandbox: SandboxRecord,
    listener: LinkListener,
  ) {
    this.#id = sandbox.id;
    this.#listener = listener;
    const { profile } = sandbox;
    this.#thread = new Worker(handlerEntry(profile), {
      type: "module",
      name: `handlers-${sandbox.id}`,
      deno: { permissions: sandboxPermissions(profile.permissions) },
    });
    const { port1, port2 } = new MessageChannel();
    this.#port = port1;
    port1.onmessage = ({ data }) => this.#hear(data);
    this.#thread.onmessage = ({ data }: MessageEvent<LifeEvent>) => this.#hearLife(data);
    this.#thread.onerror = (event) => {
      event.preventDefault();
      this.#fail(`its sandbox failed: ${firstChars(event.message, 2_000)}`);
    };
    this.#thread.onmessageerror = () => this.#fail("unreadable message from the sandbox");
    const message: BootMessage = {
      port: port2,
      memory: sandbox.table.buffer,
      lastLines: sandbox.lastLines.buffer,
      handlers: profile.modules,
      code: profile.code,
      modules: MODULES,
      variables: variablesOf(profile.permissions),
    };
    this.#thread.postMessage(message, [port2]);
  }

  /** Queues a command for the next flush. */
  post(command: SandboxCommand): void {
    this.#commands.push(command);
  }

  /** Sends what is queued as one message. */
  flush(): void {
    if (this.#over || this.#commands.length === 0 && this.#used < CREDITS) return;
    const message: ToSandbox = { commands: this.#commands, credit: this.#used };
    this.#commands = [];
    this.#used = 0;
    this.#port.postMessage(message);
  }

  /** Ends the sandbox at the next turn of its event loop. Idempotent. */
  terminate(): void {
    if (this.#terminated) return;
    this.#over = this.#terminated = true;
    this.#thread.terminate();
    this.#port.close();
    this.#ended.resolve();
    setTimeout(() => isComputing(this.#id) && this.#listener.stuck(), END_MS_MAX);
  }

  /** Ends the sandbox after the `onStop` of its files; resolves when it is terminated. Idempotent. */
  stop(): Promise<void> {
    const url = this.#stopUrl;
    if (url === undefined) this.terminate();
    else if (!this.#over) {
      this.#over = true;
      this.#thread.postMessage("stop");
      // The sandbox keeps the limit itself and reports it, unless a hook blocks its thread.
      setTimeout(() => this.#stopIsLate(url), STOP_HOOK_MS_MAX + STOP_REPORT_MS);
    }
    return this.#ended.promise;
  }

  #stopIsLate(url: string): void {
    if (this.#terminated) return;
    const error = { name: "HookTimeout", message: "the sandbox was blocked, and was terminated" };
    this.#listener.told({ kind: "hook-failed", url, hook: "onStop", error });
    this.terminate();
  }

  #hearLife(event: LifeEvent): void {
    if (event.kind === "hook-failed" || event.kind === "late-call") this.#listener.told(event);
    else if (event.kind === "stopped") this.terminate();
    else if (event.kind === "hook-hung") this.#listener.hung();
    else if (event.kind === "has-stop-hook") {
      this.#stopUrl ??= event.url;
      this.#listener.told({ kind: "has-stop-hook" });
    } else if (!this.#over) {
      this.#listener.up();
      this.flush();
    }
  }

  /** Handles one batch. */
  #hear(events: unknown): void {
    if (this.#over) return; // (executor.N1)
    if (!isEvents(events)) return this.#fail("invalid message from the sandbox");
    this.#used++;
    this.#listener.reported(events);
    this.flush();
  }

  #fail(problem: string): void {
    if (this.#over) return; // (executor.N1, executor.N2)
    this.terminate();
    this.#listener.down(problem);
  }
}

/** Tells whether the thread of a process's `nth` sandbox is running, by the name that Deno gives it. Only Linux tells. */
function isComputing(nth: number): boolean {
  const read = <Result>(what: () => Result): Result | undefined => {
    try {
      return what();
    } catch {
      return undefined; // Another system, or a thread that has just ended.
    }
  };
  const threads = read(() => [...Deno.readDirSync("/proc/self/task")]) ?? [];
  return threads.some(({ name }) =>
    read(() => Deno.readTextFileSync(`/proc/self/task/${name}/stat`))?.includes(`(worker-${nth}) R`)
  );
}

function isEvents(value: unknown): value is readonly SandboxEvent[] {
  return Array.isArray(value) &&
    value.every((event) =>
      Array.isArray(event) && typeof event[0] === "number" && typeof event[1] === "number" &&
      isAttemptReport(event[2])
    );
}
