/**
 * WorkerFailures: the failed attempts of workers, for `orrery workers`.
 * @module
 */
import type { Worker } from "../../sdk/typescript/client/api_types.ts";
import { table } from "../table.ts";

export function failedAttempts({ recent }: Worker): string {
  return `${recent.failed}/${recent.attempts}`;
}

/** The failing workers, the worst first, and how to go on; nothing if there are none. */
export function failingWorkers(workers: readonly Worker[]): string[] {
  const shareOf = ({ recent }: Worker) => recent.failed / recent.attempts;
  const failing = workers.filter(({ recent }) => recent.failing)
    .sort((one, other) => shareOf(other) - shareOf(one));
  if (failing[0] === undefined) return [];
  const rows = failing.map((
    one,
  ) => [one.id, one.host ?? "-", failedAttempts(one), one.recent.lastFailedJobId ?? "-"]);
  return [
    table(rows, ["FAILING WORKER", "HOST", "FAILED IN 10 MIN", "LATEST FAILURE"]),
    `To see a worker's jobs: orrery list --worker ${failing[0].id}`,
  ];
}

/** Nothing if there are none. */
export function workersOnProbation(workers: readonly Worker[]): string[] {
  const rows = workers.flatMap(({ id, host, probation }) =>
    probation ? [[id, host ?? "-", probation.join(",")]] : []
  );
  if (rows.length === 0) return [];
  return [
    table(rows, ["ON PROBATION", "HOST", "HANDLERS"]),
    "A worker on probation gets only an occasional job of the kind that it keeps failing, until one succeeds.",
  ];
}
