/**
 * Bulk: many submissions with few requests, each of which may be repeated.
 *
 * Intuition: a job whose id the client chose cannot be made twice. So each job without an id gets one here; when an
 * answer is lost, or says that some jobs met a full node, those are sent again, and a conflict on an id that only we
 * know tells that the job is there.
 *
 * Invariants: client.B1. Every job has exactly one fate, in the order of the jobs. client.B2. A request carries at most
 * {@link CHUNK_JOBS_MAX} jobs and, unless one job alone is larger, {@link CHUNK_CHARS_MAX} characters. client.B3. A job that
 * may have been accepted is never reported as refused.
 *
 * Not here: jobs that share a key, which have no id of their own choice (serial_batches.ts).
 * @module
 */
import { RetryAge } from "./retry_age.ts";
import {
  isIdTaken,
  isOutcomeUnknown,
  isTransient,
  type ProblemDocument,
  RefusedError,
  unknownOutcome,
} from "./failures.ts";
import type { ApiAnswer, Requester } from "./requester.ts";
import { steadyMs } from "./steady_clock.ts";

/** Jobs of one request: a few full commits of the node. */
export const CHUNK_JOBS_MAX = 1_000;
/** Characters of one request: below the API's 16 MiB, even if each takes three bytes. */
export const CHUNK_CHARS_MAX = 4 * 1024 * 1024;

/** A job as it is sent. */
export interface BulkItem {
  /** JSON, with an id. */
  readonly text: string;
  /** Default: no earlier call has tried it. */
  readonly retryAge?: RetryAge;
}

/** Why one job of many was refused. */
export type ItemProblem =
  & Pick<ProblemDocument, "status" | "title" | "detail" | "errors" | "repeatable">
  /** Of a 409: the id is not that of a job of yours. */
  & { readonly takenBy?: "others" | "handler" };

/** What became of one job: taken, refused, or `exists`: a job of ours has its id, perhaps by an earlier attempt of this call. */
export type BulkItemOutcome =
  /** `id`: that of its list, if it is an item. */
  | { readonly kind: "accepted"; readonly id?: string; readonly warnings?: readonly string[] }
  | { readonly kind: "exists"; readonly problem: ItemProblem; readonly doubtful: boolean }
  | { readonly kind: "refused"; readonly problem: ItemProblem }
  | { readonly kind: "unknown"; readonly problem: ItemProblem };

interface BulkAnswer {
  readonly jobs: readonly {
    readonly index: number;
    readonly id: string;
    readonly warnings?: readonly string[];
  }[];
  readonly errors: readonly (ItemProblem & { readonly index: number })[];
}

/**
 * Submits `items` (client.B1). Rejects as `Requester.send` does when a whole request fails, unless the node's refusal
 * leaves jobs in doubt: these are `unknown` (client.B3).
 */
export async function submitItems(
  requester: Requester,
  items: readonly BulkItem[],
  signal?: AbortSignal,
): Promise<BulkItemOutcome[]> {
  const fates: BulkItemOutcome[] = [];
  for (const chunk of chunks(items)) fates.push(...await submitChunk(requester, chunk, signal));
  return fates;
}

/** Divides `items` into requests (client.B2). */
export function* chunks(items: readonly BulkItem[]): Generator<readonly BulkItem[]> {
  let chunk: BulkItem[] = [];
  let chars = 0;
  for (const item of items) {
    const itemChars = item.text.length;
    const full = chunk.length === CHUNK_JOBS_MAX || chars + itemChars > CHUNK_CHARS_MAX;
    if (full && chunk.length > 0) {
      yield chunk;
      [chunk, chars] = [[], 0];
    }
    chunk.push(item);
    chars += itemChars;
  }
  if (chunk.length > 0) yield chunk;
}

/** One job, over all attempts of its request. */
interface Sending {
  readonly text: string;
  readonly retryAge: RetryAge;
  /** An attempt may have made it. */
  isInDoubt: boolean;
  fate?: BulkItemOutcome;
}

async function submitChunk(
  requester: Requester,
  chunk: readonly BulkItem[],
  signal: AbortSignal | undefined,
): Promise<BulkItemOutcome[]> {
  const all = chunk.map(({ text, retryAge = new RetryAge() }): Sending => ({
    text,
    retryAge,
    isInDoubt: false,
  }));
  let open = all;
  const sinceMs = steadyMs();
  for (let attempt = 1; open.length > 0; attempt++) {
    const beganMs = steadyMs();
    let answer: ApiAnswer<BulkAnswer>;
    try {
      answer = await requester.send({
        method: "POST",
        path: "/jobs",
        text: `[${open.map(({ text }) => text).join()}]`,
        repeatable: true,
        signal,
        retryAges: open.map(({ retryAge }) => retryAge),
      });
    } catch (error) {
      if (!(error instanceof RefusedError)) throw error;
      if (isInDoubt(error)) open.forEach((item) => item.isInDoubt = true);
      if (!open.some((item) => item.isInDoubt)) throw error;
      for (const item of open) item.fate = itemOutcomeOf(error.problem, item.isInDoubt);
      break;
    }
    const { body, doubtful } = answer;
    if (doubtful) open.forEach((item) => item.isInDoubt = true);
    for (const { index, ...job } of body.jobs) open[index]!.fate = { kind: "accepted", ...job };
    const again: Sending[] = [];
    for (const { index, ...problem } of body.errors) {
      const item = open[index]!;
      const isFinal = !isTransient(problem.status) || problem.repeatable === false;
      if (
        isFinal || attempt >= requester.attempts && !requester.outlasts(problem.status, sinceMs)
      ) {
        item.fate = itemOutcomeOf(problem, item.isInDoubt);
      } else again.push(item);
      if (!isOutcomeUnknown(problem.status)) continue;
      item.isInDoubt = true;
      item.retryAge.start(beganMs);
    }
    open = again;
    if (body.errors.some(({ status }) => status >= 500)) await requester.checkNode(signal);
    if (open.length > 0) await requester.wait(requester.backoffMs(attempt), signal);
  }
  return all.map((item) => item.fate ?? itemOutcomeOf(UNTOLD, item.isInDoubt));
}

/** The API lists at most so many refused jobs; of the others it tells only how many they are. */
const UNTOLD: ItemProblem = {
  status: 422,
  title: "Refused",
  detail: "this job was rejected; the response lists too many rejected jobs to include its reason",
};

/** Tells whether the request may have been accepted despite this error. */
export function isInDoubt({ status, doubtful }: RefusedError): boolean {
  return doubtful || isOutcomeUnknown(status);
}

function itemOutcomeOf(problem: ItemProblem, doubtful: boolean): BulkItemOutcome {
  const { status } = problem;
  if (isIdTaken(problem)) return { kind: "exists", problem, doubtful };
  if (status === 504) return { kind: "unknown", problem };
  // Every attempt with an invalid job is refused alike; other refusals say nothing about earlier attempts.
  const isInvalid = problem !== UNTOLD && [400, 409, 413, 422].includes(status);
  return doubtful && !isInvalid
    ? { kind: "unknown", problem: unknownOutcome(status) }
    : { kind: "refused", problem };
}
