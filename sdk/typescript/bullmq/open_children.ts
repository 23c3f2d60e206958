/**
 * OpenChildren: what a parent still waits for, right now.
 *
 * Intuition: in BullMQ a child and its parent change together. Here the flow hears of a child's end a moment later, so
 * the children that it takes for open are read themselves.
 * @module
 */
import type { Job as StoredJob } from "../client.ts";
import { briefly, type Child, childrenOf, KEY, kindOf, only } from "./children.ts";
import { withCode } from "./coded_errors.ts";
import { ErrorCode } from "./constants.ts";
import { UnrecoverableError } from "./errors.ts";
import type { Link } from "./link.ts";
import { nextRun } from "./next_runs.ts";
import { shownIdOf } from "./names.ts";
import { unless } from "./unless.ts";

/** With more open children, a getter takes the flow's word. */
const CHECKED_MAX = 16;

/** Its children, once their flows know of those that had ended before this call. */
export async function currentChildren(link: Link, job: StoredJob | undefined): Promise<Child[]> {
  let children = await childrenOf(link, job);
  const open = only("unprocessed", children);
  if (open.length > CHECKED_MAX) return children;
  const kinds = await Promise.all(open.map((child) => kindNow(link, child)));
  const ended = open.filter((_, at) => kinds[at] !== "unprocessed").map(({ key }) => key);
  if (ended.length === 0) return children;
  await briefly(async () => {
    children = await childrenOf(link, job);
    return !only("unprocessed", children).some(({ key }) => ended.includes(key));
  });
  return children;
}

/** The job, once it has moved on if its last child had ended before this call. */
export async function currentJob(
  link: Link,
  id: string | undefined,
): Promise<StoredJob | undefined> {
  let job = await link.find(id) ?? await nextRun(link, id);
  if (!job?.upfront?.waiting) return job;
  // The key may not reach the children's queues.
  const children = await unless(403, currentChildren(link, job)) ?? [];
  if (children.length > 0 && only("unprocessed", children).length === 0) {
    await briefly(async () => !(job = await link.find(id))?.upfront?.waiting);
  }
  return job;
}

/** Of a job that has started. False if its only flow is the one that made it, and that has waited for all. */
export function mayHaveOpenChildren({ upfront, metadata }: StoredJob): boolean {
  return !!upfront && (upfront.early || upfront.flows.length > (metadata?.[KEY] ? 1 : 0));
}

/** BullMQ's error for a job that can't complete because of its children; undefined: it can. */
export async function whyNoCompletion(link: Link, storedId: string): Promise<Error | undefined> {
  const id = shownIdOf(link.queue, storedId);
  let hasFailed = false;
  for (const child of await childrenOf(link, await link.read(storedId))) {
    const kind = child.kind === "unprocessed" ? await kindNow(link, child) : child.kind;
    if (kind === "unprocessed") {
      const message = `Job ${id} has pending dependencies. moveToFinished`;
      return withCode(ErrorCode.JobPendingChildren, new Error(message));
    }
    hasFailed ||= kind === "failed";
  }
  return hasFailed ? failedChildError(id, "moveToFinished") : undefined;
}

export function failedChildError(id: string, command: string): Error {
  const message = `Cannot complete job ${id} because it has at least one failed child. ${command}`;
  return withCode(ErrorCode.JobHasFailedChildren, new UnrecoverableError(message));
}

async function kindNow(link: Link, { storedId, opts }: Child) {
  const job = await link.read(storedId);
  return job && kindOf({ state: job.state, deleted: false }, opts);
}
