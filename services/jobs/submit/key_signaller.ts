/**
 * KeySignaller: brings signals to the job of their unique key, and creates that job if there is none.
 *
 * Intuition: the signals of a key go in rounds, as items do (collector.ts). A round reads the key and its job, and then
 * looks for the signals' receipts. An unfinished job is offered those that have none. Otherwise the key admits a new job
 * with the first of them. If anything has changed meanwhile, the round begins again.
 *
 * Invariants: submit.KS1. A signal is answered only when it is durable. submit.KS2. It is stored once, however often it is
 * repeated, and through whichever nodes: a job that had ended before the receipts were read takes no signal afterwards,
 * and an unfinished one knows what it has got since (waits.KS1).
 * Not here: the job's side (actors/job/waits/key_signals.ts).
 * @module
 */
import { decodeJob, JOB_KIND, newJob } from "../../../actors/job/codec.ts";
import {
  decodeReceipt,
  draftOfReceipt,
  itemIdOf,
  RECEIPT_KEPT_MIN_MS,
  receiptId,
} from "../../../actors/job/collect/receipts_driver.ts";
import type { JobMessage, JobReply } from "../../../actors/job/messages.ts";
import { ownJob } from "../../../actors/job/ownership.ts";
import type { JobSpec } from "../../../actors/job/spec.ts";
import type { JobState, KeySignals } from "../../../actors/job/state.ts";
import { encodeBody } from "../../../actors/job/stored/body.ts";
import { SUBMITTED_ACTORS_MAX } from "../../../actors/job/submitting/submission.ts";
import { isPassingOn, withFirstSignals } from "../../../actors/job/waits/key_signal_state.ts";
import { fillOf, MAILBOX_CHARS_MAX, whyFull } from "../../../actors/job/waits/signals.ts";
import { isWindingDown } from "../../../actors/job/waits/winding_down.ts";
import {
  behind,
  holderOfSignals,
  holds,
  type KeyHolder,
} from "../../../actors/unique/dedup_rule.ts";
import { isNamedAfterKey, sharedKeyHash } from "../../../actors/unique/names_driver.ts";
import type { KeySignal, SignalRule } from "../../../actors/unique/spec.ts";
import { bequestOf, passOnSignals } from "../../../actors/unique/successor_driver.ts";
import type { AskOutcome } from "../../../runtime/actor/behaviour.ts";
import { delay } from "../../../runtime/async.ts";
import { sha256 } from "../../../runtime/builtin_module_driver.ts";
import { errorOf, Fault } from "../../../runtime/fault.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import type { Draft, Snapshot } from "../../../runtime/snapshot.ts";
import { jobChangeOf } from "../../events/buffered_feed.ts";
import { Refused } from "../../refused.ts";
import { whyNotReadSoon } from "../held_up_signals.ts";
import { recordOf, recordOfState } from "../record.ts";
import { createWithinQuota, reserveChange } from "../reserve_quota.ts";
import type { SubmitOutcome } from "../service.ts";
import { firstSignalWarning } from "./first_signal.ts";
import { refusalForKeptSignals } from "./kept_signals.ts";
import { KeyLines, type Rounds, type Waiting } from "./key_lines.ts";
import type { SubmissionDeps } from "./needs.ts";
import {
  askForKey,
  BUSY_MS_MAX,
  BUSY_PAUSE_MS,
  readSharedKey,
  type SharedKeyState,
} from "./shared_key.ts";

/** The signals of one round: as many as one commit has room for the receipts of. */
const ROUND_SIGNALS_MAX = SUBMITTED_ACTORS_MAX;
/** Rounds in a row that answer nothing, because the key or its job has changed, before the signals are given up. */
const TRIES_MAX = 50;
const BEING_CANCELLED = "the signal was not sent, because the job of its key is being cancelled " +
  "and hasn't stopped yet. Send it again: a new job gets it once that one has ended";

/** Why a round has to wait a moment. */
type Obstacle = "busy" | "being-cancelled";

/** A signal that waits for its round. */
interface Request extends Waiting {
  /** Of the job that it creates, if it does. */
  readonly spec: JobSpec;
  readonly signal: KeySignal;
  /** As in `JobSpec`. It belongs to the signal's receipt, and not to a job. */
  readonly fingerprint: string | undefined;
  /** The id of its receipt, if it has an `id`. */
  readonly receipt: ActorId | undefined;
  readonly mayBeDeleted: boolean;
}

/** For each node. */
const lines = new WeakMap<SubmissionDeps["system"], KeyLines<Request>>();

/** `mayBeDeleted`: the receipt of an earlier try may be gone. Rejects with a `Fault`, or with `Refused`. */
export function signalKey(
  deps: SubmissionDeps,
  asked: JobSpec,
  { gate, mayBeDeleted }: { readonly gate: SignalRule; readonly mayBeDeleted: boolean },
): Promise<SubmitOutcome> {
  const ofNode = lines.get(deps.system) ?? new KeyLines<Request>({
    plural: "signals",
    whyBehind: "an earlier signal of its key could not be submitted; repeat them in their order",
    roundsOf: (hash, waiting) => new SignalsOfKey(hash, waiting),
  });
  lines.set(deps.system, ofNode);
  const { key, signal } = gate;
  const hash = sharedKeyHash(gate);
  return ofNode.submit(hash, {
    deps,
    answer: Promise.withResolvers(),
    spec: { ...asked, uniqueKey: key, fingerprint: null },
    signal,
    fingerprint: asked.fingerprint ?? undefined,
    receipt: signal.id === undefined ? undefined : receiptId(hash, itemIdOf(`key ${signal.id}`)),
    mayBeDeleted,
  });
}

/** How long the receipt of a signal with this id is kept even if its job is purged, ms. */
export function signalKeptMinMs(spec: JobSpec, id: string | undefined): number {
  return isGenerated(id) ? RECEIPT_KEPT_MIN_MS : signalKeptMs(spec);
}

/** Our clients' keys begin so. Nobody else has a use for such a key, so its receipt goes with a purge of its job. */
function isGenerated(id: string | undefined): boolean {
  return id?.startsWith("orrery-signal-") === true;
}

function signalKeptMs({ retention }: JobSpec): number {
  return Math.max(retention.completedMs, RECEIPT_KEPT_MIN_MS);
}

class SignalsOfKey implements Rounds {
  sent = 0;
  #tries = 0;
  #busyMs = 0;

  constructor(private readonly hash: string, private readonly waiting: Request[]) {}

  async round(): Promise<void> {
    const { deps } = this.waiting[0]!;
    const first = this.waiting[0];
    const obstacle = await this.#try();
    const isBusy = obstacle !== undefined;
    const hasAnswered = this.waiting[0] !== first;
    this.#tries = hasAnswered ? 0 : this.#tries + (isBusy ? 0 : 1);
    this.#busyMs = hasAnswered ? 0 : this.#busyMs + (isBusy ? BUSY_PAUSE_MS : 0);
    if (obstacle === "being-cancelled" && this.#busyMs >= BUSY_MS_MAX) {
      throw new Refused("busy", BEING_CANCELLED, 1);
    }
    if (this.#tries >= TRIES_MAX || this.#busyMs >= BUSY_MS_MAX) {
      throw new Fault("job.submit", "overloaded", { message: "the key can't take signals now" });
    }
    if (isBusy) await delay(BUSY_PAUSE_MS, { clock: deps.clock });
  }

  async #try(): Promise<Obstacle | void> {
    const { deps, spec } = this.waiting[0]!;
    this.sent = 1;
    const confirm = deps.system.beginReads?.();
    const found = await readSharedKey(deps, { hash: this.hash, onBehalfOf: whoseIs(spec) });
    if (found === "busy") return found;
    const job = found.job && decodeJob(found.job);
    if (job !== null && isPassingOn(job)) {
      return await passOnSignals(deps.system, found.job!.id, deps.clock.wallMs());
    }
    const requests = await this.#withoutRepetitions(this.#next(), confirm); // (submit.KS2)
    if (requests.length === 0) return;
    const { holder } = found;
    if (holder === null || job === null || !holds({ holder, job }, deps.clock.wallMs())) {
      const refusal = refusalForKeptSignals(found.job, { spec });
      if (refusal !== undefined) return this.#answer(requests.length, refusal);
      return await this.#begin(found, requests[0]!);
    }
    const why = whyNoSignals({ holder, job }, { hash: this.hash, spec });
    if (why !== undefined) {
      return this.#answer(requests.length, { kind: "key-held", id: holder.jobId, why });
    }
    if (holder.takesSignals) return await this.#offer(found.job!.id, job, requests);
    const marked = { ...holder, takesSignals: true } as const; // (unique.Q9)
    const asked = await askForKey(deps, { hash: this.hash, found }, {
      kind: "readmit",
      ...found.read,
      holder: marked,
    });
    if (asked.kind !== "replied") return unreplied(asked.kind);
  }

  /** The first signals that fit into one commit, and that the same job may get. A repetition of one of them waits for its receipt. */
  #next(): Request[] {
    const requests = this.waiting.slice(0, ROUND_SIGNALS_MAX);
    const [first] = requests as [Request];
    const receipts = new Set<ActorId | undefined>();
    let chars = 0;
    const end = requests.findIndex(({ spec, signal, receipt }) => {
      const isRepeated = receipt !== undefined && receipts.has(receipt);
      receipts.add(receipt);
      const isAlike = spec.name === first.spec.name &&
        spec.namespaces?.join() === first.spec.namespaces?.join();
      return (chars += signal.body.length) > MAILBOX_CHARS_MAX || isRepeated || !isAlike;
    });
    return end < 0 ? requests : requests.slice(0, Math.max(end, 1));
  }

  /** Answers those that a job has got already, or may have, and returns the others. */
  async #withoutRepetitions(
    requests: Request[],
    confirm: (() => Promise<void>) | undefined,
  ): Promise<Request[]> {
    const named = requests.filter(({ receipt }) => receipt !== undefined);
    if (named.length === 0) return requests;
    const found = await named[0]!.deps.system.readAll(named.map(({ receipt }) => receipt!));
    const outcomes = new Map<Request, SubmitOutcome | Error>();
    for (const [at, request] of named.entries()) {
      const stored = found[at];
      if (stored !== undefined) outcomes.set(request, await repeatedOutcome(request, stored));
      else if (request.mayBeDeleted) {
        outcomes.set(request, { kind: "untraceable", id: this.hash, hasKey: true });
      }
    }
    if (outcomes.size === 0) return requests;
    await confirm?.(); // (submit.U6)
    const others = requests.filter((request) => !outcomes.has(request));
    this.waiting.splice(0, requests.length, ...others);
    for (const [{ answer }, outcome] of outcomes) {
      if (outcome instanceof Error) answer.reject(outcome);
      else answer.resolve(outcome);
    }
    return others;
  }

  async #offer(jobId: ActorId, job: JobState, requests: Request[]): Promise<Obstacle | void> {
    const { deps, spec } = requests.at(-1)!;
    const { system, clock, queues, quotas } = deps;
    this.sent = requests.length;
    const before = { queue: job.spec.queue, payload: "" };
    const payload = requests.map(({ signal }) => signal.body).join("");
    await reserveChange(quotas, { before, after: { ...before, payload } });
    const nowMs = clock.wallMs();
    const asked = await system.ref<JobMessage, JobReply>(JOB_KIND, jobId).ask({
      kind: "key-signals",
      signals: requests.map((request) => ({
        ...contentOf(request),
        receipt: receiptOf(request, { jobId, nowMs }),
      })),
      since: job.keySignals?.count ?? 0,
      submission: encodeBody(spec, nowMs),
      submittedAtMs: nowMs,
      onBehalfOf: whoseIs(spec),
    }, { needsRoom: true });
    if (asked.kind !== "replied") return unreplied(asked.kind);
    const { reply } = asked;
    if (reply.kind === "refused" && reply.reason === "mailbox-full") {
      throw new Refused("too-many-waiting", `${jobId}: ${reply.why}`, 1);
    }
    if (reply.kind === "refused" && reply.reason === "being-cancelled") return reply.reason;
    if (reply.kind !== "done") return;
    const record = recordOf(asked.snapshot, { nowMs: clock.wallMs(), queues })!;
    const heldUp = whyNotReadSoon(record, clock.wallMs());
    for (const [at, { spec }] of requests.slice(0, reply.taken!).entries()) {
      const warning = [heldUp, whyElsewhere(spec, job.spec)].filter(Boolean).join(". Also, ");
      const outcome = { kind: "merged", how: "kept", record, ...(warning && { warning }) } as const;
      if (at === 0 && job.keySignals === undefined) this.#answerFirst(outcome);
      else this.#answer(1, outcome);
    }
  }

  /**
   * Has the key admit a new job with this signal, behind those that its last job keeps. If these leave no room for it, the
   * job is still created, because nothing else would make room.
   */
  async #begin(
    found: SharedKeyState,
    request: Request,
  ): Promise<"busy" | void> {
    const { deps, spec } = request;
    const { system, clock, queues, feed } = deps;
    const nowMs = clock.wallMs();
    const name = sha256(deps.ids.next(nowMs), "hex");
    const jobId = actorId(`${this.hash}@${name.slice(0, 20)}`);
    const bequest = bequestOf(found, { jobId, nowMs });
    const kept = bequest?.signals.mailbox ?? [];
    const signal = { ...contentOf(request), atMs: nowMs, byKey: true } as const;
    const hasRoom = fillOf([...kept, signal]) <= 1;
    const mailbox = hasRoom ? [...kept, signal] : kept;
    const receipt = hasRoom ? receiptOf(request, { jobId, nowMs }) : undefined;
    const receipts = [...bequest?.receipts ?? [], ...receipt ? [receipt] : []];
    const submission = encodeBody(spec, nowMs);
    const keySignals: KeySignals = {
      ...bequest?.signals.keySignals,
      count: 0,
      recent: "",
      submission,
      submittedAtMs: nowMs,
    };
    const previous = found.job && decodeJob(found.job);
    const isStopping = previous !== null && isWindingDown(previous);
    const holder = {
      ...holderOfSignals(jobId, { dueAtMs: spec.runAtMs, nowMs }),
      ...behind({ holder: found.holder, job: previous, isStopping }, nowMs),
    };
    const asked = await createWithinQuota(deps.quotas, {
      jobs: [{ ...spec, payload: spec.payload + request.signal.body }],
      create: async () => {
        const asked = await askForKey(deps, { hash: this.hash, found }, {
          kind: "admit",
          ...found.read,
          holder,
          spec,
          signals: { mailbox, keySignals },
          hasNewId: true,
          receipts,
        });
        if (asked.kind !== "replied") return asked.kind;
        return asked.reply.kind === "admitted"
          ? { kind: "accepted", atMs: asked.reply.atMs } as const
          : "outrun";
      },
    });
    if (asked === "outrun") return;
    if (typeof asked === "string") return unreplied(asked);
    const waiting = holder.after !== undefined && { waiting: "key" } as const;
    const job = withFirstSignals({ ...newJob(spec, asked.atMs), ...waiting }, {
      mailbox,
      keySignals,
    });
    feed.publish(jobChangeOf({ id: jobId, version: 1, atMs: asked.atMs, after: job }));
    if (!hasRoom) throw new Refused("too-many-waiting", `${jobId}: ${whyFull(kept)}`, 1);
    const place = { id: jobId, version: 1, shard: system.shardOf(jobId) };
    const record = recordOfState(job, place, { nowMs, queues });
    this.#answerFirst({ kind: "accepted", record });
  }

  /** Answers a job's first signal. The later ones don't wait for its warning. */
  #answerFirst(
    outcome: Extract<SubmitOutcome, { readonly kind: "accepted" | "merged" }>,
  ): void {
    const { deps, spec, answer } = this.waiting.shift()!;
    const warned = firstSignalWarning(deps, outcome, spec);
    answer.resolve(warned.then((warning) => ({ ...outcome, ...warning })));
  }

  /** (submit.KS1) */
  #answer(count: number, outcome: SubmitOutcome): void {
    for (const { answer } of this.waiting.splice(0, count)) answer.resolve(outcome);
  }
}

function whoseIs({ namespaces }: JobSpec): { readonly namespaces?: readonly string[] } {
  return namespaces === undefined ? {} : { namespaces };
}

/** Why the job that holds the key can't get signals by it; undefined: it can. */
function whyNoSignals(
  { holder, job }: { readonly holder: KeyHolder; readonly job: JobState },
  { hash, spec }: { readonly hash: string; readonly spec: JobSpec },
): string | undefined {
  if (job.spec.name !== spec.name) {
    return "handlers share keys, so put the handler's name into the key. This one belongs to a " +
      `job of ${job.spec.name}, and not of ${spec.name}`;
  }
  const option = !isNamedAfterKey(holder.jobId, hash)
    ? "an id of its own"
    : holder.untilMs !== null
    ? "unique.window"
    : holder.after !== undefined && !holder.followsStopping && "queue-one";
  if (!option) return undefined;
  return `the job that has this key was submitted with ${option}, so it can't get signals by its ` +
    "key. Submit it without that, or send the signal to its id";
}

/** The warning for a signal that asks for another queue or concurrency key than its job has. */
function whyElsewhere(asked: JobSpec, own: JobSpec): string | undefined {
  const names = (["queue", "concurrencyKey"] as const).filter((name) => asked[name] !== own[name]);
  if (names.length === 0) return undefined;
  return `the job that has got this signal has another ${names.join(" and ")} than this ` +
    "submission, and keeps its own. A successor would take those of the latest submission, also " +
    "for other senders' signals. Use the same for all signals of a unique key";
}

function contentOf({ signal: { name, body } }: Request) {
  return { name, body, strict: true } as const;
}

function receiptOf(
  { spec, signal, receipt: id, fingerprint }: Request,
  { jobId, nowMs }: { readonly jobId: ActorId; readonly nowMs: number },
): Omit<Draft, "shard"> | undefined {
  if (id === undefined) return undefined;
  const keptMs = signalKeptMs(spec);
  const goesWithList = isGenerated(signal.id);
  return draftOfReceipt({ jobId, fingerprint }, {
    id,
    nowMs,
    keptMs,
    queue: spec.queue,
    goesWithList,
  });
}

/** A job that is deleted already, or no longer the sender's, is shown as this request would have made it. */
async function repeatedOutcome(
  { deps: { system, clock, queues }, spec, fingerprint }: Request,
  stored: Snapshot,
): Promise<SubmitOutcome | Error> {
  let receipt;
  try {
    receipt = decodeReceipt(stored);
  } catch (error) {
    return errorOf(error); // It fails only the repetitions of its own signal.
  }
  const id = actorId(receipt.jobId);
  if (receipt.fingerprint !== fingerprint) return { kind: "key-reused", id };
  const found = await system.read(id);
  const nowMs = clock.wallMs();
  const job = ownJob(found, whoseIs(spec)) ?? newJob(spec, nowMs);
  const place = found ?? { id, version: 1, shard: system.shardOf(id) };
  return { kind: "replayed", record: recordOfState(job, place, { nowMs, queues }) };
}

/** A crashed actor is restarted and may get the message again, so the outcome is as unknown as after a deadline. */
function unreplied(kind: Exclude<AskOutcome<never>["kind"], "replied">): "busy" | undefined {
  if (kind === "missing") return undefined;
  if (kind === "busy") return kind;
  const message = `could not reach the key's record or its job: ${kind}`;
  throw new Fault("job.submit", "timeout", { message });
}
