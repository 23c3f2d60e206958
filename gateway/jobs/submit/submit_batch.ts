/**
 * SubmitBatch: `POST /jobs/batch`, many calls of `POST /job` in one request. The client libraries gather concurrent
 * submissions into it.
 *
 * Invariants: submit.SB1. Each submission gets the outcome, the rate limit token and the audit log line that it would
 * get from `POST /job`. submit.SB2. Submissions begin in their order, and those that share a key run one after the other.
 * submit.SB3. A `serial` batch goes a stretch at a time, and begins none after a submission that its sender may repeat.
 * Not here: the order of batches (batch_order.ts), what a stretch is (stretch.ts).
 * @module
 */
import { hasSignal } from "../../../actors/unique/spec.ts";
import { z } from "../../../deps.ts";
import type { Clock } from "../../../runtime/clock.ts";
import { Pacer } from "../../../runtime/pacer.ts";
import { prepareFingerprints } from "../../../services/jobs/submit/fingerprint.ts";
import type { Submission, SubmitOutcome } from "../../../services/jobs/service.ts";
import { type Audit, originOf } from "../../audit/audit.ts";
import type { Caller } from "../../auth/access_requirements.ts";
import { type BodyReader, JSON_TYPES, mediaType } from "../../http/body.ts";
import { addressOf } from "../../http/connection.ts";
import { invalid, Problem } from "../../http/problem.ts";
import { failureProblem, type Unexpected } from "../../http/refusals.ts";
import { checkIdempotencyKey, traceIdOf, TRACEPARENT } from "../../http/request_headers.ts";
import { retryAgeOfJobs, type RetryAges } from "../../http/retry_age.ts";
import { type Route, route, type RouteRequest } from "../../http/route.ts";
import { BATCH_SUBMISSIONS_MAX, JSON_DEPTH_MAX } from "../../limits.ts";
import { answerWarnings } from "./answer_warnings.ts";
import { jobWarnings, type Sender, senderOf } from "../../schemas/request_warnings.ts";
import { check } from "../../schemas/validate.ts";
import { jobRequestSchema } from "../job_request.ts";
import { batchResponseSchema } from "../job_responses.ts";
import { BATCH_NAME_CHARS_MAX, type BatchOrder } from "./batch_order.ts";
import { Stretch } from "./stretch.ts";
import { type SubmissionParser, submissionProblem } from "./submission_parser.ts";

/** What the route needs. */
export interface BatchDeps {
  readonly clock: Clock;
  readonly order: BatchOrder;
  readonly audit: Audit | undefined;
  readonly bodies: BodyReader;
  readonly submissions: SubmissionParser;
  readonly bodyBytesMax: number;
  readonly unexpected: Unexpected;
}

/** A serial batch begins no further stretch after this long, ms: its sender must not run into a time-out. */
const SERIAL_MS_MAX = 2_000;

const batchName = z.string().max(BATCH_NAME_CHARS_MAX).optional();

const batchOf = <Job extends z.ZodType>(job: Job) =>
  z.strictObject({
    submissions: z.array(z.strictObject({
      job,
      idempotencyKey: z.string().optional().meta({ description: "As the header of `POST /job`." }),
      token: batchName.meta({
        description: "As the header `Batch-Token` of `POST /job`; replaces that of the batch.",
      }),
      traceparent: z.string().optional().meta({
        description: "As the header of `POST /job`; defaults to that of this request.",
      }),
    })).max(BATCH_SUBMISSIONS_MAX, `must be at most ${BATCH_SUBMISSIONS_MAX} submissions`),
    serial: z.boolean().optional().meta({
      description:
        "The submissions get the outcomes and the order of calls that are made one after another. " +
        "The node may stop early, as after a 429: those without an outcome have not begun, so send them again.",
    }),
    token: batchName.meta({
      description:
        "Random text, new for each batch. With it, a unique, debounced or throttled job can be repeated safely: see `Batch-Token` of `POST /job`. " +
        "Also send it in that header, with `Retry-Age: 0`: if a proxy removes either, a serial batch stops after its first job.",
    }),
    name: batchName.meta({ description: "A unique name, for `after` of the next batch." }),
    after: batchName.meta({
      description: "The name of a batch that is not answered yet and must begin before this one.",
    }),
  });

/** Jobs are checked one by one, so that an invalid one doesn't fail the others. */
const batchSchema = batchOf(z.unknown());
let compiled: typeof batchSchema | undefined;

type Body = z.output<typeof batchSchema>;
type Item = Body["submissions"][number];
type Outcome = z.output<typeof batchResponseSchema>["outcomes"][number];

/** The route whose outcomes the submissions get. */
const ALONE = { path: "/job", action: "submitJob" };

/** `POST /jobs/batch`. */
export function batchRoute(deps: BatchDeps): Route {
  const { order } = deps;
  return route({
    method: "POST",
    path: "/jobs/batch",
    access: { scope: "write", over: "queues" },
    id: "submitBatch",
    tag: "jobs",
    summary: "Send many calls of POST /job in one request",
    description:
      "Each submission has its own idempotency key and trace, and gets the status and the " +
      "problem that `POST /job` would return. The client libraries use this route for " +
      "concurrent calls. To import a large number of jobs, use `POST /jobs`.",
    headers: { "Retry-Age": retryAgeOfJobs(deps.clock), traceparent: TRACEPARENT },
    rawBody: { schema: batchOf(jobRequestSchema), types: JSON_TYPES, isCompared: true },
    responses: {
      200: { description: "The outcome of each submission, in order", schema: batchResponseSchema },
    },
    handle: async (request, caller) => {
      const body = await readBody(request, deps);
      if (body instanceof Problem) return body;
      const pacer = new Pacer(deps.clock);
      const keyed = body.submissions.filter((item) => item.idempotencyKey !== undefined);
      const preparing = prepareFingerprints(keyed.map(({ job }) => job), pacer);
      if (preparing !== undefined) await preparing;
      const isInTurn = body.after === undefined || order.hasBegun(body.after);
      if (isInTurn !== true && !await isInTurn) return { outcomes: [], early: true as const };
      const { traceparent: traceId, "Retry-Age": ageOf } = request.headers;
      const batch = new Batch(deps, { request, caller, traceId, ageOf, pacer, token: body.token });
      if (body.serial) {
        const most = knowsRepetitions(request.raw.headers, body) ? Infinity : 1;
        return { outcomes: await batch.submitSerially(body.submissions.slice(0, most)) };
      }
      let refusal: Problem | null = null;
      for (let at = 0; at < body.submissions.length; at++) {
        // The request itself has paid for the first one. None gets ahead of one that was over the rate limit.
        if (at > 0 && refusal === null) {
          const checked = caller.recheck();
          refusal = checked instanceof Promise ? await checked : checked;
        }
        batch.add(body.submissions[at]!, refusal);
        const pause = pacer.pause();
        if (pause !== undefined) await pause;
      }
      const outcomes = batch.submit();
      if (body.name !== undefined && refusal === null) order.begun(body.name);
      return { outcomes: await outcomes };
    },
  });
}

/** False: the repetition of a job would pass for a new one, behind a proxy that removes headers. */
function knowsRepetitions(headers: Headers, { token }: Body): boolean {
  return token === undefined || headers.has("batch-token") && headers.has("retry-age");
}

async function readBody(
  request: RouteRequest,
  { bodies, bodyBytesMax }: BatchDeps,
): Promise<Body | Problem> {
  const type = mediaType(request.raw.headers, JSON_TYPES);
  if (type instanceof Problem) return type;
  if (request.raw.headers.has("idempotency-key")) {
    const message = "only applies to a single job: give each submission an idempotencyKey instead";
    return invalid([{ path: "Idempotency-Key", message }]);
  }
  const body = await bodies.json(request, {
    bytesMax: bodyBytesMax,
    hasPayload: true,
    // A job is three levels deeper here than in a request of its own.
    depthMax: JSON_DEPTH_MAX + 3,
  });
  if (body instanceof Problem) return body;
  const refusal = request.misplaced?.refusal(body.value);
  if (refusal) return refusal;
  const checked = check(compiled ??= z.compile(batchSchema), body.value);
  return checked.ok ? checked.value : invalid(checked.errors);
}

/** A valid submission, and where its outcome belongs. */
interface Entry {
  readonly at: number;
  readonly submission: Submission;
  readonly warnings: readonly string[];
  /** Those that are submitted together with it. */
  readonly group: Entry[];
  /** Those with the same unique, debounce or throttle key that are submitted when it is answered. */
  readonly followers: Entry[];
}

function hasSignalIn({ submission: { naming } }: Entry): boolean {
  return naming.kind === "gated" && hasSignal(naming.gate);
}

/** The submissions of one request. */
class Batch {
  readonly #outcomes: (Outcome | undefined)[] = [];
  /** Those that follow no other. */
  readonly #leading: Entry[] = [];
  readonly #latestOfKey = new Map<string, Entry>();
  readonly #sender: Sender;
  #unanswered = 0;

  constructor(
    private readonly deps: BatchDeps,
    private readonly asked: {
      readonly request: RouteRequest;
      readonly caller: Caller;
      readonly traceId: string | null;
      readonly ageOf: RetryAges;
      readonly pacer: Pacer;
      readonly token: string | undefined;
    },
  ) {
    this.#sender = senderOf(asked.request.raw);
  }

  /** Takes the next item; `refusal`: why it may not be submitted. */
  add(item: Item, refusal: Problem | null): void {
    this.#add(item, refusal ?? this.#parseNext(item));
  }

  /** In place of `add` and `submit`. Resolves with the outcomes of the first items, at least one (submit.SB3). */
  async submitSerially(items: readonly Item[]): Promise<Outcome[]> {
    const { clock } = this.deps;
    for (const untilMs = clock.monotonicMs() + SERIAL_MS_MAX;;) {
      const from = this.#outcomes.length;
      await this.#addStretch(items);
      const outcomes = await this.submit();
      const mayBeRepeated = outcomes.slice(from).some(({ status }) =>
        status === 429 || status >= 500
      );
      if (mayBeRepeated || outcomes.length === items.length || clock.monotonicMs() >= untilMs) {
        return outcomes;
      }
    }
  }

  async #addStretch(items: readonly Item[]): Promise<void> {
    const { caller, pacer } = this.asked;
    const stretch = new Stretch(caller.jobs);
    for (let at = this.#outcomes.length; at < items.length; at++) {
      // One that doesn't fit is parsed again in its turn, because that sets its time.
      const submission = this.#parseNext(items[at]!);
      if (!(submission instanceof Problem) && !stretch.takes(submission)) return;
      const checked = at === 0 ? null : caller.recheck();
      const refusal = checked instanceof Promise ? await checked : checked;
      this.#add(items[at]!, refusal ?? submission);
      if (refusal !== null) return;
      const pause = pacer.pause();
      if (pause !== undefined) await pause;
    }
  }

  #add(item: Item, submission: Submission | Problem): void {
    if (submission instanceof Problem) return void this.#outcomes.push(this.#refused(submission));
    const at = this.#outcomes.push(undefined) - 1;
    const warnings = jobWarnings(item.job, this.#sender);
    this.#unanswered++;
    const { naming } = submission;
    // Otherwise any of them could be the last one, whose payload a debounced job gets (submit.SB2).
    const gate = naming.kind === "gated" ? naming.gate : undefined;
    const before = gate && this.#latestOfKey.get(gate.key);
    // Signals go together, because they keep their order by themselves, and stop at a failure (submit.KL1).
    const isBeside = hasSignal(gate) && before !== undefined && hasSignalIn(before);
    const group = isBeside ? before.group : before?.followers ?? this.#leading;
    const entry = { at, submission, warnings, group, followers: [] };
    group.push(entry);
    if (gate) this.#latestOfKey.set(gate.key, entry);
  }

  /** Submits what was added, and resolves with the outcome of each item (submit.SB1). */
  submit(): Promise<Outcome[]> {
    this.#latestOfKey.clear();
    return new Promise((resolve) => {
      const finish = () => resolve(this.#outcomes as Outcome[]);
      if (this.#unanswered === 0) finish();
      else this.#send(this.#leading.splice(0), finish);
    });
  }

  #send(entries: readonly Entry[], finish: () => void): void {
    this.asked.caller.jobs.submitAll(entries.map(({ submission }) => submission), (at, result) => {
      const { at: place, warnings, followers } = entries[at]!;
      this.#outcomes[place] = result instanceof Error
        ? this.#refused(this.#failure(result))
        : "record" in result
        ? this.#accepted(result, answerWarnings(result, warnings))
        : this.#refused(submissionProblem(result));
      // Not from within this call: a long chain of refusals would overflow the stack.
      if (followers.length > 0) void Promise.resolve().then(() => this.#send(followers, finish));
      if (--this.#unanswered === 0) finish();
    });
  }

  #parseNext({ job, idempotencyKey: key, token, traceparent }: Item): Submission | Problem {
    const idempotencyKey = checkIdempotencyKey(key ?? null);
    if (idempotencyKey instanceof Problem) return idempotencyKey;
    const traceId = traceIdOf(traceparent ?? null);
    try {
      const submission = this.deps.submissions.parse(job, {
        idempotencyKey,
        token: token ?? (this.asked.token && `${this.asked.token}.${this.#outcomes.length}`),
        isInBatch: true,
        ageS: this.asked.ageOf(this.#outcomes.length),
        traceId: traceId ?? this.asked.traceId,
        caller: this.asked.caller.principal,
      });
      const hasTrace = traceparent !== undefined && traceId !== null;
      return hasTrace && !(submission instanceof Problem)
        ? { ...submission, traceparent }
        : submission;
    } catch (error) {
      return this.#failure(error);
    }
  }

  #failure(error: unknown): Problem {
    return failureProblem(error, { where: "POST /jobs/batch", unexpected: this.deps.unexpected });
  }

  #accepted(
    outcome: Extract<SubmitOutcome, { readonly record: unknown }>,
    warnings: readonly string[],
  ): Outcome {
    const { kind, record: { id } } = outcome;
    const told: Outcome = { status: kind === "accepted" || kind === "merged" ? 202 : 200, id };
    if (outcome.kind === "merged") told.deduplicated = outcome.how;
    if (kind === "kept") told.deduplicated = kind;
    if (warnings.length > 0) told.warnings = [...warnings];
    if (this.deps.audit?.isOn) {
      this.#audit({ target: `${ALONE.path}/${encodeURIComponent(id)}`, status: told.status });
    }
    return told;
  }

  #refused(problem: Problem): Outcome {
    const { status, kind, retryAfterS } = problem;
    this.#audit({ target: ALONE.path, status, problem: kind });
    const document = problem.document(ALONE.path) as NonNullable<Outcome["problem"]>;
    return { status, problem: document, ...(retryAfterS !== undefined && { retryAfterS }) };
  }

  #audit(facts: { target: string; status: number; problem?: string }): void {
    const { request: { raw, context }, caller: { principal } } = this.asked;
    this.deps.audit?.record({
      who: principal.name,
      ...(principal.person && { subject: principal.person.subject }),
      action: ALONE.action,
      ...facts,
      ...originOf(raw.headers, addressOf(context)),
    });
  }
}
