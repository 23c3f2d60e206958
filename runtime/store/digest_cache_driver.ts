/**
 * DigestCache: keeps a server from sending again what it sent in its last answer, as an ETag does in HTTP.
 *
 * Each node of a cluster reads all fences and sessions with every renewal, and they rarely change. So a read names the
 * digests of the values that it has, and the server leaves those values out.
 *
 * Invariant: store.DC1. The server computes the digests from its data at every read, and stores none. So an answer is
 * as current as a full one, also after a write by an older node, a failover or a restore.
 * @module
 */
import { invariant } from "../fault.ts";

/** One row of a server's answer. */
export interface DigestedRow<Value> {
  readonly digest: string;
  /** Null if the read has named the digest. */
  readonly value: Value | null;
}

/** One for each kind of read. Callers share the values, and must not change them. */
export class DigestCache<Value> {
  #values: ReadonlyMap<string, Value> = new Map();

  /** Returns the rows that `ask` gets from the server, each with its value. Reads may overlap. */
  async read<Row extends DigestedRow<Value>>(
    ask: (known: readonly string[]) => Promise<readonly Row[]>,
  ): Promise<(Row & { readonly value: Value })[]> {
    const known = this.#values;
    const rows = (await ask([...known.keys()])).map((row) => {
      const value = row.value ?? known.get(row.digest);
      invariant(value !== undefined, "the store has left out a value that this node doesn't have");
      return { ...row, value };
    });
    this.#values = new Map(rows.map(({ digest, value }) => [digest, value]));
    return rows;
  }
}
