/**
 * Backup: downloads a node's embedded store.
 * @module
 */
import { noNode, problemOf, RefusedError, UnreachableError, UnsendableError } from "./failures.ts";
import type { Requester } from "./requester.ts";

/** A backup on its way. Read or cancel it: a node makes one at a time. */
export interface Backup {
  /** It has everything that was accepted before this time. */
  readonly time: string;
  /** The SQLite file. */
  readonly content: ReadableStream<Uint8Array>;
}

/** Begins a backup, with one attempt. */
export async function openBackup(
  requester: Requester,
  signal: AbortSignal | undefined,
): Promise<Backup> {
  const request = { method: "POST", path: "/backup", signal } as const;
  const response = await requester.open(request).catch((error) => {
    signal?.throwIfAborted();
    throw error instanceof UnsendableError ? error : new UnreachableError(requester.url, error);
  });
  if (!response.ok) throw new RefusedError(problemOf(response, await response.text()));
  const time = response.headers.get("backup-time");
  if (time !== null && response.body !== null) return { time, content: response.body };
  await response.body?.cancel();
  throw new UnreachableError(requester.url, noNode(response.status));
}
