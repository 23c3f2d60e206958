/**
 * Senders: submit items as the gateway does, and repeat a batch through other nodes until all of it is acknowledged.
 * @module
 */
import { NO_ITEMS } from "../../actors/job/collect/list.ts";
import { variantOf } from "../../actors/job/collect/variant_driver.ts";
import { SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import { Fault } from "../../runtime/fault.ts";
import { IdMaker } from "../../runtime/ids.ts";
import { BufferedFeed } from "../../services/events/buffered_feed.ts";
import type { JobNaming, Submission } from "../../services/jobs/service.ts";
import { type SubmitAll, submitOne } from "../../services/jobs/submit/lists.ts";
import { OrderedSubmissions } from "../../services/jobs/submit/ordered_submissions.ts";
import { PLAIN_SUBMISSIONS } from "../../services/testing/wiring.ts";
import type { Machine } from "../node/machine.ts";
import type { SimProcess } from "../node/process.ts";
import type { PlannedBatch, PlannedSender } from "../plans/items.ts";
import type { ItemPayload } from "../plans/planned_item.ts";
import type { PlannedChange } from "../plans/planned_job.ts";
import type { Observe } from "../record/events.ts";
import { REPEAT_AFTER_MS } from "./producers.ts";
import { QUEUES } from "./queues.ts";
import type { Random } from "./random.ts";
import type { VirtualTime } from "./virtual_time.ts";

/** Lists of about 35 items are full by their bytes. */
const LIST_BYTES_MAX = 4_000;

export class Senders {
  readonly #gateways = new WeakMap<SimProcess, SubmitAll>();

  constructor(
    private readonly options: {
      readonly machines: readonly Machine[];
      readonly time: Pick<VirtualTime, "nowMs" | "after">;
      readonly random: Random;
      readonly observe: Observe;
      readonly command: (change: PlannedChange) => void;
      /** Senders give up at this time, ms. */
      readonly untilMs: number;
    },
  ) {}

  /** Sends the batches from this one on. */
  send(sender: PlannedSender, from = 0): void {
    const { time, untilMs, command } = this.options;
    const batch = sender.batches[from];
    if (batch === undefined) return;
    let [isOver, answers] = [false, 0];
    const firstSentAtMs = time.nowMs;
    const goOn = () => {
      if (!isOver) time.after(batch.afterMs, () => this.send(sender, from + 1));
      isOver = true;
    };
    const once = () => {
      if (time.nowMs >= untilMs) return;
      this.#submit(sender, { ...batch, firstSentAtMs }, (id) => {
        if (isOver || answers++ < batch.lostAnswers) return;
        if (batch.command) command({ kind: "command", atMs: time.nowMs, id, ...batch.command });
        goOn();
      });
    };
    const again = () => {
      if (isOver || time.nowMs >= untilMs) return;
      time.after(REPEAT_AFTER_MS, sender.naming === "none" ? goOn : again);
      once();
    };
    again();
    for (const afterMs of batch.echoesMs) time.after(afterMs, once);
  }

  /** `acknowledged` gets the job of the last item. */
  #submit(
    sender: PlannedSender,
    { firstSentAtMs, ...batch }: PlannedBatch & { readonly firstSentAtMs: number },
    acknowledged: (job: string) => void,
  ): void {
    const { machines, random, observe, time } = this.options;
    const { process, wall } = random.pick(machines);
    const sentAtMs = time.nowMs;
    process?.life.enter(async () => {
      const submitAll = this.#gatewayOf(process);
      const jobs = await Promise.all(batch.items.map(async (item) => {
        try {
          const outcome = await submitOne({ submitAll }, submissionOf(sender, item, wall.nowMs()));
          if (!("record" in outcome)) throw new Error(`an item was answered "${outcome.kind}"`);
          if (process.life.dead) return undefined;
          observe({
            kind: "item-acknowledged",
            id: outcome.record.id,
            item,
            sentAtMs,
            firstSentAtMs,
          });
          return outcome.record.id;
        } catch (error) {
          if (!(error instanceof Fault)) throw error;
        }
      }));
      if (!jobs.includes(undefined)) acknowledged(jobs.at(-1)!);
    });
  }

  #gatewayOf(process: SimProcess): SubmitAll {
    const known = this.#gateways.get(process);
    if (known) return known;
    const { system, clock, boot } = process;
    const random = this.options.random.fork(boot);
    const ids = new IdMaker((length) => Uint8Array.from({ length }, () => random.int(0, 255)));
    const feed = new BufferedFeed({ boot });
    const deps = { ...PLAIN_SUBMISSIONS, system, clock, ids, feed, queues: QUEUES };
    const submissions = new OrderedSubmissions();
    const submitAll: SubmitAll = (list, answer) => submissions.submitAll(deps, list, answer);
    this.#gateways.set(process, submitAll);
    return submitAll;
  }
}

function submissionOf(sender: PlannedSender, item: ItemPayload, nowMs: number): Submission {
  const name = `${item.sender}-${item.number}`;
  const namings: Record<PlannedSender["naming"], JobNaming> = {
    own: { kind: "own", id: name },
    idempotent: { kind: "idempotent", key: name },
    none: { kind: "generated" },
  };
  if (item.isPlain) {
    const plain = { runAtMs: nowMs, payload: JSON.stringify([item]), fingerprint: name };
    const spec = { ...sender.spec, ...plain, collect: false } as const;
    return { spec, naming: namings.idempotent };
  }
  const open = NO_ITEMS;
  const { spec } = sender;
  // The rest stands for what a handler declares, in which nodes may differ.
  const plain = { ...SPEC_DEFAULTS, name: spec.name, retry: spec.retry, retention: spec.retention };
  const variant = variantOf({ ...plain, ...spec }, plain);
  return {
    spec: {
      ...sender.spec,
      runAtMs: nowMs,
      payload: JSON.stringify(item),
      fingerprint: sender.naming === "idempotent" ? name : null,
      collect: {
        ...sender.rule,
        bytesMax: LIST_BYTES_MAX,
        count: 0,
        open,
        ...(variant && { variant }),
      },
    },
    naming: namings[sender.naming],
  };
}
