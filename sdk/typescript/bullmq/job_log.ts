/**
 * JobLog: a job's log as BullMQ shows it.
 *
 * Intuition: the node only appends to a log. So a line says where it was cleared, and every reader follows that.
 * @module
 */
import type { Job as StoredJob } from "../client.ts";
import { originOf } from "./job_fields.ts";
import type { Link } from "./link.ts";

const CLEARING = /^\[bullmq\] log cleared, lines kept: (\d+)$/;
/** Logs that 0.8.0 stored have this for an `updateData` of a started job, where BullMQ logs nothing. */
const AMENDED = "payload amended; the previous payload was ";

export function clearingLineOf(keep: number | undefined): string {
  return `[bullmq] log cleared, lines kept: ${linesOf(keep)}`;
}

/** Programs pass null, and numbers as text. */
export function linesOf(keep: number | undefined): number {
  return Math.min(Math.max(0, Math.floor(Number(keep)) || 0), Number.MAX_SAFE_INTEGER);
}

/** `count` includes the lines that the node has dropped for lack of room. */
export async function readLog(
  { client }: Link,
  { id, name, metadata }: StoredJob,
): Promise<{ logs: string[]; count: number }> {
  const all: string[] = [];
  let after = 0;
  while (true) {
    const { lines, next } = await client.job(id).logs({ after });
    if (lines.length === 0) break;
    // Each line begins with its time.
    all.push(...lines.map(({ text }) => text.slice(text.indexOf(" ") + 1)));
    after = next;
  }
  const most = linesOf(originOf(name, metadata)?.opts.keepLogs) || Infinity;
  const logs: string[] = [];
  let count = after - all.length;
  for (const line of all) {
    if (line.startsWith(AMENDED)) continue;
    const kept = CLEARING.exec(line)?.[1];
    if (kept === undefined) logs.push(line);
    count = kept === undefined ? Math.min(count + 1, most) : Math.min(count, Number(kept));
  }
  return { logs: logs.slice(Math.max(0, logs.length - count)), count };
}
