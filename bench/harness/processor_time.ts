/**
 * ProcessorTime: what processes have used, as Linux counts it. Runs under Deno and Bun.
 *
 * @module
 */
import { existsSync, readFileSync } from "node:fs";

/** The unit of Linux's process times on all common machines. */
const TICK_MS = 10;

/** User and system time of all threads of the process `pid` and its children, ms; NaN on other systems. */
export function processorMs(pid: number): number {
  if (!existsSync("/proc/self/stat")) return NaN;
  const stat = textOf(`/proc/${pid}/stat`);
  // Its own times, and those of the children that have ended.
  const ticks = stat.slice(stat.lastIndexOf(")") + 2).split(" ").slice(11, 15);
  return [...ticks.map((one) => Number(one) * TICK_MS), ...childrenOf(pid).map(processorMs)]
    .reduce((sum, ms) => sum + ms, 0);
}

/** The time of its main thread alone, ms; NaN on other systems. */
export function mainThreadMs(pid: number): number {
  return parseInt(textOf(`/proc/${pid}/task/${pid}/schedstat`)) / 1e6;
}

/** The bytes that the process `pid` and its children have read and written, also from and to the system's cache. */
export function movedBytes(pid: number): number {
  const own = textOf(`/proc/${pid}/io`).match(/(?<=^[rw]char: )\d+/gm) ?? [];
  return [...own.map(Number), ...childrenOf(pid).map(movedBytes)].reduce((sum, n) => sum + n, 0);
}

function childrenOf(pid: number): number[] {
  return (textOf(`/proc/${pid}/task/${pid}/children`).match(/\d+/g) ?? []).map(Number);
}

/** Empty for a process that has just ended. */
function textOf(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
