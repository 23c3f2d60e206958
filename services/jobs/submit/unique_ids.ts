/**
 * UniqueIds: a job's unique key is known from its id. A user may choose an id of that form too, as an import of exported
 * jobs does. Such a job has no key, or it could take that of another team.
 * @module
 */
import type { JobSpec } from "../../../actors/job/spec.ts";

/** The hash of the key, and a name that a node has generated, or SQL. */
const UNIQUE_JOB_ID = /^(u[\w-]{43})@(?:[0-9A-Za-z]{20}|s[0-9a-f]{27})$/;
/** Stored as the fingerprint, which a job with an id of its own doesn't need. */
const OWN_ID = "own id";

/** The hash of the job's unique key; undefined: it has none. Without `spec`: the key that it may have. */
export function uniqueHashOf(id: string, spec?: JobSpec): string | undefined {
  return spec?.fingerprint === OWN_ID ? undefined : UNIQUE_JOB_ID.exec(id)?.[1];
}

/** The spec of a job whose id a user has chosen. */
export function withOwnId(id: string, spec: JobSpec): JobSpec {
  return UNIQUE_JOB_ID.test(id) ? { ...spec, fingerprint: OWN_ID } : spec;
}
