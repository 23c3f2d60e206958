/**
 * UniqueKey: finds and cancels a job by its unique key.
 * @module
 */
import { withQuery } from "./address.ts";
import { RefusedError } from "./failures.ts";
import type { CallOptions } from "./job_handle.ts";
import type { Requester } from "./requester.ts";
import type { Job } from "./shapes.ts";

export interface UniqueKeyOptions extends CallOptions {
  /** The queue that the job was submitted to. Required for an API key with namespaces. */
  readonly queue?: string | undefined;
}

/** Null: no job has the key. */
export async function askByUniqueKey(
  requester: Requester,
  method: "GET" | "DELETE",
  { key, queue, signal }: UniqueKeyOptions & { readonly key: string },
): Promise<Job | null> {
  const path = withQuery("/jobs/unique", { key, queue });
  try {
    // A second cancellation could meet another job of the key.
    return (await requester.send<Job>({ method, path, signal, repeatable: method === "GET" })).body;
  } catch (error) {
    if (error instanceof RefusedError && error.status === 404 && "uniqueKey" in error.problem) {
      return null;
    }
    throw error;
  }
}
