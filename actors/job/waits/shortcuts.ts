/**
 * Shortcuts: what a job tells the runtime about its children, so that their way needs fewer reads and commits.
 * @module
 */
import type { Draft } from "../../../runtime/snapshot.ts";
import { JOB_KIND } from "../codec.ts";
import type { JobMessage } from "../messages.ts";
import type { JobState } from "../state.ts";
import { isChildId } from "../submitting/child_ids.ts";
import { CHILD_OUTBOX } from "./outbox.ts";

/** The messages that create a child for the first time (waits.W7). A repair creates one again. */
const CREATING: ReadonlySet<JobMessage["kind"]> = new Set(["ended", "wait", "fill"] as const);

/** See `Behaviour.insertsNewId`. An entry of the outbox is named after the change that makes it. */
export function insertsNewId(message: JobMessage, { id, kind }: Draft): boolean {
  if (kind === CHILD_OUTBOX.kind) return true;
  return kind === JOB_KIND && CREATING.has(message.kind) && isChildId(id);
}

/** Tells whether the end of a child will come for the job, which is likely to be soon. */
export function awaitsChild({ waits }: JobState): boolean {
  return waits?.open.some(({ child }) => child !== undefined) ?? false;
}
