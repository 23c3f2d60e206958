/**
 * FailureGroups: how the command line shows them.
 * @module
 */
import type { FailureGroup, FailureGroups } from "../../sdk/typescript/client/api_types.ts";
import { type Answer, EXIT, type RunProgram } from "../command.ts";
import { connect } from "../connection.ts";
import { errorBlock, errorLine } from "../error_text.ts";
import { card, table } from "../table.ts";

const TENANTS_IN_A_LINE = 3;

export function groupTable(answer: Answer): string {
  const { failures, unlisted, pastDeadline } = answer as FailureGroups;
  const rows = failures.map((group) => {
    const { id, count, name, location, lastAt, error, silence, held } = group;
    const notes = [held && "held", silence && "silenced", ...causesOf(group)].filter(Boolean);
    const text = [...notes.map((note) => `(${note})`), errorLine(error)].join(" ");
    return [id, String(count), location ?? name, lastAt, text];
  });
  const more = unlisted !== 0 && `${unlisted} more in other groups, or still being grouped`;
  const late = pastDeadline !== undefined &&
    `${pastDeadline} cancelled by sla.cancelAfter: see orrery list --state cancelled (with the scope read, add --search JobDeadlineExceeded)`;
  return [table(rows, ["GROUP", "JOBS", "WHERE", "LAST", "ERROR"]), more, late].filter(Boolean)
    .join(
      "\n",
    );
}

export function groupCard(answer: Answer): string {
  const {
    error,
    workers,
    workerCount,
    tenants = [],
    tenantCount = 0,
    tenantSample = 0,
    ...fields
  } = answer as FailureGroup;
  const jobs = tenantSample < fields.count ? `OF THE NEWEST ${tenantSample} JOBS` : "JOBS";
  return [
    card(fields),
    counted(tenants.map((one) => [one.concurrencyKey, one.count]), tenantCount, ["TENANT", jobs]),
    counted(workers.map((one) => [one.id, one.count]), workerCount, ["WORKER", "JOBS"]),
    errorBlock(error),
  ].filter(Boolean).join("\n\n");
}

function counted(named: readonly [string, number][], all: number, heads: string[]): string {
  const rows = named.map(([name, count]) => [name, String(count)]);
  if (all > rows.length) rows.push([`and ${all - rows.length} more`, ""]);
  return table(rows, heads);
}

/** An empty inbox must not hide an outage whose jobs have attempts left. */
export function mentionRetrying(queue: string | undefined): RunProgram {
  return async (plan, world) => {
    if (plan.json) return EXIT.done;
    const { failures: [largest], unlisted } = await connect(plan, world).failures
      .list({ ...(queue && { queue }), retrying: true, limit: 1 });
    if (largest !== undefined) {
      const jobs = largest.count + unlisted;
      const wait = jobs === 1 ? "job waits" : "jobs wait";
      world.complain(`${jobs} ${wait} for a retry: add --retrying to see why`);
    }
    return EXIT.done;
  };
}

/** If all jobs belong to a few tenants, the worker is hardly the cause. */
function causesOf(group: FailureGroup): string[] {
  const { tenants = [], tenantCount = 0, tenantSample } = group;
  if (tenants.length === 0) return [workersText(group)];
  const named = tenants.slice(0, TENANTS_IN_A_LINE);
  const names = named.map(({ concurrencyKey }) => concurrencyKey).join(", ");
  const more = tenantCount > named.length ? ` and ${tenantCount - named.length} more` : "";
  const text = `${tenantCount === 1 ? "tenant" : "tenants"} ${names}${more}`;
  const areAll = named.reduce((sum, { count }) => sum + count, 0) === tenantSample;
  return areAll ? [text] : [text, workersText(group)];
}

function workersText({ workers: [first], workerCount, count }: FailureGroup): string {
  if (first === undefined) return "";
  if (workerCount > 1 && first.count <= count / 2) return `on ${workerCount} workers`;
  return `${first.count < count ? first.count : "all"} on worker ${first.id}`;
}
