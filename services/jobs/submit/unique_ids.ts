/**
 * UniqueIds: a job's unique key is in its spec, or, before 0.6.0, known only from its id. A user may choose an id of that form too, as an import of exported
 * jobs does. Such a job has no key, or it could take that of another team.
 * @module
 */
import type { JobSpec } from "../../../actors/job/spec.ts";
import { callersUniqueKey } from "../../../actors/job/submitting/callers_turns.ts";
import { isUndoId } from "../../../actors/job/submitting/child_ids.ts";
import { sharedKeyHash } from "../../../actors/unique/names_driver.ts";

/** The hash of the key, and a name that a node has generated, or SQL. */
const UNIQUE_JOB_ID = /^(u[\w-]{43})@(?:[0-9A-Za-z]{20}|s[0-9a-f]{27})$/;
const THROTTLED_JOB_ID = /^(t[\w-]{43})@/;
/** Stored as the fingerprint, which a job with an id of its own doesn't need. */
const OWN_ID = "own id";

/** A key in a space of the queues' own (access.N3). No key holds a NUL. */
export function keyWithin(key: string, queues: readonly string[]): string {
  return [...new Set(queues)].sort().concat(key).join("\0");
}

/** The job's unique key as its submitter wrote it; null: it has none, or was submitted before 0.6.0. */
export function shownUniqueKey({ uniqueKey, namespaces }: JobSpec): string | null {
  return uniqueKey?.slice(namespaces === undefined ? 0 : uniqueKey.indexOf("\0") + 1) ?? null;
}

/** The hash of the job's unique key; undefined: it has none. */
export function uniqueHashOf(id: string, spec: JobSpec): string | undefined {
  if (spec.uniqueKey !== undefined) return sharedKeyHash({ mode: "unique", key: spec.uniqueKey });
  return spec.fingerprint === OWN_ID ? undefined : UNIQUE_JOB_ID.exec(id)?.[1];
}

/** The same for the key that the job holds when it is retried: an undo takes that of its caller (unique.Q13). */
export function heldHashOf(id: string, spec: JobSpec): string | undefined {
  const key = isUndoId(id) ? callersUniqueKey(spec) : undefined;
  return key === undefined ? uniqueHashOf(id, spec) : sharedKeyHash({ mode: "unique", key });
}

/** The hash of the throttle that the id is named after. Only that key's record tells whether the job is its own. */
export function throttleHashOf(id: string): string | undefined {
  return THROTTLED_JOB_ID.exec(id)?.[1];
}

/** The spec of a job whose id a user has chosen. */
export function withOwnId(id: string, spec: JobSpec): JobSpec {
  return UNIQUE_JOB_ID.test(id) ? { ...spec, fingerprint: OWN_ID } : spec;
}
