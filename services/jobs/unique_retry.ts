/**
 * UniqueRetry: a finished job takes its unique key back before it is retried by hand (unique.Q1, unique.Q7), and an
 * undo takes that of its caller (unique.Q13).
 * @module
 */
import { decodeJob } from "../../actors/job/codec.ts";
import { refusalOfRetry } from "../../actors/job/commands/retry.ts";
import type { OnBehalfOf } from "../../actors/job/messages.ts";
import { isOwn, ownJob } from "../../actors/job/ownership.ts";
import type { JobState } from "../../actors/job/state.ts";
import { isUndoId } from "../../actors/job/submitting/child_ids.ts";
import {
  isPassingOn,
  KEEPS_SIGNALS,
  keepsSignals,
} from "../../actors/job/waits/key_signal_state.ts";
import { isWindingDown } from "../../actors/job/waits/winding_down.ts";
import {
  draftOfUniqueKey,
  UNIQUE_KEY_KIND,
  uniqueKeyId,
  type UniqueKeyMessage,
  type UniqueKeyReply,
} from "../../actors/unique/behaviour.ts";
import { holds, type KeyHolder } from "../../actors/unique/dedup_rule.ts";
import { isAtWork } from "../../actors/unique/names_driver.ts";
import { passOnSignals } from "../../actors/unique/successor_driver.ts";
import { delay } from "../../runtime/async.ts";
import { actorId, isActorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { CommandOutcome, RetryOptions, Unmet } from "./requests.ts";
import {
  BUSY_MS_MAX,
  BUSY_PAUSE_MS,
  readSharedKey,
  type SharedKeyDeps,
  type SharedKeyState,
  storedKey,
} from "./submit/shared_key.ts";
import { heldHashOf } from "./submit/unique_ids.ts";

const TAKEN = { general: "another job holds its unique key", isTemporary: true } as const;

/** The condition to send the retry with, or why it must not be sent. */
type Clearance = { readonly ifVersion?: number } | CommandOutcome;

/** Does nothing for a job without a unique key. Rejects with `Fault`. */
export async function retakeUniqueKey(
  deps: SharedKeyDeps,
  id: string,
  terms: RetryOptions,
): Promise<Clearance> {
  if (terms.acceptChange || !isActorId(id)) return {};
  const spec = ownJob(await deps.system.read(id), {})?.spec;
  const hash = spec && heldHashOf(id, spec);
  if (hash === undefined) return {};
  const endMs = deps.clock.wallMs() + BUSY_MS_MAX;
  do {
    const clearance = await tryRetake(deps, { id, hash }, terms);
    if (clearance !== undefined) return clearance;
    await delay(BUSY_PAUSE_MS, { clock: deps.clock });
  } while (deps.clock.wallMs() < endMs);
  return { kind: "busy" };
}

/** For a dry run: foresees the refusals of retries, including those because of a job that it has let pass. */
export function uniqueKeyForecast(
  system: Pick<SharedKeyDeps["system"], "read">,
  { onBehalfOf = {}, nowMs }: Pick<RetryOptions, "onBehalfOf"> & { readonly nowMs: number },
): (id: string, job: JobState) => Promise<Unmet | undefined> {
  const retried = new Map<string, string>();
  return async (id, { state, finishedAtMs, spec }) => {
    const hash = heldHashOf(id, spec);
    if (hash === undefined || finishedAtMs === null) return undefined;
    const why = retried.has(hash)
      ? `its unique key would be held by job ${retried.get(hash)}`
      : whyTaken(await storedKey(system, { hash, onBehalfOf: {} }), { id, onBehalfOf, nowMs });
    if (why !== null) return { kind: "refused", state, why, ...TAKEN };
    retried.set(hash, id);
    return undefined;
  };
}

/** Undefined: another request was faster, or the key didn't answer. */
async function tryRetake(
  deps: SharedKeyDeps,
  { id, hash }: { readonly id: string; readonly hash: string },
  { onBehalfOf = {}, ...wish }: RetryOptions,
): Promise<Clearance | undefined> {
  const key = await readSharedKey(deps, { hash, onBehalfOf: {} });
  if (key === "busy") return undefined;
  const snapshot = await deps.system.read(actorId(id));
  if (snapshot === undefined) return { kind: "missing" };
  const job = ownJob(snapshot, onBehalfOf);
  const cleared = { ifVersion: snapshot.version };
  // The job gives its own reason, unless it is held: then it has kept its key.
  if (job === undefined || refusalOfRetry(job, wish) !== undefined) return cleared;
  if (heldHashOf(id, job.spec) !== hash) return cleared;
  const why = whyTaken(key, { id, onBehalfOf, nowMs: deps.clock.wallMs() });
  if (why !== null) return { kind: "refused", state: job.state, why, ...TAKEN };
  if (keepsSignals(job) && key.read.instead !== id) { // (waits.KS2)
    return void await passOnSignals(deps.system, snapshot.id, deps.clock.wallMs());
  }
  return await readmit(deps, snapshot, { hash, key }) ? cleared : undefined;
}

/** A job that has outlasted its window no longer holds the key, but a retry doesn't run beside it either. */
function whyTaken(
  { holder, job: snapshot, undo }: SharedKeyState,
  { id, onBehalfOf, nowMs }: {
    readonly id: string;
    readonly onBehalfOf: OnBehalfOf;
    readonly nowMs: number;
  },
): string | null {
  const nameOf = (one: Snapshot) =>
    isOwn(decodeJob(one), onBehalfOf) ? `job ${one.id}` : "a job in another namespace";
  const isUndo = isUndoId(id);
  const atWork = [undo, isUndo ? snapshot : null].find((one) =>
    one && one.id !== id && isAtWork(one)
  );
  if (atWork) {
    return `its ${isUndo ? "caller's " : ""}unique key is held by ${nameOf(atWork)}: ` +
      "retry this job when that one has ended, with its undos and children";
  }
  if (snapshot === null) return null;
  const job = decodeJob(snapshot);
  if (snapshot.id === id) {
    // For its signals, it is shown as the holder even if it has ended before the key was free.
    const isBehind = holder?.after !== undefined && job.startedAtMs === null && keepsSignals(job);
    return isBehind
      ? "its unique key is held by the job before it: wait for that job's undos and children to end"
      : null;
  }
  const who = nameOf(snapshot);
  if (job.finishedAtMs === null) {
    return `its unique key is held by ${who}: wait for that job to finish, or cancel it`;
  }
  if (isWindingDown(job)) {
    return `its unique key is held by ${who}: wait for that job's undos and children to end`;
  }
  if (isPassingOn(job)) {
    return `its unique key is going to a new job with the unread signals of ${who}`;
  }
  if (isUndo) return null;
  if (keepsSignals(job)) return `${who} ${KEEPS_SIGNALS}`;
  return holds({ holder, job }, nowMs)
    ? `its unique key is held by ${who}, which has completed: wait for the end of its window`
    : null;
}

async function readmit(
  { system, clock }: SharedKeyDeps,
  job: Snapshot,
  { hash, key: { exists, read, holder: last } }: {
    readonly hash: string;
    readonly key: SharedKeyState;
  },
): Promise<boolean> {
  const nowMs = clock.wallMs();
  const keeper = uniqueKeyId(hash);
  if (!exists) await system.create(draftOfUniqueKey(keeper, nowMs));
  const holder = isUndoId(job.id) ? besideHolder(job, last, nowMs) : asHolder(job, last, nowMs);
  const outcome = await system.ref<UniqueKeyMessage, UniqueKeyReply>(UNIQUE_KEY_KIND, keeper)
    .ask({ kind: "readmit", ...read, holder });
  return outcome.kind === "replied" && outcome.reply.kind === "admitted";
}

/** The last holder has ended, so it no longer waits for anything (unique.Q13). */
function besideHolder(
  { id: jobId, version }: Snapshot,
  last: KeyHolder | null,
  nowMs: number,
): KeyHolder {
  const { after: _, stage: _stage, ...holder }: KeyHolder = last ??
    { jobId, dueAtMs: nowMs, untilMs: null, keptToMs: nowMs };
  return { ...holder, undo: { jobId, version, atMs: nowMs } };
}

/** The job keeps its window while that lasts; otherwise it holds the key until it has finished. */
function asHolder(job: Snapshot, last: KeyHolder | null, nowMs: number): KeyHolder {
  const { id: jobId, version: retriedVersion } = job;
  const untilMs = last?.jobId === jobId && (last.untilMs ?? 0) > nowMs ? last.untilMs : null;
  const takesSignals = decodeJob(job).keySignals !== undefined ||
    last?.jobId === jobId && last.takesSignals; // (unique.Q9)
  return {
    jobId,
    dueAtMs: nowMs,
    untilMs,
    keptToMs: untilMs ?? nowMs,
    retriedVersion,
    ...(takesSignals && { takesSignals }),
  };
}
