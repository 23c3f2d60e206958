/**
 * PostgresInbox: the calls of `orrery.submit` that wait for a node. sql/inbox.sql has the table.
 * @module
 */
import { BATCH_BYTES_MAX, BATCH_WRITES_MAX } from "../../limits.ts";
import type { Inbox, InboxRow } from "../inbox.ts";
import type { Database, FunctionCall } from "./database.ts";

// Not on the connection of searches, where a slow one would delay every job.
const CALLS = {
  read: { op: "inbox", on: "commits", name: "store_inbox_read" },
  has: { op: "inbox", on: "commits", name: "store_inbox_has" },
  discard: { op: "inbox", on: "commits", name: "store_inbox_discard", writes: true },
} as const satisfies Record<string, FunctionCall>;

const PAGE_BYTES = BATCH_BYTES_MAX / 4;
/** How often a read starts at the table's beginning, ms: behind a pooler, a failover may go unnoticed. */
const FULL_READ_EVERY_MS = 60_000;

/** What a read from the beginning saw, which lets the next one skip deleted rows. */
interface Seen {
  readonly snapshot: string;
  readonly firstN: number | null;
  /** When the last full read was made, and after how many connections. */
  readonly fullAtMs: number;
  readonly connections: number;
}

export class PostgresInbox implements Inbox {
  #seen: Seen | undefined;

  constructor(private readonly database: Database) {}

  async read(after: number): Promise<readonly InboxRow[]> {
    const [{ connections }, nowMs, last] = [this.database, performance.now(), this.#seen];
    const isValid = last?.connections === connections && nowMs < last.fullAtMs + FULL_READ_EVERY_MS;
    const seen = after === 0 && isValid ? last : undefined;
    this.#seen = undefined;
    const { snapshot, rows } = await this.database.call<{ snapshot: string; rows: InboxRow[] }>(
      CALLS.read,
      [after, seen?.snapshot ?? null, seen?.firstN ?? null, BATCH_WRITES_MAX, PAGE_BYTES],
    );
    if (after === 0) {
      const fullAtMs = seen?.fullAtMs ?? nowMs;
      this.#seen = { snapshot, firstN: rows[0]?.n ?? null, fullAtMs, connections };
    }
    return rows;
  }

  has(id: string): Promise<boolean> {
    return this.database.call(CALLS.has, [id]);
  }

  async discard(numbers: readonly number[]): Promise<void> {
    await this.database.call(CALLS.discard, [`{${numbers}}`]);
  }
}
