/**
 * OldLibraries: refuses the options that a released library passes on without knowing them, and so gets wrong.
 *
 * Intuition: Python's library before 0.10.0 renames the keys in a signal's body, and sends the seconds of `cancel_after`
 * as a bare number, which means ms. Go's sends a signal without an idempotency key, so its retries would repeat it.
 * @module
 */
import type { FieldError } from "./validate.ts";

const OLD_LIBRARY = /^orrery-(python|go)\/0\.\d\./;
const UPGRADE = "Upgrade the library to 0.10.0 or later";

type Fields = Readonly<Record<string, unknown>> | null | undefined;

/** Tells whether it is Python's or Go's library before 0.10.0. `library` is a `User-Agent`, or a worker's `sdk`. */
export function isOldLibrary(library: string | null | undefined): library is string {
  return typeof library === "string" && OLD_LIBRARY.test(library);
}

/** `job` is as it was sent, and its fields are at `at` in the request. */
export function garbledOption(
  job: unknown,
  library: string | null | undefined,
  at = "",
): FieldError | undefined {
  const { signal, sla } = job as Fields ?? {};
  if (signal === undefined && sla === undefined || !isOldLibrary(library)) return undefined;
  const isPython = library.startsWith("orrery-python/");
  if (signal !== undefined) {
    const harm = isPython ? "renames the keys in its body" : "may send it twice";
    return {
      path: `${at}signal`,
      message: `can't be sent by ${library}, which ${harm}. ${UPGRADE}`,
    };
  }
  if (!isPython || typeof (sla as Fields)?.["cancelAfter"] !== "number") return undefined;
  return {
    path: `${at}sla.cancelAfter`,
    message: `${library} sends its seconds as milliseconds. ${UPGRADE}, or write it like "30s"`,
  };
}

/** For the body of `POST /flow`, as it was sent. Its form is checked already. */
export function garbledInFlow(flow: unknown, library: string | null): FieldError | undefined {
  if (!isOldLibrary(library)) return undefined;
  const { jobs, callback } = flow as { jobs: readonly { job: unknown }[]; callback?: unknown };
  return jobs.map(({ job }, at) => garbledOption(job, library, `jobs[${at}].job.`)).find(Boolean) ??
    garbledOption(callback, library, "callback.");
}

/** For a worker's declaration, likewise. */
export function garbledInWorker(worker: unknown): FieldError | undefined {
  const { sdk, handlers } = worker as { sdk?: string; handlers: readonly NonNullable<Fields>[] };
  return handlers.flatMap((handler, at) => [
    garbledOption(handler, sdk, `worker.handlers[${at}].`),
    ...[handler["schedule"]].flat()
      .map((schedule) => garbledOption(schedule, sdk, `worker.handlers[${at}].schedule.`)),
  ]).find(Boolean);
}

/** For the jobs that a worker's report submits or calls, likewise. Returns the reason to refuse it. */
export function garbledInReport(report: unknown, library: string | null): string | undefined {
  if (!isOldLibrary(library)) return undefined;
  const { call, begin = [] } = report as { call?: Fields; begin?: readonly Fields[] };
  const error = [call, ...begin].map((one) => one?.["request"])
    .map((text) => typeof text === "string" ? garbledOption(JSON.parse(text), library) : undefined)
    .find(Boolean);
  return error && `${error.path}: ${error.message}`;
}
