/**
 * RelayHandler: makes the job that a relay was sent for: the handler `orrery.submit` (actors/job/submitting/relay.ts).
 *
 * Invariant: submit.RH1. A relay may be repeated at any point: what it has made already it knows by its id, and an item by its receipt.
 * @module
 */
import { decodeJob, JOB_KIND } from "../../../actors/job/codec.ts";
import { isItem } from "../../../actors/job/collect/list.ts";
import { invariant } from "../../../runtime/fault.ts";
import { LOG_STREAM } from "../../../actors/job/state.ts";
import { readRelayTask, type RelayTask } from "../../../actors/job/submitting/relay.ts";
import { awaitJoins, joinKeys } from "../../../actors/order/join_driver.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import { type SubmitAll, submitOne } from "./lists.ts";
import type { SubmissionDeps } from "./needs.ts";
import { OrderedSubmissions } from "./ordered_submissions.ts";
import type { JobNaming, SubmitOutcome } from "../service.ts";
import { sharedKeyHash } from "../../../actors/unique/names_driver.ts";

/** A job with an id of its own needs no other, but the claim on its key must differ from earlier ones. */
const CLAIMS = { next: (nowMs: number) => actorId(`relay-${nowMs}`) };

/** Which job there is, and whether it was made for this. */
interface Relayed {
  readonly id: string;
  readonly made: boolean;
  /** Why that job can't stand for the submission, which is to become a failed job. */
  readonly refusal?: string;
}

/** The handler. */
export function relayHandler(
  deps: SubmissionDeps,
): (ctx: unknown, payload: unknown) => Promise<Relayed> {
  const submissions = new OrderedSubmissions();
  const make = async (deps: SubmissionDeps, errand: RelayTask): Promise<Relayed> => {
    if (isItem(errand.spec)) return await collectRelayed(deps, errand, submissions);
    const earlier = await readIfMade(deps, errand);
    if (earlier !== undefined) {
      // The try that made it may have ended before it took its place.
      await joinKeys(deps, [earlier]);
      return { id: errand.id, made: true };
    }
    const outcome = await submitRelayed(deps, errand, submissions);
    const id = "record" in outcome ? outcome.record.id : outcome.id;
    const made = outcome.kind === "accepted";
    if (outcome.kind === "key-held" && outcome.unshared) {
      return { id, made, refusal: `unique.key: ${outcome.why}` };
    }
    if (!made) await logExistingJob(deps, errand, { there: id, outcome });
    return { id, made };
  };
  return async (_ctx, payload) => {
    const errand = readRelayTask(payload);
    const { after, place, atMs } = errand;
    if (after !== undefined) await awaitJoins(deps, after); // (order.RV2)
    return await make({ ...deps, reserved: place && { place, atMs } }, errand);
  };
}

/** The item's receipt tells a repetition (submit.RH1). */
async function collectRelayed(
  deps: SubmissionDeps,
  { id, spec }: RelayTask,
  submissions: OrderedSubmissions,
): Promise<{ readonly id: string; readonly made: boolean }> {
  const submitAll: SubmitAll = (one, answer) => submissions.submitAll(deps, one, answer);
  const outcome = await submitOne({ submitAll }, { spec, naming: { kind: "own", id } });
  invariant("record" in outcome, "an item with an id of its own is never refused for that id");
  return { id: outcome.record.id, made: outcome.kind === "accepted" };
}

/** (submit.RH1) */
async function readIfMade(
  { system }: SubmissionDeps,
  { id, spec, atMs }: RelayTask,
): Promise<Snapshot | undefined> {
  const there = await system.read(id);
  const isMade = there?.kind === JOB_KIND && there.createdAtMs >= atMs &&
    decodeJob(there).spec.submittedBy === spec.submittedBy;
  return isMade ? there : undefined;
}

/** A job that shares a key is called after it, and then as the errand says, unless it has an id of its own. */
function submitRelayed(
  deps: SubmissionDeps,
  { id, gate, spec }: RelayTask,
  submissions: OrderedSubmissions,
): Promise<SubmitOutcome> {
  const isOfKey = gate !== null && id.startsWith(`${sharedKeyHash(gate)}@`);
  const ids = isOfKey
    ? { next: () => actorId(id.slice(id.indexOf("@") + 1)), mayRepeat: true }
    : CLAIMS;
  const naming: JobNaming = gate === null
    ? { kind: "own", id }
    : { kind: "gated", gate, ...(!isOfKey && { id }) };
  const submitAll: SubmitAll = (one, answer) =>
    submissions.submitAll({ ...deps, ids }, one, answer);
  return submitOne({ submitAll }, { spec, naming });
}

/** Writes to the log of the submitting job. A job from SQL has none, so there it is that of the key's holder. */
async function logExistingJob(
  { system, clock }: SubmissionDeps,
  { id, gate, spec }: RelayTask,
  { there, outcome }: { readonly there: string; readonly outcome: SubmitOutcome },
): Promise<void> {
  const log = (to: ActorId, text: string) => {
    const lines = [text, ..."warning" in outcome ? [outcome.warning] : []]
      .map((line) => `${new Date(clock.wallMs()).toISOString()} ${line}`);
    return system.append({ id: to, stream: LOG_STREAM, lines });
  };
  if (spec.submittedBy !== undefined) {
    const why = gate === null || there === id
      ? "a job with this id exists"
      : `its unique key has ${there}`;
    return void await log(spec.submittedBy, `${id} was not created: ${why}`);
  }
  const rest = outcome.kind === "merged"
    ? ", and has got its payload and options"
    : outcome.kind === "kept" && spec.callOrder !== undefined
    ? ", and the payload and options of a later call"
    : outcome.kind === "kept"
    ? ". To run such a job afterwards, give it unique.onConflict: queue-one"
    : "";
  const holder = actorId(there);
  const isLogged = await log(
    holder,
    `${id} from SQL was not created: this job has its unique key${rest}`,
  );
  // Nothing else tells of a dropped job, so the relay is tried again.
  if (!isLogged && outcome.kind !== "merged") {
    throw new Error(`the log of ${holder} can't be written now`);
  }
}
