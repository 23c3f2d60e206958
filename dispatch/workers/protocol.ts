/**
 * Protocol: what remote workers and nodes tell each other, after validation. See spec/worker-protocol.md.
 * @module
 */
import type { BegunReport, StepTimes } from "../../actors/job/attempt/step_starts.ts";
import type { NamedTexts } from "../../actors/job/spec.ts";
import type { WorkerHandler, WorkerKey } from "../../actors/declaration/worker_handler.ts";
import { covers } from "../../actors/queue/namespaces.ts";
import { isCommandName, isControlHandler } from "../../actors/queue/own_traffic.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import type { PoolFront } from "../../runtime/wakeups/wake_admission.ts";
import type { JobRequestCall } from "../../actors/job/submitting/submit_call.ts";
import type { WaitAnswer, WaitRequest, WaitSummary } from "../../actors/job/attempt/waits.ts";
import { maxAttemptsOf, rulesInForce } from "../../actors/job/retry_policy.ts";
import {
  type AttemptKey,
  type AttemptOrder,
  type AttemptOutcome,
  type CheckpointMarks,
  idempotencyKeyOf,
  type KeptStep,
} from "../../actors/job/attempt/attempt.ts";
import type { JobReply } from "../../actors/job/messages.ts";
import { QUEUE_DEFAULT } from "../../actors/job/spec.ts";

/** The queue of the jobs of a handler's declared schedule; `key` is absent for a node's handler. */
export function scheduleQueueOf({ queue }: Pick<WorkerHandler, "queue">, key?: WorkerKey): string {
  return queue ?? key?.queue ?? QUEUE_DEFAULT;
}

/** A worker's declaration. */
export interface WorkerInfo {
  readonly id: string;
  readonly handlers: readonly WorkerHandler[];
  /** It takes the jobs of its queues whatever their names, as far as its key allows these. */
  readonly fallback?: true;
  /** Null: every queue that its key allows. */
  readonly queues: readonly string[] | null;
  readonly leaseMs: number;
  readonly key: WorkerKey;
  readonly concurrency: number | null;
  readonly name: string | null;
  readonly host: string | null;
  readonly sdk: string | null;
  readonly pid: number | null;
}

export type WorkerState = "working" | "stopping" | "stopped";

export interface Heartbeat {
  /** Tokens as workers have them. */
  readonly held: readonly string[];
  /** All polls up to this number are finished: their attempts are in `held`, or were never received. */
  readonly finishedPoll: number;
  readonly state?: "stopping" | "stopped" | undefined;
}

/** An attempt as a worker gets it, without its steps. */
export interface HandedAttempt {
  readonly token: string;
  readonly jobId: string;
  readonly name: string;
  readonly queue: string;
  readonly payload: string;
  readonly isList?: true | undefined;
  readonly attempt: number;
  readonly maxAttempts: number | undefined;
  readonly idempotencyKey: string;
  readonly fence: number;
  readonly scheduledForMs: number;
  readonly timeoutMs: number | undefined;
  /** Only the job's own: the worker knows the others. */
  readonly idleTimeoutMs?: number | undefined;
  /** For a worker of 0.10.0: `timeoutMs` isn't the job's own, and this node lets each result of a step begin it anew. */
  readonly mayRestartTimeout?: true | undefined;
  /** The time that its job's `sla.cancelAfter` leaves it. A span, because the worker's clock may differ. */
  readonly cancelInMs?: number | undefined;
  readonly checkpoint: string | undefined;
  readonly checkpointFinal: true | undefined;
  readonly checkpointNote: string | undefined;
  readonly revision: number | undefined;
  readonly valueBytesMax?: number | undefined;
  readonly parents: string | undefined;
  readonly run: number | undefined;
  readonly traceparent: string | undefined;
  readonly traceContext?: NamedTexts | undefined;
  readonly metadata?: NamedTexts | undefined;
  readonly tags?: readonly string[] | undefined;
  /** Absent: `scheduledForMs`. */
  readonly createdAtMs?: number | undefined;
  readonly concurrencyKey?: string | undefined;
  readonly begun?: AttemptOrder["begun"];
  readonly stepKeys?: AttemptOrder["stepKeys"];
  readonly otherStepsKey?: string | undefined;
  readonly restoresStatus?: true | undefined;
  readonly initialStatus?: string | undefined;
  /** Steps may be too large for a message between nodes, so the node that answers the poll reads them. */
  readonly hasSteps: true | undefined;
  /** Their journal, if it is short: then that node reads nothing. */
  readonly journal?: AttemptOrder["journal"];
  /** The size of those steps; absent: there are none. */
  readonly historyChars?: number | undefined;
  readonly waitSummary: WaitSummary | undefined;
  /** It only makes the answer large, to test the link to the worker (lost_answers.ts). */
  readonly padding?: string | undefined;
}

export function handedAttemptOf(order: AttemptOrder, { token, queue, handler, hasSteps, journal }: {
  readonly token: string;
  readonly queue: string;
  readonly handler?: WorkerHandler | undefined;
  readonly hasSteps?: boolean;
  readonly journal?: AttemptOrder["journal"];
}): HandedAttempt {
  const hasHistory = hasSteps || order.waitSummary !== undefined;
  return {
    token,
    jobId: order.key.jobId,
    name: order.name,
    queue,
    payload: order.payload,
    isList: order.isList,
    attempt: order.key.attempt,
    maxAttempts: maxAttemptsOf(order, handler && rulesInForce(order, handler.retry)),
    idempotencyKey: idempotencyKeyOf(order),
    fence: order.fence,
    scheduledForMs: order.scheduledForMs,
    timeoutMs: order.timeoutMs ?? handler?.timeoutMs,
    idleTimeoutMs: order.idleTimeoutMs,
    checkpoint: order.checkpoint === "null" ? undefined : order.checkpoint,
    checkpointFinal: order.checkpointFinal,
    checkpointNote: order.checkpointNote,
    revision: order.revision,
    valueBytesMax: order.valueBytesMax,
    parents: order.parents,
    run: order.run,
    traceparent: order.trace?.parent,
    traceContext: order.traceContext,
    metadata: order.metadata,
    tags: order.tags,
    createdAtMs: order.createdAtMs === order.scheduledForMs ? undefined : order.createdAtMs,
    concurrencyKey: order.concurrencyKey,
    begun: order.begun,
    stepKeys: order.stepKeys,
    otherStepsKey: order.otherStepsKey,
    restoresStatus: order.restoresStatus,
    initialStatus: order.initialStatus,
    hasSteps: hasHistory || undefined,
    journal: hasHistory ? journal : undefined,
    historyChars: order.historyChars || undefined,
    waitSummary: order.waitSummary,
  };
}

/** What a worker reports about an attempt. */
export type Report =
  & { readonly token: string; readonly seq?: number | undefined }
  & (
    | { readonly kind: "progress"; readonly percent: number }
    | { readonly kind: "status"; readonly value: string; readonly beforeError?: string | undefined }
    | { readonly kind: "begun"; readonly steps: readonly BegunReport[] }
    | { readonly kind: "cooldown"; readonly pause: "queue" | "key"; readonly untilMs: number }
    | { readonly kind: "log"; readonly lines: readonly string[] }
    | { readonly kind: "checkpoint"; readonly value: string } & CheckpointMarks
    | { readonly kind: "step"; readonly step: KeptStep; readonly times?: StepTimes }
    | { readonly kind: "wait"; readonly request: WaitRequest }
    /** `number`: that of the call, or 0 inside a step. */
    | { readonly kind: "submit"; readonly call: JobRequestCall; readonly number: number }
    | {
      readonly kind: "end";
      readonly outcome: AttemptOutcome;
      readonly submitted?: readonly JobRequestCall[];
    }
  );

/** What has become of a job through the end of its attempt; `error`: a failure that the worker didn't report. */
export type EndAnswer = Pick<Extract<JobReply, { kind: "done" }>, "state" | "error" | "held">;

export type Verdict =
  /** `recoveredAttempts`: the stored step has raised the attempt's `maxAttempts` by so many. */
  | { readonly verdict: "ok"; readonly id?: string; readonly recoveredAttempts?: number }
    & Omit<WaitAnswer, "refusal">
    & EndAnswer
  | { readonly verdict: "retry"; readonly message: string }
  /** With a `state`, the attempt is over through the end that its worker has reported. */
  | { readonly verdict: "stale"; readonly message: string } & EndAnswer
  | { readonly verdict: "refused"; readonly message: string; readonly retryable?: true };

/** A worker's previous request, which has spent so long on its way to that node and back. */
export interface SlowRequest {
  readonly node: InstanceId;
  readonly linkMs: number;
}

export interface StopOrder {
  readonly token: string;
  readonly reason: "cancelled" | "timeout" | "stale";
  /** The job's `sla.cancelAfter` has cancelled it. */
  readonly deadline?: true;
}

/** The token that workers get: it leads to the attempt's job, and to the node that started it. */
export function workerToken({ token, jobId }: AttemptKey): string {
  return [token, jobId].join("/");
}

/** Reverses {@link workerToken}. The parts of any other text lead nowhere. */
export function parseWorkerToken(
  text: string,
): { readonly token: string; readonly jobId: string; readonly startedOn: InstanceId } {
  const slash = text.indexOf("/");
  const token = text.slice(0, Math.max(0, slash));
  const startedOn = token.slice(0, token.lastIndexOf(".")) as InstanceId;
  return { token, jobId: text.slice(slash + 1), startedOn };
}

/** Tells whether that node has started the attempt of a worker's token. */
export function wasStartedOn(node: InstanceId, token: string): boolean {
  return token[node.length] === "." && token.startsWith(node);
}

/** A take from the node `from` whose poll has ended without attempts. */
export interface LostTake {
  readonly id: string;
  readonly from: InstanceId;
  readonly workerId: string;
  readonly poll: number;
}

const PROCESS_MARK = /_in_[0-9a-f]{16}$/;

/**
 * Names the process of a worker: the end of its id, if that has the agreed form, or else the worker is taken to have a
 * process of its own. `host` and `pid` don't tell: containers share them, with each other and across restarts.
 */
export function processOf(workerId: string): string {
  return PROCESS_MARK.exec(workerId)?.[0] ?? workerId;
}

const handlersByName = new WeakMap<WorkerInfo, ReadonlyMap<string, WorkerHandler>>();

/** The worker's handler of that name, if it has one. Cost: O(1). */
export function handlerOf(worker: WorkerInfo, name: string): WorkerHandler | undefined {
  let handlers = handlersByName.get(worker);
  if (handlers === undefined) {
    handlers = new Map(worker.handlers.map((handler) => [handler.name, handler]));
    handlersByName.set(worker, handlers);
  }
  return handlers.get(name);
}

/** Jobs of one name in one queue. */
export interface JobKind {
  readonly queue: string;
  readonly name: string;
  /** They are lists, and only some workers of their handler declare `collect`. */
  readonly needsCollect?: true | undefined;
  /** They have `otherStepsKey`, and only some workers of their handler obey that. */
  readonly keepsKeys?: true | undefined;
}

/** The jobs of a kind that a node has ready. */
export interface DueJobs extends JobKind {
  /** Their level of suspicion (actors/job/suspicion.ts); absent: they are no suspects. */
  readonly level?: number | undefined;
  /** They may fail by a loss, so they go only to a worker that has just shown that it is there (worker.P3). */
  readonly needsNewPoll?: true | undefined;
}

/** Tells a node that its polls can take such jobs from the sender. */
export interface Offer extends DueJobs {
  /** How long it stands unless a poll follows it, ms. */
  readonly validForMs?: number;
  /** The sender's throughput for each fleet that takes the jobs (poll_balancer.ts). */
  readonly throughputs?: Readonly<Record<string, number>>;
  readonly front?: PoolFront | undefined;
  /** Other jobs get the room under a limit if no poll follows (wakeups.L8). */
  readonly isContested?: boolean;
  /** How many of its polls should follow; absent: one. */
  readonly polls?: number;
  /** Present: only those of the workers of this process. */
  readonly process?: string;
  /**
   * Present: not those of these workers, which are on probation. `pool` tells it from other offers of the same kind.
   */
  readonly except?: { readonly pool: number; readonly workerIds: readonly string[] };
}

/** Suspects never are: a loss fails such a job. */
export function isAtMostOnce({ needsNewPoll, level }: DueJobs): boolean {
  return needsNewPoll === true && !level;
}

/** Tells whether the worker has a library of 0.10.0, which ignores `otherStepsKey`, and takes back the error before a failed fallback. */
export function hasOldLibrary({ sdk }: WorkerInfo): boolean {
  return /^orrery-(?:js|python|go)\/0\.10\./.test(sdk ?? "");
}

/** Tells whether the worker takes such jobs. */
export function takes(
  worker: WorkerInfo,
  { queue, name, needsCollect, keepsKeys }: JobKind,
): boolean {
  if (keepsKeys && hasOldLibrary(worker)) return false;
  if (needsCollect && handlerOf(worker, name)?.options?.collect === undefined) return false;
  const { fallback, queues, key } = worker;
  const isCommand = isCommandName(name) && (fallback || isControlHandler({ name, queue }));
  if (isCommand && !takesCommands(worker)) return false; // (queue.OT1)
  const hasName = fallback
    ? key.handlers?.includes(name) ?? true
    : handlerOf(worker, name) !== undefined;
  return hasName && (queues?.includes(queue) ?? true) && covers(key.namespaces, queue);
}

/** Tells whether this is the part of a Celery worker that takes the commands of remote control, and nothing else. */
export function takesCommands({ handlers, queues, fallback, name }: WorkerInfo): boolean {
  if (fallback || handlers.length !== 1 || queues?.length !== 1) return false;
  const handler = handlers[0]!;
  // The library cuts a long name off.
  const hasName = name !== null && (name.endsWith(" (remote control)") || name.length === 200);
  return hasName && handler.schedule === undefined && isCommandName(handler.name) &&
    isControlHandler({ name: handler.name, queue: queues[0]! });
}
