/**
 * StallWatch: ends the transactions that lost nodes have left open.
 *
 * Intuition: the server runs a statement when it has its values, but commits only after the five bytes that follow
 * (Sync). If the node vanishes in between, the locks stay. None of the server's time limits applies in that state, and
 * its keepalives only reach as far as the next pooler or proxy. So the other nodes look for such statements when they
 * may be in the way, and now and then.
 *
 * Invariant: postgres.PS1. A connection is ended only if it has this role and this database, and is in the middle of a
 * statement that has a link's mark, names this schema, waits for its node, and is older than any node waits for an
 * answer (postgres.PL1). So its node is gone, or has given the connection up.
 * @module
 */
import { STALL_LOOK_EVERY_MS, STALL_LOOKS_APART_MS, STALLED_MS } from "./limits.ts";
import type { Link, Row } from "./link/link.ts";
import END_STALLED from "./sql/end_stalled.sql" with { type: "text" };

export interface StallWatchOptions {
  readonly link: Pick<Link, "run">;
  /** The schema's name as it is written in a statement. */
  readonly schema: string;
  readonly warn: (message: string) => void;
}

export class StallWatch {
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** When the last look began, and when the next one will (monotonic, ms). */
  #lastMs = -Infinity;
  #nextMs = Infinity;
  #isClosed = false;

  constructor(private readonly options: StallWatchOptions) {}

  /** A stalled statement may be in the way. */
  lookSoon(): void {
    this.#lookIn(this.#lastMs + STALL_LOOKS_APART_MS - performance.now());
  }

  /** Ends the stalled statements, and plans the next look. Never rejects. */
  async look(): Promise<void> {
    const { link, schema, warn } = this.options;
    this.#lastMs = performance.now();
    const statement = {
      op: "open",
      text: END_STALLED,
      values: [schema, STALLED_MS],
      writes: false,
    };
    // A role may lack the right to do this, and the session reports an unreachable store.
    const rows = await link.run(statement).catch((): Row[] => []);
    for (const [pid, address, leftMs, wasEnded] of rows) {
      if (Number(leftMs) > 0) this.#lookIn(Number(leftMs));
      if (wasEnded !== "t") continue;
      warn(
        `ended the connection ${pid} to PostgreSQL, from ${address ?? "a Unix socket"}, to free ` +
          "its locks: its node had fallen silent in the middle of a statement",
      );
    }
    this.#lookIn(STALL_LOOK_EVERY_MS);
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  /** An earlier plan stays. */
  #lookIn(delayMs: number): void {
    const nowMs = performance.now();
    const atMs = nowMs + Math.max(0, delayMs);
    if (this.#isClosed || atMs >= this.#nextMs) return;
    clearTimeout(this.#timer);
    this.#nextMs = atMs;
    this.#timer = setTimeout(() => {
      this.#nextMs = Infinity;
      void this.look();
    }, atMs - nowMs);
  }
}
