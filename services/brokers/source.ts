/**
 * Source: turns the messages of a topic or queue into jobs: receive, store, acknowledge, one batch after another.
 *
 * Invariants: broker.B6. A message is acknowledged only when its job, and those of all messages before it, are durable.
 * broker.B7. Jobs are submitted, and after a failure submitted again, in the order of their messages. An ordered key
 * needs no more (submit.OS2), even while two nodes read the same partition, as they may during a rebalance.
 * broker.B8. A batch that the store refuses is kept until it is stored, even if its consumer fails. Receiving it again
 * and again would use up its deliveries, and then RabbitMQ drops it.
 * @module
 */
import { isItem } from "../../actors/job/collect/list.ts";
import { receiptIdOfOwn } from "../../actors/job/collect/receipts_driver.ts";
import type { JobSpec, JobTemplate } from "../../actors/job/spec.ts";
import { deadline, delay, retry } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import type { JobService, Naming, SubmitOutcome } from "../jobs/service.ts";
import type { Receipts } from "../jobs/submit/receipts.ts";
import { Backlog } from "./backlog.ts";
import type { Broker } from "./broker.ts";
import { Health } from "./health.ts";
import { CHECK_EVERY_MS, CONSUMER_MS_MAX, COUNT_EVERY_MS, RECEIVE_MESSAGES_MAX } from "./limits.ts";
import { jobsOfMessage, type MessageJob, type MessageRules } from "./message_job.ts";
import type { Consumer, Incoming, Subscription } from "./port.ts";
import { keepOpen, untilAborted } from "./session.ts";

export interface SourceOptions {
  readonly broker: Pick<Broker, "name" | "openConsumer" | "describe">;
  readonly subscription: Subscription;
  readonly rules: MessageRules;
  readonly handler: string;
  readonly waitingMax: number;
  /** The jobs' settings, which change when their handler is deployed. Throws if the source may not create them. */
  readonly template: () => JobTemplate;
  readonly counts: JobService["counts"];
  readonly submit: (spec: JobSpec, naming: Naming, traceparent?: string) => Promise<SubmitOutcome>;
  readonly receipts: Pick<Receipts, "tell">;
  /** Called after each batch that is large enough to mean a backlog in the broker. */
  readonly afterLargeBatch: () => void;
  readonly clock: Clock;
  readonly log: Log;
}

const LARGE_BATCH_MESSAGES = 200;
const REPEAT_WARNING_EVERY_MS = 3_600_000;
/** The pauses while the store or a quota refuses jobs, ms. */
const SUBMIT_RETRY = { minTimeout: 100, maxTimeout: 2_000 } as const;

export class Source {
  readonly health: Health;
  /** Messages by what became of them. */
  readonly counts = { accepted: 0, redelivered: 0, unreadable: 0 };
  /** Messages that wait in the broker; null: unknown. */
  lag: number | null = null;
  /** Why it takes no messages although it is connected; null: it does. */
  paused: string | null = null;
  readonly #backlog: Backlog;
  readonly #stopping = new AbortController();
  #running: Promise<void> | undefined;
  #warnedAtMs = -Infinity;

  constructor(readonly options: SourceOptions) {
    this.health = new Health({ kind: "source", name: options.rules.name }, options);
    this.#backlog = new Backlog(options);
  }

  start(): void {
    const { clock, broker, subscription, template } = this.options;
    this.#running ??= keepOpen({
      clock,
      signal: this.#stopping.signal,
      open: async () => {
        // Joining a group only to leave it would disturb its other members.
        template();
        return await broker.openConsumer(subscription);
      },
      openMsMax: CONSUMER_MS_MAX,
      use: (consumer) => this.#use(consumer),
      failed: (error) => {
        this.lag = null;
        this.health.down(broker.describe(error));
      },
    });
  }

  /** Resolves when the present batch is stored and acknowledged, or given up because the store refuses it. */
  async stop(): Promise<void> {
    this.#stopping.abort(new Error("the node is stopping"));
    await this.#running;
  }

  async #use(consumer: Consumer): Promise<void> {
    const broken = new AbortController();
    const signal = AbortSignal.any([this.#stopping.signal, broken.signal]);
    this.#watchLag(consumer, signal).catch((error) => {
      if (signal.aborted) return;
      this.lag = null;
      broken.abort(error);
    });
    try {
      while (true) {
        signal.throwIfAborted();
        await this.#takeBatch(consumer, { signal, broken: broken.signal });
      }
    } finally {
      this.paused = null;
      broken.abort();
    }
  }

  async #watchLag(consumer: Consumer, signal: AbortSignal): Promise<void> {
    const { clock } = this.options;
    while (true) {
      this.lag = await untilAborted(deadline(consumer.lag(), CONSUMER_MS_MAX, { clock }), signal);
      this.health.connected();
      await delay(CHECK_EVERY_MS, { clock, signal });
    }
  }

  /** `signal` aborts when the consumer is `broken`, or the node stops. */
  async #takeBatch(
    consumer: Consumer,
    { signal, broken }: { readonly signal: AbortSignal; readonly broken: AbortSignal },
  ): Promise<void> {
    const { clock, template, waitingMax } = this.options;
    const { queue } = template();
    const room = await this.#persistently(() => this.#backlog.room(queue), signal);
    this.paused = room > 0 ? null : `${waitingMax} or more jobs wait in the queue ${queue}`;
    const messages = await untilAborted(
      room > 0 ? consumer.receive(Math.min(room, RECEIVE_MESSAGES_MAX), signal) : consumer.pause(),
      signal,
    );
    if (messages.length > 0) {
      const jobs = await this.#store(messages, this.#stopping.signal); // (broker.B8)
      // If the topic was created again, the batch's offsets would skip its new messages.
      broken.throwIfAborted();
      await deadline(consumer.acknowledge(messages), CONSUMER_MS_MAX, { clock }); // (broker.B6)
      await this.#acknowledged(jobs);
    }
    if (messages.length >= LARGE_BATCH_MESSAGES) this.options.afterLargeBatch();
    if (room <= 0) await delay(COUNT_EVERY_MS, { clock, signal });
  }

  /** From now on, a purge of their lists forgets these items, as it does other jobs. */
  async #acknowledged(jobs: readonly MessageJob[]): Promise<void> {
    const { rules, receipts } = this.options;
    // RabbitMQ's ids are the publisher's own, and so count as idempotency keys.
    if (rules.type === "amqp") return;
    const ids = jobs.flatMap(({ spec, naming }) =>
      isItem(spec) && naming.kind === "own" ? receiptIdOfOwn(spec, naming.id) : []
    );
    await receipts.tell(ids, { kind: "acknowledged" });
  }

  async #store(messages: readonly Incoming[], signal: AbortSignal): Promise<readonly MessageJob[]> {
    const { rules, template, clock, submit } = this.options;
    const context = { rules, template: template(), nowMs: clock.wallMs() };
    const jobs = messages.flatMap((message) =>
      jobsOfMessage(message, context).map((job) => ({ ...job, message }))
    );
    let left = jobs;
    let isFirstTry = true;
    await this.#persistently(async () => {
      const errors = new Map<MessageJob, unknown>();
      await Promise.all(left.map((job) =>
        // (broker.B7)
        submit(job.spec, job.naming, job.traceparent).then(
          (outcome) => {
            this.#count(job, outcome);
            // A later try may find the job that an earlier one has stored.
            if (isFirstTry && isRepetition(outcome)) this.#warnIfNew(job.message);
          },
          (error) => errors.set(job, error),
        )
      ));
      isFirstTry = false;
      left = left.filter((job) => errors.has(job));
      if (left[0] !== undefined) throw errors.get(left[0]);
    }, signal);
    return jobs;
  }

  #count({ kind }: MessageJob, outcome: SubmitOutcome): void {
    if (outcome.kind === "accepted") this.#backlog.added();
    if (kind === "rest") return;
    if (isRepetition(outcome)) this.counts.redelivered++;
    else this.counts[kind === "readable" ? "accepted" : "unreadable"]++;
  }

  #warnIfNew({ isFirstDelivery, origin }: Incoming): void {
    const { clock, log, rules: { name } } = this.options;
    const nowMs = clock.monotonicMs();
    if (!isFirstDelivery || nowMs < this.#warnedAtMs + REPEAT_WARNING_EVERY_MS) return;
    this.#warnedAtMs = nowMs;
    log(
      "warn",
      `the source ${name} made no job of the message ${origin["messageId"]}, because an equal ` +
        "message with that messageId was published before. If such messages are not duplicates, " +
        "give each its own messageId. This is logged at most once an hour",
      { event: "broker.duplicate" },
    );
  }

  /** Repeats `work` until the store does it. The source shows the reason meanwhile. */
  #persistently<Value>(work: () => Promise<Value>, signal: AbortSignal): Promise<Value> {
    const { clock, broker } = this.options;
    const noting = () =>
      work().catch((error) => {
        this.paused = broker.describe(error);
        throw error;
      });
    // The first attempt is made even while stopping, so that received messages need no redelivery.
    return noting().catch(() => retry(noting, { ...SUBMIT_RETRY, clock, signal }));
  }
}

/** A new message has made a job, or has joined the list of one. */
function isRepetition({ kind }: SubmitOutcome): boolean {
  return kind !== "accepted" && kind !== "merged";
}
