/**
 * Submission: from one parsed JSON value to what became of it as a job.
 *
 * Not here: reading bodies and writing answers (routes/), the durable part (service.ts).
 * @module
 */
import { isItem } from "../../../actors/job/collect/list.ts";
import { isClientsId, receiptKeptMs } from "../../../actors/job/collect/receipts_driver.ts";
import { errorsOfItem } from "../collect_request.ts";
import type { Clock } from "../../../runtime/clock.ts";
import { withKeyRetention } from "../../../services/jobs/submit/deduplicated_submission.ts";
import { isOfBatch } from "../../../services/jobs/submit/earlier_try.ts";
import { fingerprintsOf, namingOf } from "../../../services/jobs/submit/fingerprint.ts";
import { signalKeptMinMs } from "../../../services/jobs/submit/key_signaller.ts";
import { keySignalOf, payloadErrorsBesideSignal } from "../signal_request.ts";
import { invalid, Problem } from "../../http/problem.ts";
import { fieldProblem, keyReused } from "../../http/refusals.ts";
import { mayBeDeleted, UNDER_WAY_MS_MAX, untraceable } from "../../http/retry_age.ts";
import { whyReserved } from "../../../services/jobs/submit/job_ids.ts";
import {
  checkJobRequest,
  comparedPart,
  dedupRuleOf,
  type JobDefaults,
  type JobRequest,
  jobSpec,
  type Submitter,
  templateProblem,
} from "../job_request.ts";
import type { Naming, Submission, SubmitOutcome } from "../../../services/jobs/service.ts";

/** In hex: 64 bits. Each receipt stores them. */
const SHORT_FINGERPRINT_CHARS = 16;

const ONE_AT_A_TIME = invalid([{
  path: "schedule",
  message: "schedules are created one at a time, by POST /job or POST /schedule",
}]);

const KEY_HAS_MOVED_ON = new Problem(
  "unknown-outcome",
  "the key no longer shows whether an earlier try of this job was accepted, so it was not " +
    "submitted again: check whether it has run",
  { members: { repeatable: false } },
);

/** What a submission has beside its body. */
export interface SubmissionContext {
  readonly idempotencyKey: string | null;
  readonly traceId: string | null;
  readonly caller?: Submitter | undefined;
  /** Its `Retry-Age`. */
  readonly ageS?: number;
  /** The same for all tries of a submission. */
  readonly token?: string | undefined;
  readonly isInBatch?: boolean;
  /** False: nobody will read why it is invalid. */
  readonly isTold?: boolean;
}

/** Turns requests into submissions. */
export class SubmissionParser {
  constructor(
    private readonly clock: Pick<Clock, "wallMs">,
    private readonly defaults: JobDefaults,
  ) {}

  /** One of many; `value` is parsed JSON of bounded depth. */
  parse(value: unknown, context: SubmissionContext): Submission | Problem {
    const checked = checkJobRequest(value, context.isTold);
    if (!checked.ok) return invalid(checked.errors);
    return checked.value.schedule === undefined
      ? this.submission(checked.value, value, context)
      : ONE_AT_A_TIME;
  }

  /** A validated request for one job; `sent`: as it came. */
  submission(
    request: JobRequest,
    sent: unknown,
    { idempotencyKey, traceId, caller, ageS, token, isInBatch = false }: SubmissionContext,
  ): Submission | Problem {
    const { id } = request;
    const gate = dedupRuleOf(request);
    if (id !== undefined && idempotencyKey !== null) {
      const message = "a custom id and an Idempotency-Key can't be used together";
      return invalid([{ path: "id", message }]);
    }
    if (gate !== null && idempotencyKey !== null && request.signal === undefined) {
      const message = `${gate.mode} and an Idempotency-Key can't be used together`;
      return invalid([{ path: gate.mode, message }]);
    }
    const why = id === undefined ? null : whyReserved(id);
    if (why !== null) return invalid([{ path: "id", message: why }], "reserved");
    const prints = idempotencyKey === null ? undefined : fingerprintsOf(comparedPart(sent));
    const nowMs = this.clock.wallMs();
    const made = jobSpec(request, {
      nowMs,
      retention: this.defaults.retention,
      retryOf: this.defaults.retryOf,
      declaredRetry: this.defaults.declaredRetry,
      valueBytesMax: this.defaults.valueBytesMax,
      queueOf: this.defaults.queueOf,
      optionsOf: this.defaults.optionsOf,
      allows: this.defaults.allows,
      keyRules: this.defaults.keyRules,
      takesItems: true,
      caller,
      traceId,
      fingerprint: prints?.exact ?? null,
    });
    if (!made.ok) return templateProblem(made.errors);
    const { spec } = made;
    const triedAtMs = ageS ? nowMs - 1_000 * ageS - UNDER_WAY_MS_MAX : undefined;
    if (isItem(spec)) {
      const errors = errorsOfItem(request);
      if (errors.length > 0) return invalid(errors);
      const naming = withWaitLeftOut(namingOf(id, idempotencyKey, prints), sent);
      const isOfClient = id !== undefined && isClientsId(id);
      const named: Naming = !isOfClient ? naming : {
        ...naming,
        isOfClient,
        ...(ageS === 0 && { isFirstTry: true }),
        ...(triedAtMs !== undefined && { triedAtMs }),
      };
      const keptMs = receiptKeptMs(spec, named);
      return mayBeDeleted({ completedMs: keptMs, failedMs: keptMs }, { ageS })
        ? { spec, naming: { ...named, mayBeDeleted: true } }
        : { spec, naming: named };
    }
    if (gate?.mode === "unique" && request.signal !== undefined) {
      const signal = keySignalOf(request.signal);
      const errors = [
        ...signal.ok ? [] : signal.errors,
        ...payloadErrorsBesideSignal(spec.payload),
      ];
      if (!signal.ok || errors.length > 0) return templateProblem(errors);
      // No Idempotency-Key has a space.
      const id = idempotencyKey ?? (token ? `token ${token}` : undefined);
      const keptMs = signalKeptMinMs(spec, id);
      const isOld = mayBeDeleted({ completedMs: keptMs, failedMs: keptMs }, { ageS });
      const signalled = { ...gate, signal: { ...signal.value, ...(id !== undefined && { id }) } };
      return {
        spec,
        naming: { kind: "gated", gate: signalled, ...(isOld && { mayBeDeleted: true }) },
      };
    }
    const times = { ageS, dueInMs: spec.runAtMs - nowMs };
    const tried = gate === null || !token ? undefined : {
      token,
      mayBeLate: !ageS && (isInBatch || !isOfBatch(token)),
      firstTryMs: triedAtMs,
      mayBeDeleted: mayBeDeleted(withKeyRetention(spec, gate).retention, times),
    };
    if (gate !== null && id === undefined) {
      return { spec, naming: tried ? { kind: "gated", gate, tried } : { kind: "gated", gate } };
    }
    const naming = gate !== null && id !== undefined
      ? { kind: "gated", gate, id, ...(tried && { tried }) } as const
      : namingOf(id, idempotencyKey, prints);
    if (triedAtMs === undefined) return { spec, naming };
    const isShortLived = mayBeDeleted(spec.retention, times);
    return { spec, naming: { ...naming, triedAtMs, ...(isShortLived && { mayBeDeleted: true }) } };
  }
}

/**
 * A wait until a certain moment is shorter in each repetition of an item. A library that has the handler's definition
 * adds its size to any `collect`.
 */
function withWaitLeftOut(naming: Naming, sent: unknown): Naming {
  if (naming.kind !== "idempotent") return naming;
  const { collect, ...rest } = comparedPart(sent) as { readonly collect?: { key?: unknown } };
  const key = collect?.key;
  const { exact } = fingerprintsOf(key === undefined ? rest : { ...rest, collect: { key } });
  return { ...naming, withoutWait: exact.slice(0, SHORT_FINGERPRINT_CHARS) };
}

/** What becomes of a submission that made no job, and joined none. */
export function submissionProblem(
  outcome: Exclude<SubmitOutcome, { readonly record: unknown }>,
): Problem {
  const { id } = outcome;
  switch (outcome.kind) {
    case "key-reused":
      return keyReused({ id });
    case "untraceable":
      return outcome.hasKey ? KEY_HAS_MOVED_ON : untraceable("job", id);
    case "taken":
      return outcome.why === undefined
        ? conflict("id", "a job with this id exists", { id })
        : conflict("id", `${id} ${outcome.why}`, { id, takenBy: "others" });
    case "key-held":
      // Without `takenBy`, clients would take that job for this one.
      return outcome.unshared === undefined
        ? conflict("unique.key", `${outcome.why}: ${id}`, { id })
        : conflict(`${outcome.unshared}.key`, outcome.why, { id, takenBy: "handler" });
  }
}

function conflict(path: string, message: string, members: Readonly<Record<string, unknown>>) {
  return fieldProblem("conflict", { path, message, members });
}
