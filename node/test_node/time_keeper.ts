/**
 * TimeKeeper: moves a test node's time while the test waits for something.
 *
 * Invariants: node.TK1. Without a wait time stands still, so that a test finds the state unchanged. node.TK2. Nothing
 * that is due is skipped. node.TK3. A wait that can never end is an error, not a hang.
 * @module
 */
import { performance } from "node:perf_hooks";
import { setTimeout as nodeSetTimeout } from "node:timers";
import { handlerOfLane } from "../../actors/job/codec.ts";
import { parseDuration } from "../../runtime/duration.ts";
import { ARM_AHEAD_MS } from "../../runtime/limits.ts";
import { eventLoopTurn } from "../../sim/world/virtual_time.ts";
import { BlockedJobs } from "./blocked_jobs.ts";
import type { TestWorld } from "./test_node.ts";

/** Tests may replace the timers later. */
const setTimeout = nodeSetTimeout;

/** How often an idle node is checked before time is skipped: promises may need several turns. */
const QUIET_LOOKS = 3;
/** Most handlers in tests wait for nothing real, and end after a few turns. */
const QUICK_LOOKS = 10;
/** The most of the patience that one look uses, ms: while the machine holds this process, handlers get no time. */
const LOOK_MS_MAX = 5;

/** Ticks that a wait may last while only hanging handlers without a time-out are under way. */
const HOPELESS_TICKS = 10_000;

/** Ticks for a request that polls on a timer, as the test of an alert channel does, before it is given up. */
const POLLING_TICKS = 20;

/** A wait of the test. */
interface Wait {
  readonly isOver: () => boolean;
  /** When it ends at the latest, wall clock ms; null: only with its result. */
  readonly untilMs: number | null;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

/** See the module's header. */
export class TimeKeeper {
  readonly #world: TestWorld;
  readonly #patienceMs: number;
  readonly #waits = new Set<Wait>();
  /** Begins anew with each wait, because a request may need the timers for a moment. */
  #blocked = new BlockedJobs();
  #moving = false;
  /** Handlers that got enough real time and did nothing: the node's time goes on without them. */
  #hanging = 0;
  #wakings = 0;
  /** Ticks since only endless handlers are under way. Heartbeats on streams end waits, but are no progress. */
  #inVain = 0;
  /** Why the last wait that was given up would never have ended. */
  #hopeless: string | undefined;

  constructor(world: TestWorld, { patienceMs }: { readonly patienceMs: number }) {
    this.#world = world;
    this.#patienceMs = patienceMs;
  }

  /** Wall clock ms. */
  get nowMs(): number {
    return this.#world.clock.wallMs();
  }

  /** Resolves after the span, or at the given time. */
  async pass(time: string | number | Date): Promise<void> {
    const ms = time instanceof Date ? time.getTime() - this.nowMs : parseDuration(time);
    if (ms === undefined || !(ms >= 0)) {
      throw new TypeError(
        `cannot advance time by ${time}; use "30d", milliseconds or a later Date`,
      );
    }
    const untilMs = this.nowMs + ms;
    const isOver = () => this.nowMs >= untilMs && (this.#world.atRest() || this.#hangs);
    await this.#wait({ isOver, untilMs });
  }

  /** The client's pause between two attempts; it rejects when waiting is useless. */
  async pause(ms: number): Promise<void> {
    const hopeless = this.#hopeless;
    this.#hopeless = undefined;
    if (hopeless) throw new Error(hopeless);
    await this.pass(ms);
  }

  /** The API's answer; its body is read in the node's time, too. */
  async fetch(request: Request): Promise<Response> {
    const answer = await this.#until(this.#world.gateway.fetch(request));
    if (answer.body === null) return answer;
    const reader = answer.body.getReader();
    const body = new ReadableStream<Uint8Array>({
      pull: async (controller) => {
        const { done, value } = await this.#until(reader.read());
        if (done) controller.close();
        else controller.enqueue(value);
      },
      cancel: (reason) => reader.cancel(reason),
    }, { highWaterMark: 0 });
    return new Response(body, answer);
  }

  /** Lets time pass until the answer is there. */
  async #until<Answer>(asked: Answer | Promise<Answer>): Promise<Answer> {
    let isOver = false;
    const answer = Promise.resolve(asked).finally(() => isOver = true);
    await this.#wait({ isOver: () => isOver, untilMs: null });
    return await answer;
  }

  /** True: only handlers that do nothing are under way. */
  get #hangs(): boolean {
    return this.#hanging > 0 && this.#hanging === this.#world.working();
  }

  #wait(wait: Pick<Wait, "isOver" | "untilMs">): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waits.add({ ...wait, resolve, reject });
      this.#blocked = new BlockedJobs();
      if (!this.#moving) void this.#move();
    });
  }

  /** Moves time while the test waits (node.TK1). */
  async #move(): Promise<void> {
    this.#moving = true;
    const { clock, atRest } = this.#world;
    let quiet = 0;
    await eventLoopTurn();
    while (this.#settle() > 0) {
      await this.#letWork();
      const inVain = this.#hangs && this.#world.endless() === this.#hanging;
      this.#inVain = inVain ? this.#inVain + 1 : 0;
      if (this.#inVain > HOPELESS_TICKS) {
        this.#giveUp(
          "a handler never finishes and has no timeout. If it waits for something real, raise `patienceMs` of createTestNode",
        );
      }
      quiet = atRest() ? quiet + 1 : 0;
      if (quiet === 0) await clock.tick();
      else if (quiet < QUIET_LOOKS) await eventLoopTurn();
      else if (await this.#skip(quiet)) quiet = 0;
      else await clock.tick();
    }
    this.#moving = false;
  }

  /** Ends the waits that are over; returns how many are left. */
  #settle(): number {
    for (const wait of this.#waits) {
      if (!wait.isOver()) continue;
      this.#waits.delete(wait);
      wait.resolve();
    }
    return this.#waits.size;
  }

  /** Gives handlers, which run in real time, some of it, once. */
  async #letWork(): Promise<void> {
    const { working, wakings } = this.#world;
    const before = working();
    // A handler that has waited in place for a backoff needs real time again.
    this.#hanging = wakings() === this.#wakings ? Math.min(this.#hanging, before) : 0;
    this.#wakings = wakings();
    if (before === this.#hanging) return;
    for (let looks = 0, waitedMs = 0; working() === before; looks++) {
      if (looks > 0 && waitedMs >= this.#patienceMs) {
        this.#hanging = before;
        return;
      }
      const fromMs = performance.now();
      await (looks < QUICK_LOOKS
        ? eventLoopTurn()
        : new Promise((resume) => setTimeout(resume, 1)));
      waitedMs += Math.min(performance.now() - fromMs, LOOK_MS_MAX);
    }
  }

  /** Skips to the next due time, or to the end of a wait (node.TK2); false when that is now. */
  async #skip(quiet: number): Promise<boolean> {
    const { clock, isBlocked, nextStartMs } = this.#world;
    const nowMs = clock.wallMs();
    const ends = Array.from(this.#waits, ({ untilMs }) => untilMs ?? Infinity);
    const dueMs = await this.#nextDueMs();
    // There the node takes what is due at once: its timers don't notice a skip.
    const nextMs = dueMs > nowMs
      ? Math.min(dueMs - ARM_AHEAD_MS, ...ends)
      : await this.#blocked.targetMs(
        { nowMs, untilMs: Math.min(nextStartMs(), ...ends) },
        () => this.#nextDueMs((lane, atMs) => atMs <= nowMs && isBlocked(lane)),
      );
    if (nextMs === Infinity) {
      if (quiet < QUIET_LOOKS + POLLING_TICKS) return false;
      this.#giveUp("nothing is running and nothing is due");
      return true;
    }
    if (nextMs <= nowMs) return false;
    clock.skipTo(nextMs);
    this.#world.skipped();
    return true;
  }

  /** The next due time, without jobs that wait for a handler: a test node gets no further ones. */
  async #nextDueMs(isLeftOut?: (lane: string, atMs: number) => boolean): Promise<number> {
    for (let limit = 1;; limit *= 16) {
      const { entries } = await this.#world.store.dueBetween({
        fromMs: 0,
        untilMs: Infinity,
        limit,
      });
      let afterPauseMs = Infinity;
      for (const { lane, wakeAtMs } of entries) {
        const endMs = this.#world.pauseEndOf(lane);
        // A paused job is not taken ahead of its time.
        if (endMs !== undefined) afterPauseMs = Math.min(afterPauseMs, endMs + ARM_AHEAD_MS);
        else if (isLeftOut?.(lane, wakeAtMs)) continue;
        else if (handlerOfLane(lane) === undefined || this.#world.serves(lane)) {
          return Math.min(wakeAtMs, afterPauseMs);
        }
      }
      if (entries.length < limit) return afterPauseMs;
    }
  }

  /** Ends waits that can never end by themselves (node.TK3). */
  #giveUp(why: string): void {
    this.#hopeless = `this wait would never end: ${why}`;
    for (const wait of this.#waits) {
      if (wait.untilMs !== null) continue;
      this.#waits.delete(wait);
      wait.reject(new Error(this.#hopeless));
    }
  }
}
