/**
 * RequestWarnings: what may surprise whoever asks for a job, and is done as it was asked for all the same.
 *
 * Intuition: `timeout: 30` is 30 ms, and programs rely on it; yet people who write it mean seconds. Only who has just
 * written it can tell, so the answer says it. A request that says nothing of the kind costs a few looks.
 * @module
 */
import {
  RETENTION_UNIT,
  retryMaxWarnings,
  spanWarnings,
  TIMEOUT_UNIT,
  unitWarnings,
} from "../../runtime/duration.ts";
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

/** Who has sent a request. */
export interface Sender {
  /** Its numbers are made from typed durations, so a round one is no mistake. */
  readonly hasTypedDurations?: boolean;
}

/** Go's library sends a `time.Duration` as a number; Python's sends text. */
export function senderOf({ headers }: Request): Sender {
  return { hasTypedDurations: headers.get("user-agent")?.startsWith("orrery-go/") === true };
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
