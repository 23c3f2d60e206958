/**
 * Names of keys, and which jobs are theirs.
 * @module
 */
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import { decodeJob, isPurged, JOB_KIND } from "../job/codec.ts";
import { isWindingDown } from "../job/waits/winding_down.ts";
import type { DedupRule } from "./spec.ts";

/** Names a key: 44 characters, the same on every node. */
export function sharedKeyHash({ mode, key }: Pick<DedupRule, "mode" | "key">): string {
  return mode[0] + sha256(key, "base64url");
}

/** False for an id of the user's own. */
export function isNamedAfterKey(jobId: string, hash: string): boolean {
  return jobId.startsWith(`${hash}@`);
}

/** The name of the unique key after which the job is named; undefined: there is none. */
export function uniqueHashIn(jobId: string): string | undefined {
  return /^u[\w-]{43}(?=@)/.exec(jobId)?.[0];
}

/** Tells whether the job has yet to end or to wind down. One that can't be read holds nothing. */
export function isAtWork(job: Snapshot | undefined): boolean {
  const state = job && !isPurged(job) ? ifReadable(() => decodeJob(job)) : undefined;
  return state !== undefined && (state.finishedAtMs === null || isWindingDown(state));
}

/** Tells whether the job was submitted with this key. An id of the user's own may have gone to another job since. */
export function isOfKey(job: Snapshot, hash: string): boolean {
  if (isNamedAfterKey(job.id, hash)) return true;
  const key = job.kind === JOB_KIND ? decodeJob(job).spec.uniqueKey : undefined;
  return key !== undefined && sharedKeyHash({ mode: "unique", key }) === hash;
}
