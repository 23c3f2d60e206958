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
  readonly name?: unknown;
  readonly retry?: Fields;
  readonly delay?: unknown;
  readonly expires?: unknown;
  readonly sla?: Fields;
  readonly unique?: Fields;
  readonly debounce?: Fields;
  readonly throttle?: Fields;
  readonly timeout?: unknown;
  readonly retention?: { readonly completed?: unknown; readonly failed?: unknown } | null;
}

/** What a caller may know about handlers. */
export interface KnownHandlers {
  /** The retry rules of this handler, if a node or a connected worker has it. */
  declaredRetry(name: string): RetryRules | undefined;
}

const NO_HANDLERS: KnownHandlers = { declaredRetry: () => undefined };

/** A part that whoever resolves an address on its way takes for a step through folders. */
const STEP = /(^|\/)\.\.?(\/|$)/;

/** About `job`, whose fields are at `at` in the request. */
export function jobWarnings(job: unknown, handlers = NO_HANDLERS, at = ""): readonly string[] {
  const { id, name, retry, timeout, retention, delay, expires, sla, unique, debounce, throttle } =
    (job ?? NONE) as Asked;
  const steps = typeof id === "string" && STEP.test(id);
  const any = timeout ?? retention ?? retry ?? delay ?? expires ?? sla ?? unique ?? debounce ??
    throttle;
  if (any === undefined && !steps) return NONE;
  const short = (path: string, value: unknown) => unitWarnings(at + path, value, TIMEOUT_UNIT);
  return [
    ...(steps
      ? [`${at}id: ${id} contains a . or .. path segment, which proxies may remove from URLs`]
      : []),
    ...short("timeout", timeout),
    ...short("delay", delay),
    ...short("expires", expires),
    ...short("sla.startWithin", sla?.startWithin),
    ...short("sla.finishWithin", sla?.finishWithin),
    ...short("sla.succeedWithin", sla?.succeedWithin),
    ...short("unique.window", unique?.window),
    ...short("debounce.wait", debounce?.wait),
    ...short("debounce.maxWait", debounce?.maxWait),
    ...short("throttle.every", throttle?.every),
    ...short("retry.base", retry?.base),
    ...retryMaxWarnings(`${at}retry.max`, retry?.max),
    ...unitWarnings(`${at}retention.completed`, retention?.completed, RETENTION_UNIT),
    ...unitWarnings(`${at}retention.failed`, retention?.failed, RETENTION_UNIT),
    ...(typeof name === "string" ? retryWarnings(retry, { name }, handlers) : NONE).map((text) =>
      at + text
    ),
  ];
}

/** About a change that has made a job what `spec` says. */
export function changeWarnings(
  change: unknown,
  spec: JobSpec,
  handlers: KnownHandlers,
): readonly string[] {
  return [
    ...jobWarnings(change, handlers),
    ...retryWarnings((change as Asked).retry, spec, handlers),
  ];
}

/** `given` may not be validated yet. */
function retryWarnings(
  given: unknown,
  { name, retry }: Pick<JobSpec, "name"> & Partial<JobSpec>,
  handlers: KnownHandlers,
): readonly string[] {
  const declared = given === undefined ? undefined : handlers.declaredRetry(name);
  const rules = declared && jobShape.retry.safeParse(given).data;
  const dropped = declared && rules ? droppedRules(declared, rules, retry) : NONE;
  if (dropped.length === 0) return NONE;
  return [
    `retry: a job's own rules replace all of its handler's, so this job doesn't get ${name}'s ` +
    `${dropped.join(", ")}; repeat in retry what should still apply, or add inherit: true`,
  ];
}

/** About what the fires of a schedule make; a preview may not say it. */
export function scheduleWarnings(schedule: unknown, handlers: KnownHandlers): readonly string[] {
  const { job, flow } = schedule as { readonly job?: unknown; readonly flow?: unknown };
  return flow === undefined
    ? jobWarnings(job, handlers, "job.")
    : flowWarnings(flow, handlers, "flow.");
}

/** About the jobs of a flow; the first {@link FIELD_ERRORS_MAX}. */
export function flowWarnings(flow: unknown, handlers: KnownHandlers, at = ""): readonly string[] {
  const { jobs, callback } = flow as {
    readonly jobs: readonly { readonly job: unknown }[];
    readonly callback?: unknown;
  };
  const told = jobs.flatMap(({ job }, index) =>
    jobWarnings(job, handlers, `${at}jobs[${index}].job.`)
  );
  return [...told, ...jobWarnings(callback, handlers, `${at}callback.`)].slice(0, FIELD_ERRORS_MAX);
}
