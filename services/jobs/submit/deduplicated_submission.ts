/**
 * DeduplicatedSubmission: unique jobs, debounce and throttle over the actor system.
 *
 * Intuition: read who holds the key, decide (actors/unique/dedup_rule.ts), do it, and begin again where another one
 * was faster meanwhile: the key's gatekeeper admits a job only in the place of the one that was read, and a job
 * gets another spec only before it has started. Submissions without a key never come here.
 *
 * Invariants: submit.U3. `accepted` and `merged` are answered only after the job, and that it holds the key, are
 * durable.
 * submit.U4. A holder that has come to another team's queue holds the key no more: it is neither replaced nor shown
 * (ownership.J20).
 * submit.U9. No job stands for, or is replaced by, a submission for another handler, unless that says `shared`.
 * @module
 */
import type { DedupRule } from "../../../actors/unique/spec.ts";
import { delay } from "../../../runtime/async.ts";
import { isOvertaken } from "../../../actors/job/call_order.ts";
import { decodeJob, JOB_KIND, newJob } from "../../../actors/job/codec.ts";
import { isBeingCancelled } from "../../../actors/job/deadlines/being_cancelled.ts";
import { isWindingDown } from "../../../actors/job/waits/winding_down.ts";
import type { JobMessage, JobReply } from "../../../actors/job/messages.ts";
import type { JobSpec } from "../../../actors/job/spec.ts";
import { type FirstSignals, withFirstSignals } from "../../../actors/job/waits/key_signal_state.ts";
import { decide, type DedupDecision } from "../../../actors/unique/dedup_rule.ts";
import { bequestOf } from "../../../actors/unique/successor_driver.ts";
import type { AskOutcome } from "../../../runtime/actor/behaviour.ts";
import { Fault, unreachable } from "../../../runtime/fault.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import { WRITES_PENDING_MAX } from "../../../runtime/limits.ts";
import { jobChangeOf } from "../../events/buffered_feed.ts";
import { Refused } from "../../refused.ts";
import type { JobRecord } from "../requests.ts";
import type { SubmitOutcome, TokenTry } from "../service.ts";
import { recordOf, recordOfState } from "../record.ts";
import { createWithinQuota, reserveChange } from "../reserve_quota.ts";
import type { SubmissionDeps } from "./needs.ts";
import {
  type DedupSubmission,
  idOfToken,
  lostMarkOf,
  mayHaveMergedBefore,
  mayMerge,
  MERGED,
  outcomeOfOtherTry,
} from "./earlier_try.ts";
import { deleteDisplaced } from "./displaced_job.ts";
import { refusalForKeptSignals } from "./kept_signals.ts";
import { isLastInKey } from "./list_order.ts";
import { KeyReader } from "./key_reader.ts";
import {
  askForKey,
  BUSY_MS_MAX,
  BUSY_PAUSE_MS,
  type KeyQuery,
  readSharedKey,
  type SharedKeyState,
} from "./shared_key.ts";
import { admitNamed, type OwnId } from "./named_admission.ts";
import { isNamedAfterKey, sharedKeyHash } from "../../../actors/unique/names_driver.ts";

/** Looks at a key before the submission is given up: each time another one of the key was faster. */
const TRIES_MAX = 50;
/** How often a submission looks whether the first job of its throttle has started, ms. */
const STARTING_PAUSE_MS = 20;
const STOPPING = "no job was created, because the job that gets signals by this unique key is " +
  "being cancelled and hasn't stopped yet. Submit it again";

/** For each node. They read before they write, so the limit of queued writes alone would refuse them too late. */
const underWay = new WeakMap<SubmissionDeps["system"], number>();

/** Submits `spec` by the rule of `gate` (submit.U3). Submissions with the same `keys` share their reads. Rejects with `Fault`. */
export async function submitDeduplicated(
  deps: SubmissionDeps,
  asked: JobSpec,
  gate: DedupRule,
  { own, tried, keys = new KeyReader(deps.system) }: {
    readonly own?: OwnId;
    readonly tried?: TokenTry | undefined;
    readonly keys?: KeyReader;
  } = {},
): Promise<SubmitOutcome> {
  const spec = gate.mode === "unique" ? { ...asked, uniqueKey: gate.key } : asked;
  const { namespaces } = spec;
  const onBehalfOf = namespaces === undefined ? {} : { namespaces };
  const gated = {
    gate,
    spec: withKeyRetention(spec, gate),
    hash: sharedKeyHash(gate),
    onBehalfOf,
    own,
    tried,
    mark: tried?.mayBeLate ? () => lostMarkOf(tried) : undefined,
  };
  const { system } = deps;
  const others = underWay.get(system) ?? 0;
  if (others >= WRITES_PENDING_MAX) {
    const message = `${others} jobs with shared keys are waiting for the store`;
    throw new Fault("store.apply", "overloaded", { message });
  }
  underWay.set(system, others + 1);
  try {
    return await submitUntilDecided(deps, gated, keys);
  } finally {
    underWay.set(system, underWay.get(system)! - 1);
  }
}

async function submitUntilDecided(
  deps: SubmissionDeps,
  gated: DedupSubmission & KeyQuery,
  keys: KeyReader,
): Promise<SubmitOutcome> {
  for (let tries = 0, waitedMs = 0; tries < TRIES_MAX && waitedMs < BUSY_MS_MAX;) {
    const found = await readSharedKey(deps, gated, keys.read(gated));
    const outcome = found === "busy" ? found : await trySubmit(deps, gated, found);
    if (outcome === "outrun") tries++;
    else if (typeof outcome !== "string") return outcome;
    else {
      const pauseMs = outcome === "starting" ? STARTING_PAUSE_MS : BUSY_PAUSE_MS;
      await delay(pauseMs, { clock: deps.clock });
      waitedMs += pauseMs;
      if (outcome === "stopping" && waitedMs >= BUSY_MS_MAX) throw new Refused("busy", STOPPING, 1);
    }
  }
  throw new Fault("job.submit", "overloaded", {
    message: `${gated.gate.mode} key: too many concurrent submissions`,
  });
}

/** A job that is over may hold its key, or tell when its period began: it must not be swept before. */
export function withKeyRetention(spec: JobSpec, gate: DedupRule): JobSpec {
  if (gate.mode === "debounce") return spec;
  const keptMs = gate.mode === "throttle" ? gate.everyMs : gate.windowMs ?? 0;
  const completedMs = Math.max(spec.retention.completedMs, keptMs);
  const failedMs = Math.max(spec.retention.failedMs, "ifFailed" in gate ? keptMs : 0);
  return { ...spec, retention: { ...spec.retention, completedMs, failedMs } };
}

/**
 * What a look leads to. `outrun`: another one was faster; `busy`: nobody took it; `starting`: the holder's job
 * is about to start; `stopping`: it is about to end. Each means: look again.
 */
type SubmitAttempt = SubmitOutcome | "outrun" | "busy" | "starting" | "stopping";

/** What follows from one look. */
async function trySubmit(
  deps: SubmissionDeps,
  gated: DedupSubmission,
  found: SharedKeyState,
): Promise<SubmitAttempt> {
  const { gate, spec, hash, onBehalfOf, own, tried } = gated;
  const job = found.job === null ? null : decodeJob(found.job);
  const nowMs = deps.clock.wallMs();
  const isStopping = job !== null && (isBeingCancelled(job, nowMs) || isWindingDown(job));
  const decided: DedupDecision = job !== null && isOvertaken(spec, job.spec)
    ? { kind: "keep" }
    : decide(gate, { holder: found.holder, job, isStopping }, { nowMs, runAtMs: spec.runAtMs });
  // A paused job is not about to start.
  const verdict: DedupDecision = decided.kind === "wait" && job !== null && found.holder !== null &&
      (deps.queues.isPaused(job.spec.queue) || deps.queues.pauses.over(job.spec))
    ? { kind: "merge", dueAtMs: found.holder.dueAtMs }
    : decided;
  const admits = verdict.kind === "admit";
  const known = tried && await outcomeOfOtherTry(deps, gated, { tried, found, state: job, admits });
  // Any other outcome is inferred from the key's holder, and so may be that of a refused try.
  if (known?.kind === "replayed") return known;
  if (job !== null && job.spec.name !== spec.name && !gate.shared && leavesOneJob(verdict)) {
    if (mayHaveMergedBefore(gated, found)) return { kind: "untraceable", id: hash, hasKey: true };
    const why = `a job of ${job.spec.name} has this key, so only one of it and ${spec.name} ` +
      `would run. Put the handler's name into the key, or add ${gate.mode}.shared: true`;
    return { kind: "key-held", id: found.job!.id, why, unshared: gate.mode }; // (submit.U9)
  }
  if (known) return known;
  switch (verdict.kind) {
    case "admit": {
      const hasWindow = verdict.holder.untilMs !== null;
      const refusal = refusalForKeptSignals(found.job, { spec, hasOwnId: Boolean(own), hasWindow });
      if (refusal !== undefined) return refusal;
      const outcome = await createWithinQuota(deps.quotas, {
        jobs: [spec],
        create: () =>
          own === undefined
            ? admit(deps, gated, { found, verdict })
            : admitNamed(deps, { ...gated, own }, { found, holder: verdict.holder }),
      });
      if (typeof outcome === "string" || outcome.kind !== "accepted") return outcome;
      if (verdict.displaces) {
        await deleteDisplaced(deps, { id: found.job!.id, job: job!, onBehalfOf }); // (submit.DJ1)
      }
      return outcome;
    }
    case "merge":
      if (job !== null) await reserveChange(deps.quotas, { before: job.spec, after: spec });
      return await merge(deps, gated, {
        found,
        dueAtMs: verdict.dueAtMs,
        isLast: job !== null && await isLastInKey(deps, found.job!.id, job),
      });
    case "wait":
      return "starting";
    case "wait-for-end":
      return "stopping";
    case "keep": {
      if (verdict.extended) {
        const message = { kind: "readmit", ...found.read, holder: verdict.extended } as const;
        const outcome = await askForKey(deps, { hash, found }, message);
        if (outcome.kind !== "replied") return unreplied(outcome.kind);
        if (outcome.reply.kind !== "admitted") return "outrun";
      }
      const record = found.job && recordOf(found.job, { nowMs, queues: deps.queues });
      if (!record) return "outrun";
      return { kind: "kept", record };
    }
    case "refuse":
      return { kind: "key-held", id: found.holder?.jobId ?? "", why: verdict.why };
    default:
      return unreachable(verdict);
  }
}

/** Tells whether only one of the submission and the key's job would run. */
function leavesOneJob(verdict: DedupDecision): boolean {
  return verdict.kind === "admit"
    ? verdict.displaces === true
    : verdict.kind === "keep" || verdict.kind === "merge";
}

/** A job of its own, in the place of the holder that was read. */
async function admit(
  deps: SubmissionDeps,
  { gate, hash, spec, tried }: DedupSubmission,
  { found, verdict }: {
    readonly found: SharedKeyState;
    readonly verdict: Extract<DedupDecision, { readonly kind: "admit" }>;
  },
): Promise<SubmitAttempt> {
  const id = tried
    ? idOfToken(hash, tried)
    : actorId(`${hash}@${deps.ids.next(deps.clock.wallMs())}`);
  const fingerprint = tried && mayMerge(gate) ? tried.token : spec.fingerprint;
  const due: JobSpec = { ...spec, runAtMs: verdict.holder.dueAtMs, fingerprint };
  const bequest = bequestOf(found, { jobId: id, nowMs: deps.clock.wallMs() });
  const outcome = await askForKey(deps, { hash, found }, {
    kind: "admit",
    ...found.read,
    holder: { jobId: id, ...verdict.holder, ...(bequest && { takesSignals: true }) },
    spec: due,
    ...bequest,
    // A first try can arrive after its repetition.
    hasNewId: tried ? tried.firstTryMs === undefined && !found.exists : !deps.ids.mayRepeat,
  });
  if (outcome.kind !== "replied") return unreplied(outcome.kind);
  const { reply } = outcome;
  if (reply.kind !== "admitted") return "outrun";
  const waiting = verdict.holder.after === undefined ? null : "key";
  const made = { id, atMs: reply.atMs, waiting, signals: bequest?.signals } as const;
  return { kind: "accepted", record: admittedRecord(deps, due, made) };
}

/** The job as it was made in the gatekeeper's commit; listeners are told. */
function admittedRecord(
  deps: SubmissionDeps,
  spec: JobSpec,
  { id, atMs, waiting, signals }: {
    readonly id: ActorId;
    readonly atMs: number;
    readonly waiting: "key" | null;
    readonly signals: FirstSignals | undefined;
  },
): JobRecord {
  const job = withFirstSignals({ ...newJob(spec, atMs), waiting }, signals);
  deps.feed.publish(jobChangeOf({ id, version: 1, atMs, after: job }));
  const snapshot = { id, version: 1, shard: deps.system.shardOf(id) };
  return recordOfState(job, snapshot, { nowMs: atMs, queues: deps.queues });
}

/** The holder's job gets the spec, unless it has started meanwhile. */
async function merge(
  { system, clock, queues, areAccepted, reserved }: SubmissionDeps,
  { gate, spec, hash, onBehalfOf, tried }: DedupSubmission,
  { found, dueAtMs, isLast }: {
    readonly found: SharedKeyState;
    readonly dueAtMs: number;
    readonly isLast: boolean;
  },
): Promise<SubmitAttempt> {
  if (found.holder === null) return "outrun";
  const ref = system.ref<JobMessage, JobReply>(JOB_KIND, actorId(found.holder.jobId));
  // An overdue job of a throttle keeps its place in the queue, but `expires` counts from this submission.
  const nowMs = clock.wallMs();
  const isOverdue = gate.mode === "throttle" && dueAtMs < nowMs;
  const { expiry } = spec;
  const hasOwnId = !isNamedAfterKey(found.holder.jobId, hash);
  const asked = {
    ...spec,
    ...(tried && !hasOwnId && { fingerprint: tried.token }),
    runAtMs: dueAtMs,
    ...(isOverdue && expiry && "afterMs" in expiry && { expiry: { atMs: nowMs + expiry.afterMs } }),
  };
  const condition = hasOwnId && { ifKey: gate.key };
  const place = { ...reserved && { ticket: reserved.place[1] }, ...isLast && { isLast } };
  const message = { kind: "supersede", spec: asked, onBehalfOf, ...condition, ...place } as const;
  const outcome = await ref.ask(message, { needsRoom: !areAccepted });
  if (outcome.kind !== "replied") return unreplied(outcome.kind);
  if (outcome.reply.kind !== "done") return "outrun";
  const record = recordOf(outcome.snapshot, { nowMs: clock.wallMs(), queues });
  return record === undefined ? "outrun" : { kind: "merged", record, how: MERGED[gate.mode] };
}

/** A crashed actor is restarted and may be given the message again: no one can say yet, as after a deadline. */
function unreplied(kind: Exclude<AskOutcome<never>["kind"], "replied">): "outrun" | "busy" {
  if (kind === "missing") return "outrun";
  if (kind === "busy") return "busy";
  throw new Fault("job.submit", "timeout", {
    message: `could not reach the key's record or its job: ${kind}`,
  });
}
