/**
 * RequestWarnings: what may surprise whoever asks for a job, and is done as it was asked for all the same.
 *
 * Intuition: `timeout: 30` is 30 ms, and programs rely on it; yet people who write it mean seconds. Only who has just
 * written it can tell, so the answer says it. A request that says nothing of the kind costs three looks.
 * @module
 */
import { RETENTION_UNIT, TIMEOUT_UNIT, unitWarnings } from "../../runtime/duration.ts";
import { FIELD_ERRORS_MAX } from "../limits.ts";

const NONE: readonly string[] = [];

/** A request as it was sent, with what people wrote. */
interface Asked {
  readonly id?: unknown;
  readonly timeout?: unknown;
  readonly retention?: { readonly completed?: unknown; readonly failed?: unknown } | null;
}

/** A part that whoever resolves an address on its way takes for a step through folders. */
const STEP = /(^|\/)\.\.?(\/|$)/;

/** About `job`, whose fields are at `at` in the request. */
export function jobWarnings(job: unknown, at = ""): readonly string[] {
  const { id, timeout, retention } = (job ?? NONE) as Asked;
  const steps = typeof id === "string" && STEP.test(id);
  if (timeout === undefined && retention === undefined && !steps) return NONE;
  return [
    ...(steps
      ? [`${at}id: ${id} contains a . or .. path segment, which proxies may remove from URLs`]
      : []),
    ...unitWarnings(`${at}timeout`, timeout, TIMEOUT_UNIT),
    ...unitWarnings(`${at}retention.completed`, retention?.completed, RETENTION_UNIT),
    ...unitWarnings(`${at}retention.failed`, retention?.failed, RETENTION_UNIT),
  ];
}

/** About what the fires of a schedule make; a preview may not say it. */
export function scheduleWarnings(schedule: unknown): readonly string[] {
  const { job, flow } = schedule as { readonly job?: unknown; readonly flow?: unknown };
  return flow === undefined ? jobWarnings(job, "job.") : flowWarnings(flow, "flow.");
}

/** About the jobs of a flow; the first {@link FIELD_ERRORS_MAX}. */
export function flowWarnings(flow: unknown, at = ""): readonly string[] {
  const { jobs, callback } = flow as {
    readonly jobs: readonly { readonly job: unknown }[];
    readonly callback?: unknown;
  };
  const told = jobs.flatMap(({ job }, index) => jobWarnings(job, `${at}jobs[${index}].job.`));
  return [...told, ...jobWarnings(callback, `${at}callback.`)].slice(0, FIELD_ERRORS_MAX);
}
