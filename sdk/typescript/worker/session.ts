/**
 * Session: a worker from one `start()` to its `stop()`. It decides when to poll and when to send reports.
 *
 * One poll and one batch of reports are under way at most. When both are due they share a request, so a busy worker
 * needs one request for a whole batch of jobs. Smaller batches that overlap cost more than they gain, because each
 * request and each commit has a fixed cost. If no job is due, the node sends the verdicts ahead, and the request goes
 * on as a poll that waits. Reports that got `retry` are repeated beside all that, in requests of their own.
 *
 * Invariants: worker.S1. A poll asks only for slots that are free. worker.S2. An attempt starts only if there is still a
 * slot for it. The others go back to the node.
 * @module
 */
import { AsyncResource } from "node:async_hooks";
import { createHash, randomBytes } from "node:crypto";
import { hostname } from "node:os";
import { performance } from "node:perf_hooks";
import process from "node:process";
import { setImmediate } from "node:timers";
import { REVISION } from "../../../actors/job/attempt/waits.ts";
import type { Timer } from "../../../runtime/clock.ts";
import { VERSION } from "../../../runtime/version.ts";
import { PREVIOUS_RELEASE } from "../../../runtime/version_order.ts";
import { isForeign, RefusedError } from "../client/failures.ts";
import { Attempts } from "./attempts.ts";
import { BegunLists } from "./begun_lists.ts";
import { stackText } from "../../../handler/attempt/error_report.ts";
import { CLOCK } from "./clock.ts";
import { Connection, endpointOf, type Exchange, RateLimitedError } from "./connection.ts";
import type { Events } from "./events.ts";
import { Heartbeats } from "./heartbeats.ts";
import { hasTransfer, Holdings } from "./holdings.ts";
import { KeptHistories } from "./kept_histories.ts";
import { type LaneName, Outbox } from "./outbox.ts";
import { type Answer, type Attempt, POLL_ATTEMPTS_MAX, type Verdict } from "./protocol.ts";
import { declarationOf, idleMarkOf, type Settings } from "./settings.ts";
import { findSentryTracer } from "./spans.ts";
import { watchRejections } from "./stray_rejections.ts";
import { ANSWER_MS } from "./time_limits.ts";

/** How long `start()` waits for the answer from an address. */
const START_MS = 5_000;
const BACKOFF_MS = { first: 100, max: 1_000 };
/** The pause after the verdict `retry`. */
const RETRY_MS = 250;
/** How long `stop()` tries to deliver reports after the last handler has ended and its time is up. */
const LAST_REPORTS_MS = 4_000;
/** How long it then waits for listeners, the middleware of ended attempts, and Sentry. */
const LISTENERS_MS = 2_000;
/** The pause of polls after an attempt from a node that is too old. */
const OLD_NODE_MS = 10_000;
/** A problem that lasts is repeated so often. */
const WARN_AGAIN_MS = 60_000;

/** They refuse a worker's key or declaration. A 404 may come from a proxy that has no node yet. */
const ABOUT_THE_WORKER = [400, 401, 403, 422];

/** What may change while a worker runs. */
export interface Capacity {
  readonly concurrency: number;
  readonly isPaused: boolean;
}

export class Session {
  readonly #introduction: ReturnType<typeof introductionOf>;
  #capacity: Capacity;
  readonly #settings: Settings;
  readonly #connection: Connection;
  readonly #heartbeats: Heartbeats;
  readonly #holdings: Holdings;
  readonly #outbox = new Outbox(() => this.#schedule());
  readonly #attempts: Attempts;
  readonly #events: Events;
  readonly #kept = new KeptHistories(CLOCK);
  /** The async context of the worker's own work, which mostly begins in that of a job. */
  readonly #context = new AsyncResource("OrreryWorker");
  #unwatchRejections: (() => void) | undefined;
  #state: "working" | "stopping" | "stopped" = "working";
  #hasStarted = false;
  /** No node has accepted or refused the worker yet. */
  #isUnchecked = true;
  #isScheduled = false;
  #isPolling = false;
  /** The slots that the latest poll has asked for. */
  #polledFor = 0;
  /** The request of a poll that waits. */
  #waitingPoll: Exchange | undefined;
  #reporting: Exchange | undefined;
  /** While these timers run, nothing of their kind is sent. */
  readonly #pauses: { [What in "polls" | LaneName]?: Timer | undefined } = {};
  /** Requests that have failed in a row. */
  #failures = 0;
  /** One of them has failed for another reason than the rate of its key. */
  #wasCutOff = false;
  #warnedAtMs: number | undefined;
  /** Called after each change; `stop()` waits with it. */
  #onChange: (() => void) | undefined;

  constructor(settings: Settings, events: Events, capacity: Capacity) {
    const { concurrency } = this.#capacity = capacity;
    this.#introduction = introductionOf({ ...settings, concurrency });
    const endpoint = endpointOf(settings, this.#introduction);
    this.#holdings = new Holdings(concurrency);
    this.#settings = settings;
    this.#events = events;
    this.#connection = new Connection(endpoint);
    this.#attempts = new Attempts({
      settings,
      events,
      outbox: this.#outbox,
      begun: new BegunLists(this.#outbox, (lists) => this.#heartbeats.carry(lists)),
      onEnded: () => this.#schedule(),
      onForgotten: (token) => {
        this.#holdings.release(token);
        this.#schedule();
      },
    });
    this.#heartbeats = new Heartbeats({
      endpoint,
      leaseMs: settings.leaseMs,
      holdings: this.#holdings,
      onSilent: (turn) => this.#connection.leave(turn),
      onStopOrder: (order) => this.#attempts.obey(order),
      onPollGivenUp: () => this.#giveUpPoll(),
      onProblem: (problem) => this.#failed(problem),
    });
    if (capacity.isPaused) this.setCapacity(capacity);
  }

  async start(): Promise<void> {
    try {
      await this.#introduce();
      await findSentryTracer(this.#settings.warn);
      await this.#heartbeats.start(this.#connection.digest);
    } catch (error) {
      this.#state = "stopped";
      await this.#heartbeats.stop();
      this.#connection.close();
      throw error;
    }
    this.#unwatchRejections = watchRejections(this.#settings.log);
    this.#hasStarted = true;
    this.#schedule();
  }

  setCapacity(capacity: Capacity): void {
    const { concurrency, isPaused } = this.#capacity = capacity;
    const declaration = JSON.stringify({ ...this.#introduction, concurrency });
    this.#holdings.resize(concurrency);
    this.#connection.declare(declaration);
    this.#heartbeats.announceChange({ declaration, isPaused });
    if (this.#polledFor > this.#freeSlots) this.#giveUpPoll();
    if (this.#hasStarted) this.#schedule();
  }

  /** From now on, no attempt is started. */
  stopPolling(): void {
    if (this.#state === "working") this.#state = "stopping";
    this.#giveUpPoll();
  }

  async stop(timeoutMs: number): Promise<void> {
    const attempts = this.#attempts;
    const isDone = () => attempts.held + attempts.running === 0 && !this.#isPolling;
    this.#heartbeats.announceStop();
    await this.#until(isDone, timeoutMs);
    attempts.interrupt();
    await this.#until(() => attempts.running === 0);
    await this.#until(isDone, LAST_REPORTS_MS);
    if (attempts.held > 0) {
      this.#settings.warn(
        `stopped before the ends of ${attempts.held} job(s) could be reported; they will run again`,
      );
    }
    this.#state = "stopped";
    for (const pause of Object.values(this.#pauses)) pause?.cancel();
    this.#reporting?.abort();
    // Before they are forgotten: the node takes unlisted attempts for ones that never began.
    await this.#heartbeats.stop();
    attempts.forgetAll();
    this.#outbox.clear();
    this.#connection.close();
    await this.#events.finish(LISTENERS_MS);
    this.#unwatchRejections?.();
  }

  /** Checks the key and the declaration, at the first address that answers. */
  async #introduce(): Promise<void> {
    let mayBeNodes = this.#settings.urls.length;
    for (let left = mayBeNodes; left > 0; left--) {
      try {
        await this.#connection.send("", START_MS).answer;
        this.#isUnchecked = false;
        return;
      } catch (error) {
        const isFinal = error instanceof RefusedError && error.status < 500 &&
          ![408, 409, 429].includes(error.status);
        // A proxy's refusal says nothing about the other addresses.
        if (isFinal && (!isForeign(error.problem) || --mayBeNodes === 0)) throw error;
        if (left === 1) this.#warn((error as Error).message);
      }
    }
  }

  /** Requests are sent after the present turn of the event loop, so that they carry all that it has brought. */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#context.runInAsyncScope(() =>
      setImmediate(() => {
        this.#isScheduled = false;
        if (this.#state !== "stopped") this.#sendWhatIsDue();
        this.#onChange?.();
      })
    );
  }

  get #freeSlots(): number {
    const { concurrency, isPaused } = this.#capacity;
    if (isPaused || this.#state !== "working") return 0;
    return Math.max(0, concurrency - this.#attempts.running);
  }

  #sendWhatIsDue(): void {
    const repeats = this.#pauses.repeats === undefined ? this.#outbox.take("repeats") : undefined;
    if (repeats !== undefined) void this.#repeat(repeats);
    const reports = this.#pauses.reports === undefined ? this.#outbox.take() : undefined;
    const mayPoll = !this.#isPolling && this.#pauses.polls === undefined;
    const slots = this.#freeSlots; // (worker.S1)
    const free = mayPoll ? Math.min(slots, this.#holdings.room, POLL_ATTEMPTS_MAX) : 0;
    if (reports !== undefined || free > 0) void this.#exchange(reports, free);
  }

  /** Never rejects. */
  async #repeat(reports: string): Promise<void> {
    const limitMs = this.#connection.limits.limitMs(reports.length, CLOCK.monotonicMs());
    try {
      const { verdicts } = await this.#connection.send(`,"reports":${reports}`, limitMs).answer;
      if (this.#state === "stopped") return;
      this.#succeeded();
      this.#settle(verdicts, "repeats");
    } catch (error) {
      if (this.#state === "stopped") return;
      this.#reportsFailed(error as Error, { lane: "repeats" });
    }
    this.#schedule();
  }

  /** Never rejects. */
  async #exchange(reports: string | undefined, free: number): Promise<void> {
    const { limits } = this.#connection;
    const waitMs = reports === undefined
      ? limits.waitMs("alone")
      : free > 0 && this.#connection.streams
      ? limits.waitMs("withReports")
      : 0;
    let fields = reports === undefined ? "" : `,"reports":${reports}`;
    if (free > 0) {
      this.#isPolling = true;
      this.#polledFor = free;
      fields += `,"poll":${JSON.stringify({ number: this.#holdings.openPoll(), free, waitMs })}`;
    }
    const sentAtMs = CLOCK.monotonicMs();
    const exchange: Exchange = this.#connection.send(
      fields,
      limits.limitMs(reports?.length ?? 0, sentAtMs),
      {
        kept: free > 0 ? this.#kept.beginPoll() : undefined,
        onVerdicts: waitMs > 0 ? (verdicts) => this.#settleEarly(exchange, verdicts) : undefined,
        onTransfer: free > 0 ? () => this.#holdings.beginTransfer() : undefined,
      },
    );
    if (reports === undefined) this.#waitingPoll = exchange;
    else this.#reporting = exchange;
    let answer: Answer | undefined;
    let isRateLimited = false;
    try {
      answer = await exchange.answer;
      this.#succeeded();
      if (this.#reporting === exchange) this.#settle(answer.verdicts);
    } catch (error) {
      if (this.#state === "stopped") return;
      isRateLimited = error instanceof RateLimitedError;
      if (this.#reporting === exchange) this.#reportsFailed(error as Error, { withPoll: free > 0 });
      else if (this.#waitingPoll === exchange) {
        this.#pausePolls(error, this.#backOff(error as Error));
      }
    }
    if (this.#reporting === exchange) this.#reporting = undefined;
    else this.#waitingPoll = undefined;
    this.#schedule();
    if (free === 0) return;
    if (isRateLimited) return this.#finishPoll([]);
    const isUsable = answer !== undefined && (answer.attempts.length === 0 ||
      this.#mayStart(sentAtMs + answer.waitedMs) ||
      hasTransfer(this.#holdings.shared) && await this.#stillHolds(answer));
    this.#finishPoll(isUsable ? answer?.attempts : undefined);
  }

  /** For attempts whose leases began then. After a pause of this process, they may already run elsewhere. */
  #mayStart(leasedAtMs: number): boolean {
    return this.#state === "working" &&
      CLOCK.monotonicMs() - leasedAtMs <= this.#settings.leaseMs / 2;
  }

  /** Asks whether the leases have outlasted a long transfer, which renews them. */
  async #stillHolds({ attempts }: Answer): Promise<boolean> {
    if (this.#state !== "working") return false;
    const checks = JSON.stringify(attempts.map(({ token }) => ({ token, kind: "check" })));
    const sentAtMs = CLOCK.monotonicMs();
    const areHeld = await this.#connection.send(`,"reports":${checks}`, ANSWER_MS).answer
      .then(({ verdicts }) => verdicts.every(({ verdict }) => verdict === "ok"), () => false);
    this.#schedule();
    return areHeld && this.#mayStart(sentAtMs);
  }

  #settle(verdicts: readonly Verdict[], lane?: LaneName): void {
    const hasRetry = this.#outbox.settle(verdicts, lane);
    if (hasRetry && this.#pauses.repeats === undefined) this.#pause("repeats", RETRY_MS);
  }

  /** From now on, the request is only a poll that waits. */
  #settleEarly(exchange: Exchange, verdicts: readonly Verdict[]): void {
    if (this.#reporting !== exchange) return;
    this.#reporting = undefined;
    this.#waitingPoll = exchange;
    this.#settle(verdicts);
    if (this.#polledFor > this.#freeSlots || !this.#holdings.hasOpenPoll) this.#giveUpPoll();
    this.#schedule();
  }

  #reportsFailed(
    error: Error,
    { lane = "reports", withPoll }: { readonly lane?: LaneName; readonly withPoll?: boolean },
  ): void {
    if (error instanceof RefusedError && error.status === 413) {
      return this.#outbox.settleTooLarge(lane);
    }
    this.#outbox.settle([], lane);
    const pauseMs = this.#backOff(error);
    this.#pause(lane, pauseMs);
    if (withPoll) this.#pausePolls(error, pauseMs);
  }

  /** Only polls wait for a `Retry-After`: running jobs depend on the other requests. */
  #pausePolls(error: unknown, backoffMs: number): void {
    const askedMs = error instanceof RateLimitedError ? error.pauseMs : 0;
    this.#pause("polls", Math.max(backoffMs, askedMs));
  }

  /** `attempts` is undefined if the answer counts as lost. */
  #finishPoll(attempts: Answer["attempts"] | undefined): void {
    this.#isPolling = false;
    if (!this.#holdings.finishPoll(attempts)) return this.#heartbeats.reportLostPoll();
    for (const attempt of this.#kept.complete(attempts ?? [])) {
      if ((attempt.revision ?? 0) < REVISION) this.#refuse(attempt);
      else if (this.#freeSlots > 0) this.#attempts.start(attempt); // (worker.S2)
      else this.#attempts.giveBack(attempt);
    }
  }

  /** Only its attempts tell the revision of a node. */
  #refuse(attempt: Attempt): void {
    this.#attempts.giveBack(attempt);
    if (this.#pauses.polls === undefined) {
      this.#settings.log(
        "error",
        `job ${attempt.jobId} was given back, because a node is older than version ${PREVIOUS_RELEASE}. ` +
          "This worker runs no jobs until all nodes are upgraded: see docs/upgrades.md",
      );
    }
    this.#pause("polls", OLD_NODE_MS);
  }

  #giveUpPoll(): void {
    this.#waitingPoll?.abort();
    this.#waitingPoll = undefined;
  }

  #pause(what: "polls" | LaneName, ms: number): void {
    this.#pauses[what]?.cancel();
    this.#pauses[what] = CLOCK.after(ms, () => {
      this.#pauses[what] = undefined;
      this.#schedule();
    });
  }

  /** Notes a failure; returns the pause before the next try, ms. */
  #backOff(error: Error): number {
    if (
      this.#isUnchecked && error instanceof RefusedError && ABOUT_THE_WORKER.includes(error.status)
    ) {
      this.#isUnchecked = false;
      this.#call("onRefused", () => this.#settings.onRefused(error));
    }
    this.#failed(error.message, { isCutOff: !(error instanceof RateLimitedError) });
    return Math.min(BACKOFF_MS.max, BACKOFF_MS.first * 2 ** (this.#failures - 1));
  }

  /** A restart of one node fails the requests that are under way; that is no reason for a warning. */
  #failed(problem: string, { isCutOff = true } = {}): void {
    this.#wasCutOff ||= isCutOff;
    if (++this.#failures > 3) this.#warn(problem);
  }

  #warn(problem: string): void {
    const nowMs = CLOCK.monotonicMs();
    if (this.#warnedAtMs !== undefined && nowMs - this.#warnedAtMs < WARN_AGAIN_MS) return;
    this.#warnedAtMs = nowMs;
    this.#settings.warn(`${problem}; the worker keeps trying`);
  }

  #succeeded(): void {
    if (this.#warnedAtMs !== undefined) this.#settings.warn("connected again");
    this.#warnedAtMs = undefined;
    this.#isUnchecked = false;
    this.#failures = 0;
    if (!this.#wasCutOff) return;
    this.#wasCutOff = false;
    this.#call("onReconnect", this.#settings.onReconnect);
  }

  #call(option: string, callback: () => unknown): void {
    Promise.resolve().then(callback)
      .catch((error) => this.#settings.log("error", `${option} threw\n${stackText(error)}`));
  }

  /** Resolves when `holds` is true, or after `timeoutMs`. */
  #until(holds: () => boolean, timeoutMs?: number): Promise<void> {
    return new Promise((resolve) => {
      const end = () => {
        timer?.cancel();
        this.#onChange = undefined;
        resolve();
      };
      const timer = timeoutMs === undefined ? undefined : CLOCK.after(timeoutMs, end);
      this.#onChange = () => holds() && end();
      this.#onChange();
    });
  }
}

/** The session's declaration. */
function introductionOf(
  settings: Settings,
): { readonly id: string; readonly [field: string]: unknown } {
  const { handlers, fallback, queues, leaseMs, concurrency, name, defaults, library } = settings;
  return {
    id: `${randomBytes(8).toString("hex")}_in_${processMark()}`,
    handlers: Array.from(handlers.values(), declarationOf),
    fallback: fallback && true,
    queues,
    leaseMs,
    concurrency,
    name,
    host: hostIfAllowed(),
    pid: process.pid,
    sdk: [
      `orrery-js/${VERSION}`,
      defaults && `defaults/${defaults}`,
      idleMarkOf(settings),
      library,
    ].filter(Boolean).join(" ").trimEnd(),
  };
}

/** Tells nodes which workers die together. It isn't random, so that threads and copies of this library agree. */
function processMark(): string {
  const facts = `${hostIfAllowed()} ${process.pid} ${performance.timeOrigin}`;
  return createHash("sha256").update(facts).digest("hex").slice(0, 16);
}

/** Deno asks for a permission to read the host's name, which a worker can do without. */
function hostIfAllowed(): string | undefined {
  const { Deno } = globalThis as {
    Deno?: { permissions: { querySync(permission: object): { state: string } } };
  };
  const permission = Deno?.permissions.querySync({ name: "sys", kind: "hostname" });
  return permission === undefined || permission.state === "granted" ? hostname() : undefined;
}
