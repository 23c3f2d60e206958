/**
 * Pool: the driver of the pool scheduler: host processes, reports, and the answers to durable reports.
 * @module
 */
import type { WaitAnswer } from "../../actors/job/attempt/waits.ts";
import type { ReportsWithSubmit } from "../../handler/inline_runner.ts";
import type { Clock, Timer } from "../../runtime/clock.ts";
import { unreachable } from "../../runtime/fault.ts";
import type { SecretSource } from "../../runtime/secrets/source.ts";
import type { PlacedHandler } from "../catalog/profiles.ts";
import type { HostLimits } from "../host/events.ts";
import type { LogLine } from "../options.ts";
import type {
  OrderedStopReason,
  SandboxNeed,
  StartingJob,
} from "../../actors/job/attempt/attempt.ts";
import { PoolScheduler } from "./pool_scheduler.ts";
import type { PlacedOrder, PoolEffect, PoolEvent } from "./events.ts";
import { logHookFailure, logLateCall } from "../handler_log.ts";
import { HostProcess } from "./host_process.ts";
import type { Project } from "../project/project.ts";
import type { Profile } from "./protocol.ts";

export interface PoolParts {
  readonly reports: ReportsWithSubmit;
  readonly clock: Clock;
  readonly log: LogLine;
  /** Sandboxes per profile that share the load, over all hosts. */
  readonly sandboxes: number;
  /** Attempts that may each have a sandbox to themselves at once. */
  readonly dedicatedSandboxes: number;
  readonly heapMiB: number;
  /** Jobs that wait for a sandbox may get one now. */
  readonly vacancy: () => void;
  /** Removed from what hosts print. */
  readonly secrets: readonly SecretSource[];
  /** The project whose packages its handlers import. */
  readonly project: Project;
}

/** Hosts of one generation: when one dies, the node still has another. */
const HOSTS_MAX = 2;
/** Sandboxes that one host keeps, all profiles together, ~15 MB each; it starts more only for jobs that have none. */
const SANDBOXES_MAX = 16;
/** Sandboxes of one host that only wait for their last attempts to end. */
const RETIRING_MAX = 8;
/** Profiles that have sandboxes without demand: 4 × (active + spare) sandboxes leave half of the bound to demand. */
const WARM_PROFILES_MAX = 4;
/** Attempts of one sandbox before it is replaced, which costs ~30 ms of processor time. */
const RECYCLE_AFTER = 200_000;
/**
 * How long a job keeps its slot and its turn while it waits for a sandbox, ms: enough to start a host. After that it
 * waits in its queue, so that other jobs can use the slot.
 */
const SANDBOX_WAIT_MS = 1_000;

/** Runs attempts of module handlers in executor-hosts. */
export class Pool {
  readonly #parts: PoolParts;
  readonly #scheduler: PoolScheduler;
  readonly #processes = new Map<number, HostProcess>();
  readonly #delayed = new Map<number, Timer>();
  /** Ends the waiting of claims, by job. */
  readonly #undecided = new Map<string, PromiseWithResolvers<void>>();
  readonly #timers = new Set<Timer>();
  #warmWaiters: (() => void)[] = [];
  readonly #closeWaiters: (() => void)[] = [];

  constructor(parts: PoolParts) {
    this.#parts = parts;
    this.#scheduler = new PoolScheduler(parts);
  }

  /** Attempts accepted and not ended. */
  get load(): number {
    return this.#scheduler.load;
  }

  /** See {@link Sandboxes.claim}. */
  claim(job: StartingJob, handler: PlacedHandler): boolean | Promise<void> {
    const effects = this.#step({ kind: "claim", job, handler });
    const { answer } = effects.find((effect) => effect.kind === "claimed") ?? {};
    if (answer !== "waits") return answer === "granted";
    const decision = this.#undecided.getOrInsertComputed(
      job.jobId,
      () => Promise.withResolvers<void>(),
    );
    return decision.promise;
  }

  /** See {@link Sandboxes.expect}. */
  expect(handler: PlacedHandler, jobs: { exclusive: boolean; several: boolean }): void {
    this.#step({ kind: "expect", handler, ...jobs });
  }

  /** See {@link Sandboxes.recall}. */
  recall(job: StartingJob): void {
    this.#step({ kind: "recall", job });
  }

  /** See {@link Sandboxes.release}. */
  release(jobId: string): void {
    if (this.#scheduler.hasClaim(jobId)) this.#step({ kind: "release", jobId });
  }

  /** See {@link Sandboxes.shortageOf}. */
  shortageOf(need: SandboxNeed): string | null {
    return this.#scheduler.shortageOf(need);
  }

  /** Runs due attempts. */
  run(orders: readonly PlacedOrder[]): void {
    this.#step({ kind: "orders", orders });
  }

  /** Stops an attempt; unknown tokens are ignored. */
  abort(token: string, reason: OrderedStopReason): void {
    this.#step({ kind: "abort", token, reason });
  }

  /**
   * Starts `profiles` beside the running ones, with `fresh` all of them in new processes; resolves when their first
   * sandboxes are up.
   */
  prepare(profiles: readonly Profile[], { fresh }: { readonly fresh: boolean }): Promise<void> {
    return new Promise((resolve) => {
      this.#warmWaiters.push(resolve);
      const count = Math.min(HOSTS_MAX, this.#parts.sandboxes);
      this.#step({ kind: "prepare", profiles, fresh, count });
    });
  }

  /** From now on, attempts only use these profiles; the others end with their last attempt. */
  retain(profiles: readonly Profile[]): void {
    this.#step({ kind: "retain", profiles });
  }

  /** Ends all attempts and hosts. Idempotent. */
  async close(): Promise<void> {
    this.#step({ kind: "close" });
    for (const timer of [...this.#delayed.values(), ...this.#timers]) timer.cancel();
    this.#warmed();
    if (this.#processes.size > 0) {
      await new Promise<void>((ended) => this.#closeWaiters.push(ended));
    }
  }

  #step(event: PoolEvent): readonly PoolEffect[] {
    const effects = this.#scheduler.step(event);
    for (const effect of effects) this.#perform(effect);
    return effects;
  }

  #perform(effect: PoolEffect): void {
    switch (effect.kind) {
      case "send":
        return this.#processes.get(effect.host)?.send(effect.command);
      case "report":
        return this.#report(effect);
      case "start":
        return this.#start(effect);
      case "stop":
        this.#delayed.get(effect.host)?.cancel();
        this.#delayed.delete(effect.host);
        return this.#processes.get(effect.host)?.stop();
      case "claimed":
        return;
      case "decided":
        this.#undecided.get(effect.jobId)?.resolve();
        return void this.#undecided.delete(effect.jobId);
      case "vacancy":
        return this.#parts.vacancy();
      case "timer": {
        const timer = this.#parts.clock.after(SANDBOX_WAIT_MS, () => {
          this.#timers.delete(timer);
          this.#step({ kind: "late", ticket: effect.ticket });
        });
        return void this.#timers.add(timer);
      }
      case "warm":
        return this.#warmed();
      default:
        unreachable(effect);
    }
  }

  /** Passes a report to the node; durable ones are answered when they are stored. */
  #report({ ticket, key, report }: PoolEffect & { kind: "report" }): void {
    const { reports } = this.#parts;
    switch (report.kind) {
      case "ended":
        return reports.ended(key, report.outcome);
      case "progress":
        return reports.progress(key, report.percent);
      case "news":
        return reports.news(key, report.news);
      case "log":
        return reports.log(key, report.lines);
      case "step":
        return this.#answer(
          reports.step(key, report.name, report.result, report.turn, report.effects, report.times),
          {
            ticket,
            request: report.request,
          },
        );
      case "checkpoint":
        return this.#answer(
          reports.checkpoint(key, report.value, { final: report.final, note: report.note }),
          {
            ticket,
            request: report.request,
          },
        );
      case "wait":
        return this.#answer(reports.wait(key, report.asked), { ticket, request: report.request });
      case "submit":
        return this.#answer(reports.submit(key, report.call), {
          ticket,
          request: report.request,
        });
      default:
        unreachable(report);
    }
  }

  /** Sends the attempt the result of its durable report. */
  #answer(
    kept: Promise<string | number | WaitAnswer | void>,
    { ticket, request }: { ticket: number; request: number },
  ): void {
    kept.then(
      (value) => {
        const given = typeof value === "string"
          ? { id: value }
          : typeof value === "number"
          ? { recoveredAttempts: value }
          : value && { waits: value };
        this.#step({ kind: "answer", ticket, request, problem: null, ...given });
      },
      (error) => {
        const problem = error instanceof Error ? error.message : String(error);
        this.#step({ kind: "answer", ticket, request, problem });
      },
    );
  }

  /** Starts a host's process now or later; until then it can be stopped like any other, or started at once. */
  #start(start: PoolEffect & { kind: "start" }): void {
    const { host, delayMs } = start;
    this.#delayed.get(host)?.cancel();
    this.#delayed.delete(host);
    if (delayMs === 0) return this.#launch(start);
    this.#delayed.set(
      host,
      this.#parts.clock.after(delayMs, () => {
        this.#delayed.delete(host);
        this.#launch(start);
      }),
    );
  }

  #launch({ host, solo, lowPriority }: PoolEffect & { kind: "start" }): void {
    const { clock, log, project, secrets } = this.#parts;
    const process = new HostProcess({ ...this.#limits(solo), lowPriority }, {
      clock,
      project,
      output: { clock, log, secrets },
      listener: {
        up: () => this.#step({ kind: "host-up", host }),
        reported: (batch) => {
          for (const event of batch) {
            if (event.kind === "hook-failed") logHookFailure(log, event);
            else if (event.kind === "late-call") logLateCall(log, event);
          }
          this.#step({ kind: "host-said", host, batch });
        },
        down: (exit) => {
          this.#processes.delete(host);
          log("debug", "an executor host process ended", {
            event: "executor.host-ended",
            host,
            ...exit,
          });
          this.#step({ kind: "host-down", host, exit });
          if (this.#processes.size > 0) return;
          for (const ended of this.#closeWaiters.splice(0)) ended();
        },
      },
    });
    this.#processes.set(host, process);
  }

  /** The attempts of a solo host share one sandbox, unless they are exclusive or block it. */
  #limits(solo: boolean): HostLimits {
    const { sandboxes, heapMiB } = this.#parts;
    const active = Math.ceil(sandboxes / Math.min(HOSTS_MAX, sandboxes));
    return {
      size: solo ? { active: 1, spare: 0 } : { active, spare: 1 },
      sandboxesMax: SANDBOXES_MAX,
      retiringMax: RETIRING_MAX,
      warmProfilesMax: WARM_PROFILES_MAX,
      recycleAfter: RECYCLE_AFTER,
      heapMiB,
      solo,
    };
  }

  /** Resolves the promises that wait for a generation to be warm. */
  #warmed(): void {
    for (const resolve of this.#warmWaiters.splice(0)) resolve();
  }
}
