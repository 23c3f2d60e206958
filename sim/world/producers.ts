/**
 * Producers: submit the batches of ordered keys as the gateway does, and repeat a batch until all of it is accepted.
 * @module
 */
import { UNDER_WAY_MS_MAX } from "../../gateway/http/retry_age.ts";
import { Fault } from "../../runtime/fault.ts";
import { actorId } from "../../runtime/ids.ts";
import { BufferedFeed } from "../../services/events/buffered_feed.ts";
import { type SubmitAll, submitOne } from "../../services/jobs/submit/lists.ts";
import { OrderedSubmissions } from "../../services/jobs/submit/ordered_submissions.ts";
import type { Machine } from "../node/machine.ts";
import type { SimProcess } from "../node/process.ts";
import { type PlannedOrderedJob, type PlannedProducer } from "../plans/ordered_keys.ts";
import { QUEUES } from "./queues.ts";
import type { VirtualTime } from "./virtual_time.ts";
import { PLAIN_SUBMISSIONS } from "../../services/testing/wiring.ts";

/** A batch that is not accepted after this time is sent again, even if the earlier try is still under way, ms. */
export const REPEAT_AFTER_MS = 700;

export class Producers {
  readonly #submissions = new WeakMap<SimProcess, OrderedSubmissions>();

  constructor(
    private readonly options: {
      /** The node for the next request. */
      readonly next: () => Machine;
      readonly time: Pick<VirtualTime, "nowMs" | "after">;
      /** Producers give up at this time, ms. */
      readonly untilMs: number;
    },
  ) {}

  /** Sends these batches, one after the other. */
  produce([batch, ...rest]: PlannedProducer["batches"]): void {
    const { time, untilMs } = this.options;
    if (batch === undefined) return;
    let isAccepted = false;
    const firstSentAtMs = time.nowMs;
    const send = (): void => {
      if (isAccepted || time.nowMs >= untilMs) return;
      time.after(REPEAT_AFTER_MS, send);
      this.#submit(batch, time.nowMs - firstSentAtMs, () => {
        if (!isAccepted) time.after(0, () => this.produce(rest));
        isAccepted = true;
      });
    };
    send();
  }

  /** `ageMs` is the time since the first try, which clients send as `Retry-Age`. */
  #submit(batch: readonly PlannedOrderedJob[], ageMs: number, accepted: () => void): void {
    const { process, wall } = this.options.next();
    process?.life.enter(async () => {
      const { system, clock, boot } = process;
      const submissions = this.#submissions.getOrInsertComputed(
        process,
        () => new OrderedSubmissions(),
      );
      const ids = { next: () => actorId("unused") };
      const deps = {
        ...PLAIN_SUBMISSIONS,
        system,
        clock,
        ids,
        feed: new BufferedFeed({ boot }),
        queues: QUEUES,
      };
      const submitAll: SubmitAll = (list, answer) => submissions.submitAll(deps, list, answer);
      const repetition = ageMs > 0 && { triedAtMs: wall.nowMs() - ageMs - UNDER_WAY_MS_MAX };
      const results = await Promise.allSettled(
        batch.map(({ id, delayMs, spec }) =>
          submitOne({ submitAll }, {
            spec: { ...spec, runAtMs: wall.nowMs() + delayMs },
            naming: { kind: "own", id, ...repetition },
          })
        ),
      );
      const errors = results.flatMap((one) => one.status === "rejected" ? [one.reason] : []);
      for (const error of errors) if (!(error instanceof Fault)) throw error;
      if (errors.length === 0 && !process.life.dead) accepted();
    });
  }
}
