/**
 * Inbox: the port for submissions that applications have committed to the store's own database, with SQL.
 *
 * Intuition: a row is a request that no node has read yet. An insert that names the row as its `receipt` takes the row
 * in its own commit, and is not applied without it. So each row becomes one actor, whoever reads it and however
 * often.
 *
 * Invariant: store.I1. An insert with a receipt is applied only if its row exists and is not taken, and then the row is
 * gone or taken. Otherwise, or if the id is in use, the outcome is `exists`, and nothing changes.
 * @module
 */

/** One call of `orrery.submit`. The caller may have written any text into it but `submitter` and `namespaces`. */
export interface InboxRow {
  /** Grows with each call. A smaller one may be committed later. */
  readonly n: number;
  /** The id that the caller was given. */
  readonly id: string;
  /** The body of `POST /job` as JSON text. In the payload's place, it may have the text of a trace context. */
  readonly request: string;
  /** JSON text. */
  readonly payload: string;
  readonly idempotencyKey: string | null;
  /** The caller's role in the database. */
  readonly submitter: string;
  /** Those that the role may submit to; null: all. */
  readonly namespaces: readonly string[] | null;
  /** The time of the call, by the database's clock. */
  readonly atMs: number;
  /**
   * Its job was inserted. A row with a concurrency key stays until it is discarded, because the job of an ordered key
   * takes its place in a second commit, which the next reader must make up for if this one dies.
   */
  readonly taken: boolean;
}

/** Every method rejects with a `Fault`. */
export interface Inbox {
  /** The first rows with a number above `after`, in their order: as many as fit one commit. */
  read(after: number): Promise<readonly InboxRow[]>;
  /** Tells whether a row with this id is waiting. */
  has(id: string): Promise<boolean>;
  /** Deletes rows that are taken or need no actor, if they are still there. */
  discard(numbers: readonly number[]): Promise<void>;
}
