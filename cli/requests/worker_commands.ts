/**
 * The command that shows remote workers.
 * @module
 */
import type { Worker, WorkerList } from "../../sdk/typescript/client/api_types.ts";
import type { Commands } from "../command.ts";
import { table } from "../table.ts";
import { failedAttempts, failingWorkers, workersOnProbation } from "./worker_failures.ts";

export const WORKER_COMMANDS: Commands = {
  "workers": {
    summary: "list the connected workers, their running jobs, and jobs that wait without a worker",
    examples: ["workers"],
    request: () => ({ path: "/workers", show: (answer) => workerTables(answer as WorkerList) }),
  },
};

function workerTables({ workers, unserved, unservedLimit, unreachable }: WorkerList): string {
  const parts = [
    workers.length === 0
      ? "No worker is connected. A key with namespaces sees only the workers of its team."
      : table(
        workers.map(workerRow),
        ["WORKER", "STATE", "HOST", "SDK", "RUNNING", "HANDLERS", "QUEUES", "FAILED"],
      ),
  ];
  const running = workers.flatMap((worker) =>
    worker.jobs.map((job) => [job.id, job.name, job.queue, job.startedAt, workerName(worker)])
  );
  if (running.length > 0) {
    parts.push(table(running, ["RUNNING JOB", "NAME", "QUEUE", "STARTED", "WORKER"]));
  }
  if (unserved.length > 0) {
    const rows = unserved.map(({ name, queue, waiting }) => [name, queue, String(waiting)]);
    parts.push(table(rows, ["NO WORKER FOR", "QUEUE", "WAITING"]));
  }
  if (unservedLimit !== undefined) {
    parts.push(
      `Only the first ${unservedLimit} pairs of name and queue were checked for jobs without a worker.`,
    );
  }
  if (unreachable.length > 0) {
    parts.push(`Some running jobs are missing: no answer from node ${unreachable.join(", ")}.`);
  }
  return [...parts, ...workersOnProbation(workers), ...failingWorkers(workers)].join("\n\n");
}

function workerRow(worker: Worker): string[] {
  const { host, sdk, running, concurrency, handlers, queues } = worker;
  return [
    workerName(worker),
    stateText(worker),
    host ?? "-",
    sdk ?? "-",
    concurrency === null ? String(running) : `${running}/${concurrency}`,
    [...handlers.map(({ name }) => name), ...worker.fallback ? ["*"] : []].join(","),
    queues?.join(",") ?? "all",
    failedAttempts(worker),
  ];
}

function stateText({ state, paused, recent }: Worker): string {
  if (state !== "working") return state;
  if (paused) return "paused";
  return recent.failing ? "working, failing" : state;
}

/** Many workers have one name, so the start of the id tells them apart. */
export function workerName({ id, name }: Pick<Worker, "id" | "name">): string {
  return name === null ? id : `${name} (${/^[0-9a-f]{8}/.exec(id)?.[0] ?? id})`;
}
