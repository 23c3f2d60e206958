/**
 * RequestWarnings: what may surprise whoever asks for a job, and is done as it was asked for all the same.
 *
 * Intuition: `timeout: 30` is 30 ms, and programs rely on it; yet people who write it mean seconds. Only who has just
 * written it can tell, so the answer says it. A request that says nothing of the kind costs a few looks.
 * @module
 */
import { droppedRules, type RetryRules } from "../../actors/job/retry_policy.ts";
import type { JobSpec } from "../../actors/job/spec.ts";
import {
  RETENTION_UNIT,
  retryMaxWarnings,
  spanWarnings,
  TIMEOUT_UNIT,
  unitWarnings,
} from "../../runtime/duration.ts";
import { jobShape } from "../jobs/job_request.ts";
import { FIELD_ERRORS_MAX } from "../limits.ts";

const NONE: readonly string[] = [];

type Fields = Readonly<Record<string, unknown>> | null;

/** A request as it was sent, with what people wrote. */
interface Asked {
  readonly id?: unknown;
  readonly retry?: Fields;
  readonly delay?: unknown;
  readonly expires?: unknown;
  readonly sla?: Fields;
  readonly unique?: Fields;
  readonly debounce?: Fields;
  readonly throttle?: Fields;
  readonly schedule?: Fields;
  readonly timeout?: unknown;
  readonly retention?: { readonly completed?: unknown; readonly failed?: unknown } | null;
}

/** What a caller may know about handlers. */
export interface KnownHandlers {
  /** The retry rules of this handler, if a node or a connected worker has it. */
  declaredRetry(name: string): RetryRules | undefined;
}

/** Who has sent a request. */
export interface Sender extends KnownHandlers {
  /** Its numbers are made from typed durations, so a round one is no mistake. */
  readonly hasTypedDurations?: boolean;
}

/** Go's library sends a `time.Duration` as a number; Python's sends text. */
export function senderOf(caller: KnownHandlers, { headers }: Request): Sender {
  if (!headers.get("user-agent")?.startsWith("orrery-go/")) return caller;
  return {
    declaredRetry: (name) => caller.declaredRetry(name),
    hasTypedDurations: true,
  };
}

/** A part that whoever resolves an address on its way takes for a step through folders. */
const STEP = /(^|\/)\.\.?(\/|$)/;

/** About `job`, whose fields are at `at` in the request. */
export function jobWarnings(job: unknown, sender: Sender, at = ""): readonly string[] {
  const {
    id,
    retry,
    timeout,
    retention,
    delay,
    expires,
    sla,
    unique,
    debounce,
    throttle,
    schedule,
  } = (job ?? NONE) as Asked;
  const steps = typeof id === "string" && STEP.test(id);
  const any = timeout ?? retention ?? retry ?? delay ?? expires ?? sla ?? unique ?? debounce ??
    throttle ?? schedule;
  if (any === undefined && !steps) return NONE;
  const ofSpan = sender.hasTypedDurations ? unitWarnings : spanWarnings;
  const long = (path: string, value: unknown) => ofSpan(at + path, value, TIMEOUT_UNIT);
  const short = (path: string, value: unknown) => unitWarnings(at + path, value, TIMEOUT_UNIT);
  return [
    ...(steps
      ? [`${at}id: ${id} contains a . or .. path segment, which proxies may remove from URLs`]
      : []),
    ...long("timeout", timeout),
    ...long("delay", delay),
    ...long("expires", expires),
    ...long("sla.startWithin", sla?.startWithin),
    ...long("sla.finishWithin", sla?.finishWithin),
    ...long("sla.succeedWithin", sla?.succeedWithin),
    ...long("sla.cancelAfter", sla?.cancelAfter),
    ...long("unique.window", unique?.window),
    ...long("schedule.every", schedule?.every),
    ...short("debounce.wait", debounce?.wait),
    ...short("debounce.maxWait", debounce?.maxWait),
    ...short("throttle.every", throttle?.every),
    ...short("retry.base", retry?.base),
    ...retryMaxWarnings(`${at}retry.max`, retry?.max),
    ...ofSpan(`${at}retention.completed`, retention?.completed, RETENTION_UNIT),
    ...ofSpan(`${at}retention.failed`, retention?.failed, RETENTION_UNIT),
  ];
}

/** About a change that has made a job what `spec` says. */
export function changeWarnings(
  change: unknown,
  spec: JobSpec,
  sender: Sender,
): readonly string[] {
  return [
    ...jobWarnings(change, sender),
    ...retryWarnings((change as Asked).retry, spec, sender),
  ];
}

/** `given` may not be validated yet. */
function retryWarnings(
  given: unknown,
  { name, retry }: JobSpec,
  sender: Sender,
): readonly string[] {
  const declared = given === undefined ? undefined : sender.declaredRetry(name);
  const rules = declared && jobShape.retry.safeParse(given).data;
  const dropped = declared && rules ? droppedRules(declared, rules, retry) : NONE;
  if (dropped.length === 0) return NONE;
  return [
    `retry: a job's own rules replace all of its handler's, so this job doesn't get ${name}'s ` +
    `${dropped.join(", ")}; repeat in retry what should still apply, or add inherit: true`,
  ];
}

/** About what the fires of a schedule make; a preview may not say it. */
export function scheduleWarnings(schedule: unknown, sender: Sender): readonly string[] {
  const { job, flow, every } = schedule as NonNullable<Fields>;
  const ofJobs = flow === undefined
    ? jobWarnings(job, sender, "job.")
    : flowWarnings(flow, sender, "flow.");
  return sender.hasTypedDurations ? ofJobs : [...spanWarnings("every", every), ...ofJobs];
}

/** About the jobs of a flow; the first {@link FIELD_ERRORS_MAX}. */
export function flowWarnings(flow: unknown, sender: Sender, at = ""): readonly string[] {
  const { jobs, callback } = flow as {
    readonly jobs: readonly { readonly job: Asked }[];
    readonly callback?: Asked;
  };
  const told = jobs.flatMap(({ job }, index) =>
    jobWarnings(job, sender, `${at}jobs[${index}].job.`)
  );
  return [...told, ...jobWarnings(callback, sender, `${at}callback.`)].slice(0, FIELD_ERRORS_MAX);
}
