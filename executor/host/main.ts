/**
 * Executor-host: the process in which handlers' sandboxes live, so that a handler that kills its process only kills this
 * one.
 *
 * Started by the node (pool/host_process.ts) with this file's name and its settings as JSON. It ends when its
 * connection does, so that it never outlives its node. It runs in the project of the handlers, and imports none of its
 * packages.
 *
 * Not here: every decision (scheduler.ts, watchdog.ts). This file turns effects into sandboxes and messages.
 * @module
 */
import { returnMemoryWhenIdle } from "../idle_memory.ts";
import { invariant, unreachable } from "../../runtime/fault.ts";
import { Channel } from "../pool/channel.ts";
import {
  EXIT_MEMORY,
  type HostCommand,
  type HostEvent,
  type SandboxEvent,
  subjectOf,
  type WireOrder,
} from "../pool/protocol.ts";
import { CHECK_IDLE_MS, CHECK_MS, checkInterval } from "./watchdog.ts";
import { describeAll } from "./describer.ts";
import type { HostSettings, SchedulerEffect, SchedulerEvent } from "./events.ts";
import { HostScheduler } from "./scheduler.ts";
import { SandboxCensus } from "./sandbox_census.ts";
import { SandboxLink } from "./sandbox_link.ts";

/** Low priority, but not starved. */
const LOW_NICENESS = 10;
const MIB = 1024 * 1024;

/** The driver of one host. */
class Host {
  readonly #scheduler: HostScheduler;
  readonly #channel: Channel<HostEvent, HostCommand>;
  readonly #links = new Map<number, SandboxLink>();
  readonly #dirty = new Set<SandboxLink>();
  readonly #census = new SandboxCensus();
  readonly #historyPassed: (chars: number) => void;
  #timer: ReturnType<typeof setInterval> | undefined;
  #timerMs = 0;
  #ordered = 0;
  #exiting = false;

  constructor(settings: HostSettings, channel: Channel<HostEvent, HostCommand>) {
    this.#scheduler = new HostScheduler(settings.limits);
    this.#channel = channel;
    this.#watch(CHECK_IDLE_MS);
    this.#historyPassed = returnMemoryWhenIdle({ worked: () => this.#ordered });
  }

  /** Serves the node until the connection ends. */
  serve(): Promise<void> {
    return this.#channel.listen((batch) => {
      const orders: WireOrder[] = [];
      for (const command of batch) {
        if (command.kind === "run") orders.push(command.order);
        else {
          this.#run(orders.splice(0)); // The command may be about one of them.
          this.#execute(command);
        }
      }
      this.#run(orders);
      this.#flush();
    });
  }

  #run(orders: readonly WireOrder[]): void {
    if (orders.length === 0) return;
    this.#ordered += orders.length;
    for (const { historyChars } of orders) if (historyChars) this.#historyPassed(historyChars);
    this.#step({ kind: "run", orders, wallMs: Date.now() });
  }

  /** Describing and pings need no scheduling; everything else does. */
  #execute(command: Exclude<HostCommand, { kind: "run" }>): void {
    switch (command.kind) {
      case "ping":
        return this.#channel.send({ kind: "pong" });
      case "exit":
        return void this.#exit();
      case "describe":
        return void describeAll(command, (event) => this.#channel.send(event));
      default:
        this.#step(command);
    }
  }

  /** Passes one event to the scheduler; messages to sandboxes are sent together at the end of the turn by `#flush`. */
  #step(event: SchedulerEvent): void {
    if (this.#exiting) return;
    for (const effect of this.#scheduler.step(event, performance.now())) this.#perform(effect);
    if (event.kind !== "tick") this.#watch(CHECK_MS);
  }

  #perform(effect: SchedulerEffect): void {
    switch (effect.kind) {
      case "spawn":
        return this.#spawn(effect.sandbox);
      case "terminate": {
        const link = this.#links.get(effect.sandbox);
        if (!effect.idle) link?.terminate();
        void link?.stop().then(() => this.#links.delete(effect.sandbox));
        return;
      }
      case "post": {
        const link = this.#links.get(effect.sandbox);
        if (!link) return;
        link.post(effect.command);
        this.#dirty.add(link);
        return;
      }
      case "tell":
        return this.#channel.send(effect.event);
      case "die":
        // Time for the last messages to be sent.
        setTimeout(() => Deno.exit(EXIT_MEMORY), CHECK_MS);
        return;
      default:
        unreachable(effect);
    }
  }

  /** Ends the process after the `onStop` of its sandboxes. At-most-once attempts get no more time. */
  async #exit(): Promise<void> {
    this.#exiting = true;
    for (const { id, attempts, profile } of this.#scheduler.sandboxes.values()) {
      if (profile.exclusive && attempts.size > 0) this.#links.get(id)?.terminate();
    }
    await Promise.all(Array.from(this.#links.values(), (link) => link.stop()));
    // Time for the last messages to be sent.
    setTimeout(() => Deno.exit(0), CHECK_MS);
  }

  /** Starts a sandbox, whose reports become events. */
  #spawn(sandbox: Extract<SchedulerEffect, { kind: "spawn" }>["sandbox"]): void {
    const on = (event: SchedulerEvent) => {
      this.#step(event);
      this.#flush();
    };
    const listener = {
      up: () => on({ kind: "seat-up", sandbox: sandbox.id }),
      down: (problem: string) => on({ kind: "seat-down", sandbox: sandbox.id, problem }),
      told: (event: HostEvent) => this.#channel.send(event),
      stuck: () => this.#channel.send({ kind: "stuck" }),
      hung: () => on({ kind: "hook-hung", sandbox: sandbox.id }),
      reported: (events: readonly SandboxEvent[]) =>
        on({ kind: "sandbox-said", sandbox: sandbox.id, events }),
    };
    const link = new SandboxLink(sandbox, listener);
    this.#links.set(sandbox.id, link);
  }

  /** Sends the queued messages: one call per sandbox and turn. */
  #flush(): void {
    for (const link of this.#dirty) link.flush();
    this.#dirty.clear();
    for (const count of this.#census.changes(this.#scheduler.groups.values())) {
      this.#channel.send(count);
    }
  }

  /** Lets the watchdog check every `everyMs` from now on. */
  #watch(everyMs: number): void {
    if (everyMs === this.#timerMs) return;
    clearInterval(this.#timer);
    this.#timerMs = everyMs;
    this.#timer = setInterval(() => {
      this.#step({ kind: "tick", rssMiB: Deno.memoryUsage().rss / MIB });
      this.#flush();
      this.#watch(checkInterval(this.#scheduler, performance.now()));
    }, everyMs);
  }
}

/** Runs a host until its node closes the connection. */
export async function main(): Promise<never> {
  const [, text] = Deno.args;
  invariant(text, "an executor-host is started by a node");
  const settings = JSON.parse(text) as HostSettings;
  Deno.chdir(settings.workingDir);
  // Terminals and service managers signal whole groups; but only the node decides when its hosts end.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    Deno.addSignalListener(signal, () => {});
  }
  if (settings.limits.lowPriority) (await import("node:os")).setPriority(LOW_NICENESS);
  const connection = await Deno.connect({ transport: "unix", path: settings.socketPath });
  await new Host(settings, new Channel<HostEvent, HostCommand>(connection, subjectOf)).serve();
  Deno.exit(0);
}
