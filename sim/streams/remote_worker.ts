/**
 * RemoteWorker: the library's attempts and outbox on virtual time, with plain loops in place of its connections and threads.
 * @module
 */
import type { BegunReport } from "../../actors/job/attempt/step_starts.ts";
import type { JobDefinition } from "../../handler/define.ts";
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import { Attempts } from "../../sdk/typescript/worker/attempts.ts";
import { Events } from "../../sdk/typescript/worker/events.ts";
import { KeptHistories } from "../../sdk/typescript/worker/kept_histories.ts";
import { type LaneName, Outbox } from "../../sdk/typescript/worker/outbox.ts";
import type { Answer } from "../../sdk/typescript/worker/protocol.ts";
import { settingsOf } from "../../sdk/typescript/worker/settings.ts";
import { lifeClock, ProcessLife } from "../node/process_life.ts";
import type { VirtualTime } from "../world/virtual_time.ts";
import type { WallClock } from "../world/wall_clock.ts";
import type { Balancer } from "./balancer.ts";

const LEASE_MS = 3_000;
const POLL_WAIT_MS = 4_000;
const PATIENCE_MS = 2_000;
const BACKOFF_MS = 200;
export const WORKER_SLOTS = 4;

export interface RemoteWorkerOptions {
  readonly id: string;
  readonly time: VirtualTime;
  readonly wall: WallClock;
  readonly balancer: Balancer;
  readonly handlersOn: (clock: Clock) => JobDefinition<never>[];
}

export class RemoteWorker {
  readonly life = new ProcessLife({ dieAt: Infinity, died: () => {} });
  /** Until then its requests fail, while its handlers go on. */
  cutUntilMs = 0;
  readonly #options: RemoteWorkerOptions;
  readonly #clock: Clock;
  readonly #declaration: string;
  readonly #outbox = new Outbox(() => this.#clock.after(0, () => void this.#report("reports")));
  readonly #attempts: Attempts;
  readonly #held = new Set<string>();
  #finishedPoll = 0;
  #hasLostPoll = false;

  constructor(options: RemoteWorkerOptions) {
    this.#options = options;
    const clock = this.#clock = lifeClock(this.life, options);
    const defined = options.handlersOn(clock);
    const logger = { warn() {}, error() {} };
    const settings = settingsOf({ url: "http://localhost", handlers: defined, logger });
    const handlers = defined.map(({ name }) => ({ name }));
    this.#declaration = JSON.stringify({ id: options.id, leaseMs: LEASE_MS, handlers });
    const begun = new Map<string, readonly BegunReport[]>();
    this.#attempts = new Attempts({
      settings,
      clock,
      events: new Events(settings),
      outbox: this.#outbox,
      begun: {
        set: (token, steps) => void begun.set(token, steps),
        sendBefore: (attempt) => {
          const steps = begun.get(attempt.token);
          begun.delete(attempt.token);
          if (steps) this.#outbox.add(attempt, () => ({ kind: "begun", steps }), () => {});
        },
        forget: (token) => void begun.delete(token),
      },
      onEnded: () => {},
      onForgotten: (token) => this.#held.delete(token),
    });
    void this.#poll();
    void this.#beat();
  }

  async #send(fields: string, waitMs = 0, kept?: string): Promise<Answer | undefined> {
    const { balancer, time } = this.#options;
    const body = `{"worker":${this.#declaration},${fields}}`;
    const answer = time.nowMs < this.cutUntilMs ? undefined : await balancer.post<Answer>(
      "/work",
      body,
      waitMs + PATIENCE_MS,
      kept ? { "kept-histories": kept } : {},
    );
    await delay(answer === undefined ? BACKOFF_MS : 0, { clock: this.#clock });
    for (const order of answer?.stop ?? []) this.#attempts.obey(order);
    return answer;
  }

  async #report(lane: LaneName): Promise<void> {
    const reports = this.#outbox.take(lane);
    if (reports === undefined) return;
    const answer = await this.#send(`"reports":${reports}`);
    if (this.#outbox.settle(answer?.verdicts ?? [], lane) || lane === "repeats") {
      this.#clock.after(BACKOFF_MS, () => void this.#report("repeats"));
    }
    void this.#report("reports");
  }

  async #poll(): Promise<never> {
    const kept = new KeptHistories(this.#clock, 0);
    for (;;) {
      while (this.#attempts.running >= WORKER_SLOTS) {
        await delay(BACKOFF_MS, { clock: this.#clock });
      }
      const free = WORKER_SLOTS - this.#attempts.running;
      const poll = { number: this.#finishedPoll + 1, free, waitMs: POLL_WAIT_MS };
      const answer = await this.#send(
        `"poll":${JSON.stringify(poll)}`,
        POLL_WAIT_MS,
        kept.beginPoll(),
      );
      this.#finishedPoll++;
      this.#hasLostPoll ||= answer === undefined;
      // Unlike the library, it also starts those whose leases have run out during a pause.
      for (const attempt of kept.complete(answer?.attempts ?? [])) {
        this.#held.add(attempt.token);
        this.#attempts.start(attempt);
      }
    }
  }

  async #beat(): Promise<never> {
    for (;;) {
      await delay(LEASE_MS / 4, { clock: this.#clock });
      if (this.#held.size === 0 && !this.#hasLostPoll) continue;
      const heartbeat = { held: [...this.#held], finishedPoll: this.#finishedPoll };
      this.#hasLostPoll = false;
      const answer = await this.#send(`"heartbeat":${JSON.stringify(heartbeat)}`);
      this.#hasLostPoll ||= answer === undefined;
    }
  }
}
