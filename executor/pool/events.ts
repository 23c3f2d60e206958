/**
 * Events: the input and the effects of the pool scheduler, and the format of orders for hosts.
 * @module
 */
import { limitsOf } from "../../actors/job/attempt/time_limits.ts";
import { GRACE_MS } from "../../handler/attempt/outcomes.ts";
import { SMALL_BYTES } from "../../runtime/memory/budget.ts";
import type { PlacedHandler } from "../catalog/profiles.ts";
import {
  type AttemptKey,
  type AttemptOrder,
  idempotencyKeyOf,
  jobFactsOf,
  type OrderedStopReason,
  type StartingJob,
} from "../../actors/job/attempt/attempt.ts";
import type { WaitAnswer } from "../../actors/job/attempt/waits.ts";
import { largeInputChars } from "../../actors/job/value_limit.ts";
import type { HostExit } from "./host_process.ts";
import type { AttemptReport, HostCommand, HostEvent, Profile, WireOrder } from "./protocol.ts";

/** A due attempt, and the code that runs it. */
export interface PlacedOrder {
  readonly order: AttemptOrder;
  readonly handler: PlacedHandler;
}

/** Input of the pool scheduler. */
export type PoolEvent =
  | { readonly kind: "orders"; readonly orders: readonly PlacedOrder[] }
  /** A job is about to start, and needs a sandbox; answered at once by the effect `claimed`. */
  | { readonly kind: "claim"; readonly job: StartingJob; readonly handler: PlacedHandler }
  /** A job of this handler is due in a few seconds; with `several`, others are too. */
  | {
    readonly kind: "expect";
    readonly handler: PlacedHandler;
    readonly exclusive: boolean;
    readonly several: boolean;
  }
  /** This job, which was sent back for lack of a sandbox, is woken: it gets the one that is held for such jobs. */
  | { readonly kind: "recall"; readonly job: StartingJob }
  /** The job does not need the sandbox that it claimed. */
  | { readonly kind: "release"; readonly jobId: string }
  /** The time of a `timer` effect is over. */
  | { readonly kind: "late"; readonly ticket: number }
  | {
    readonly kind: "abort";
    readonly token: string;
    readonly reason: OrderedStopReason;
  }
  | {
    readonly kind: "answer";
    readonly ticket: number;
    readonly request: number;
    readonly problem: string | null;
    readonly id?: string;
    readonly recoveredAttempts?: number;
    readonly waits?: WaitAnswer;
  }
  | { readonly kind: "host-up"; readonly host: number }
  | { readonly kind: "host-said"; readonly host: number; readonly batch: readonly HostEvent[] }
  | { readonly kind: "host-down"; readonly host: number; readonly exit: HostExit }
  /** These profiles are about to replace all others; `fresh`: in new hosts, `count` of them. */
  | {
    readonly kind: "prepare";
    readonly profiles: readonly Profile[];
    readonly fresh: boolean;
    readonly count: number;
  }
  /** They have: new attempts use no others. */
  | { readonly kind: "retain"; readonly profiles: readonly Profile[] }
  /** End everything. */
  | { readonly kind: "close" };

/** Effects, in order. */
export type PoolEffect =
  | {
    readonly kind: "start";
    readonly host: number;
    readonly solo: boolean;
    /** Its one job has probably ended a process before: it gets only processor time that others don't need. */
    readonly lowPriority: boolean;
    readonly delayMs: number;
  }
  | { readonly kind: "send"; readonly host: number; readonly command: HostCommand }
  | { readonly kind: "stop"; readonly host: number }
  | {
    readonly kind: "report";
    readonly ticket: number;
    readonly key: AttemptKey;
    readonly report: AttemptReport;
  }
  /** The answer to a claim: a sandbox is held, one may come soon (`decided` follows), or the job is sent back. */
  | { readonly kind: "claimed"; readonly answer: "granted" | "waits" | "refused" }
  /** The job's claim waits no longer. */
  | { readonly kind: "decided"; readonly jobId: string }
  /** Jobs that were sent back may get a sandbox now. */
  | { readonly kind: "vacancy" }
  /** Answer with `late` after the time for which a job may wait for a sandbox with its slot. */
  | { readonly kind: "timer"; readonly ticket: number }
  /** The requested profiles are ready. */
  | { readonly kind: "warm" };

/** `order` in the form for hosts, with defaults from its handler. */
export function wireOrderOf(
  order: AttemptOrder,
  { ticket, handler, profile }: { ticket: number; handler: PlacedHandler; profile: Profile },
): WireOrder {
  const historyChars = (order.historyChars ?? 0) + largeInputChars(order);
  const hasOwnKey = (order.run ?? order.idempotencyKey) !== undefined;
  return {
    ticket,
    jobId: order.key.jobId,
    attempt: order.key.attempt,
    maxAttempts: order.maxAttempts,
    name: handler.info.name,
    profile: profile.id,
    payload: order.payload,
    ...limitsOf(order, handler.info),
    graceMs: handler.info.graceMs ?? GRACE_MS,
    scheduledForMs: order.scheduledForMs,
    fence: order.fence,
    checkpoint: order.checkpoint,
    checkpointFinal: order.checkpointFinal,
    checkpointNote: order.checkpointNote,
    valueBytesMax: order.valueBytesMax,
    steps: [...order.steps],
    begun: order.begun,
    stepKeys: order.stepKeys,
    otherStepsKey: order.otherStepsKey,
    restoresStatus: order.restoresStatus,
    initialStatus: order.initialStatus,
    waits: order.waits,
    historyChars: historyChars > SMALL_BYTES ? historyChars : undefined,
    exclusive: profile.exclusive === true,
    ...(order.exclusive && { isAtMostOnce: true }),
    beginByMs: order.beginByMs,
    parents: order.parents,
    idempotencyKey: hasOwnKey ? idempotencyKeyOf(order) : undefined,
    concurrencyKey: order.concurrencyKey,
    job: jobFactsOf(order),
    traceparent: order.trace?.parent,
  };
}
