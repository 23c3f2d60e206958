/**
 * HistoryCommand: the last hour, day or week in a terminal.
 * @module
 */
import type { HistoryGroup, JobHistory, JobStats } from "../../sdk/typescript/client/api_types.ts";
import { queryText, type RequestCommand } from "../command.ts";
import { paragraph, spanText, table } from "../table.ts";

const BARS = "·▁▂▃▄▅▆▇█";
const COLUMNS = ["COMPLETED", "FAILED", "RETRIED", "RUN P50", "RUN P95", "LAG P95"];

/** `orrery history`. */
export const HISTORY_COMMAND: RequestCommand = {
  takes: "[hour|day|week]",
  summary: "show throughput, failures, run times and start lag of the last hour, day or week",
  options: ["name", "queue", "by"],
  meanings: { queue: "only jobs in this queue" },
  examples: ["history", "history week --name send-mail --by queue"],
  request: ([range = "hour"], { name, queue, by = "name" }) => ({
    path: `/history${queryText({ range, name, queue, by })}`,
    show: (answer) => historyText(answer as unknown as JobHistory, { range, by }),
  }),
};

function historyText(
  { from, step, total, points, groups }: JobHistory,
  { range, by }: { readonly range: string; readonly by: string },
): string {
  if (groups.length === 0) return `no job has started or ended in the last ${range}`;
  const line = (label: string, of: (point: JobStats) => number) =>
    label.padEnd(11) + sparkline(points.map(of));
  const rows = groups.map((group) => [group.key ?? "(others)", ...cells(group)]);
  if (rows.length > 1) rows.push(["(all)", ...cells({ total })]);
  return [
    `since ${from}, in steps of ${spanText(step)}`,
    line("completed", ({ completed }) => completed),
    line("failed", ({ failed }) => failed),
    line("run p95", ({ runTime }) => runTime?.p95 ?? 0),
    line("lag p95", ({ lag }) => lag?.p95 ?? 0),
    "",
    table(rows, [by.toUpperCase(), ...COLUMNS, "P50 BEFORE", "P50 NOW"]),
    ...groups.flatMap(slowerLines),
  ].join("\n");
}

function slowerLines({ key, runTimeChange }: HistoryGroup): string[] {
  if (!runTimeChange?.slower) return [];
  const { since, recent, before } = runTimeChange;
  const medians = `${spanText(recent.p50)} instead of ${spanText(before.p50)}`;
  return [paragraph(`${key} is slower since ${since}: ${medians}`, 2)];
}

function cells(
  { total, runTimeChange: change }: Pick<HistoryGroup, "total" | "runTimeChange">,
): string[] {
  const { completed, failed, retried, runTime, lag } = total;
  const medians = [change?.before.p50, change?.recent.p50];
  const spans = [runTime?.p50, runTime?.p95, lag?.p95, ...medians].map(spanText);
  return [...[completed, failed, retried].map(String), ...spans];
}

function sparkline(values: readonly number[]): string {
  const peak = Math.max(1, ...values);
  return values.map((value) => BARS[Math.ceil(value / peak * (BARS.length - 1))]).join("");
}
