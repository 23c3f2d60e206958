/**
 * Item plan: senders of items that are collected into lists, and handlers that submit such items.
 * @module
 */
import {
  type JobSpec,
  RETENTION_DEFAULT,
  RETRY_DEFAULT,
  SPEC_DEFAULTS,
} from "../../actors/job/spec.ts";
import type { Random } from "../world/random.ts";
import { ORDERED_QUEUE } from "./ordered_keys.ts";
import { GATHERER, type ItemPayload, optionsText, ORDERED_GATHERER } from "./planned_item.ts";
import type { PlannedChange, PlannedJob } from "./planned_job.ts";

/** Items that are sent in one request. */
export interface PlannedBatch {
  readonly items: readonly ItemPayload[];
  /** Since the batch before it was acknowledged, ms. */
  readonly afterMs: number;
  /** Further tries that follow the first after these times, whatever has become of it, ms. */
  readonly echoesMs: readonly number[];
  /** So many answers are lost on their way to the sender. */
  readonly lostAnswers: number;
  /** A user's command to the list of its last item. */
  readonly command: Pick<PlannedChange, "command" | "changes"> | undefined;
}

/** A sender sends each batch when the one before it is acknowledged. */
export interface PlannedSender {
  readonly atMs: number;
  /** "none": its items have no names, so it can repeat none, and goes on after a failure. */
  readonly naming: "own" | "idempotent" | "none";
  readonly spec: Omit<JobSpec, "runAtMs" | "payload">;
  readonly rule: { readonly key: string | null; readonly waitMs: number; readonly size: number };
  readonly batches: readonly PlannedBatch[];
}

const COMMANDS: readonly PlannedBatch["command"][] = [
  { command: "cancel" },
  { command: "run-now" },
  { command: "update", changes: { priority: 7 } },
  { command: "update", changes: { delayMs: 900 } },
];

/** What a sender may ask for beside the options of its group. */
const OPTIONS: readonly Partial<PlannedSender["spec"]>[] = [
  { priority: 4 },
  { tags: ["user:1"] },
  { tags: ["user:2"] },
  { delivery: "at-most-once" },
  { retry: { ...RETRY_DEFAULT, attempts: 2, baseMs: 100 } },
  { expiry: { afterMs: 300 } },
  { expiry: { afterMs: 60_000 } },
];

/** `atMs` draws a time to begin. */
export function itemPlanOf(
  random: Random,
  atMs: () => number,
): { readonly jobs: readonly PlannedJob[]; readonly senders: readonly PlannedSender[] } {
  const groups = Array.from({ length: random.int(1, 3) }, () => groupOf(random));
  return {
    jobs: Array.from({ length: random.int(0, 3) }, (_, at) => gathererOf(`gather-${at}`, atMs())),
    senders: Array.from(
      { length: random.int(3, 7) },
      (_, at) => senderOf(random, { name: `s${at}`, atMs: atMs(), ...random.pick(groups) }),
    ),
  };
}

/** Senders and handlers that share one ordered key, with two lists and with plain jobs among their items. */
export function orderedItemPlanOf(
  random: Random,
  atMs: () => number,
): ReturnType<typeof itemPlanOf> {
  const startMs = atMs();
  const senders = Array.from({ length: random.int(1, 3) }, (_, at): PlannedSender => {
    const spec = { ...SPEC_DEFAULTS, name: "quick", queue: ORDERED_QUEUE };
    const rule = { key: random.pick(["o1", "o1", "o2"]), waitMs: 400, size: 10 };
    const name = `mixed${at}`;
    const sender = senderOf(random, { name, atMs: startMs + random.int(0, 300), spec, rule });
    const share = sender.naming === "none" ? 0 : 0.15;
    const batches = sender.batches.map((batch) => ({
      ...batch,
      items: batch.items.map((item) =>
        random.chance(share) ? { ...item, isPlain: true as const } : item
      ),
    }));
    return { ...sender, batches };
  });
  return { jobs: [gathererOf(ORDERED_GATHERER, startMs + random.int(0, 600))], senders };
}

function groupOf(random: Random): Pick<PlannedSender, "spec" | "rule"> {
  return {
    spec: {
      ...SPEC_DEFAULTS,
      name: random.pick(["quick", "quick", "work", "flaky", "crasher"]),
      queue: random.pick(["default", "mail", "bulk", ORDERED_QUEUE]),
      retry: { ...RETRY_DEFAULT, attempts: 3, baseMs: 100 },
      retention: random.chance(0.4) ? { completedMs: 0, failedMs: 0 } : RETENTION_DEFAULT,
    },
    rule: {
      key: random.pick([null, "k1", "k2"]),
      waitMs: random.pick([0, 30, 400, 3_000, 9_000]),
      size: random.pick([1, 3, 10, 40, 1_000]),
    },
  };
}

function senderOf(
  random: Random,
  { name, atMs, spec, rule }: Pick<PlannedSender, "atMs" | "spec" | "rule"> & {
    readonly name: string;
  },
): PlannedSender {
  const concurrencyKey = random.pick(["ann", "ann", "ann", "eve"]);
  const group = [spec.name, spec.queue, concurrencyKey, rule.key].join(" ");
  const naming = random.pick(["own", "own", "idempotent", "none"] as const);
  const pauseMs = random.pick([0, 20, 300]);
  let number = 0;
  const own = { ...spec, concurrencyKey, ...random.chance(0.5) && random.pick(OPTIONS) };
  const options = optionsText(own);
  const item = () => ({ sender: name, number: number++, group, size: rule.size, options });
  const batch = (): PlannedBatch => ({
    items: Array.from({ length: random.int(1, rule.size === 1 ? 2 : 4) }, item),
    afterMs: random.int(0, pauseMs),
    echoesMs: naming === "none"
      ? []
      : [3, 30, 2_000].flatMap((ms) => random.chance(0.25) ? [random.int(0, ms)] : []),
    lostAnswers: random.chance(0.15) ? random.int(1, 2) : 0,
    command: random.chance(0.05) ? random.pick(COMMANDS) : undefined,
  });
  const batches = Array.from({ length: random.int(4, 14) }, batch);
  return { atMs, naming, spec: own, rule, batches };
}

function gathererOf(id: string, atMs: number): PlannedJob {
  return {
    id,
    atMs,
    delayMs: 0,
    name: GATHERER,
    queue: "default",
    priority: 0,
    retry: { ...RETRY_DEFAULT, attempts: 4, baseMs: 200 },
    timeoutMs: null,
    atMostOnce: false,
    retention: RETENTION_DEFAULT,
    repeatsAtMs: [],
  };
}
