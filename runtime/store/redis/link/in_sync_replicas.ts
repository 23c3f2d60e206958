/**
 * InSyncReplicas: the replicas that keep up with one primary, by its `INFO replication`.
 *
 * Intuition: to the primary, a replica that was promoted looks like one that has died. So it counts for a little longer,
 * until the failover has become known. One that is still loading its copy doesn't count, though it is "online".
 * @module
 */
import { REDIS_REPLICA_GRACE_MS, REDIS_REPLICA_LAG_MS } from "../../../limits.ts";

/** What a server says about its replication. One that says nothing is a primary without replicas. */
export interface Replication {
  readonly isPrimary: boolean;
  /** Changes with a restart or a promotion. */
  readonly id: string;
  readonly offset: number;
  /** The confirmed offset of each online replica, by its address: host, a space, and port. */
  readonly replicas: ReadonlyMap<string, number>;
}

export function replicationOf(info: string): Replication {
  const online = info.matchAll(/^slave\d+:ip=([^,]+),port=(\d+),state=online,offset=(\d+)/gm);
  return {
    isPrimary: !/^role:slave/m.test(info),
    id: /^master_replid:(\w+)/m.exec(info)?.[1] ?? "",
    offset: Number(/^master_repl_offset:(\d+)/m.exec(info)?.[1] ?? 0),
    replicas: new Map(online.map(([, host, port, offset]) => [`${host} ${port}`, Number(offset)])),
  };
}

export class InSyncReplicas {
  #id = "";
  /** The primary's offsets of the last `REDIS_REPLICA_LAG_MS`, oldest first. */
  #recent: { readonly atMs: number; readonly offset: number }[] = [];
  /** The offset that a replica must have by now. */
  #dueOffset = 0;
  /** For each that has been in sync: since when it has been gone or behind; null: it isn't. */
  readonly #missingSinceMs = new Map<string, number | null>();
  /** Those in sync, and those that were until `REDIS_REPLICA_GRACE_MS` ago. */
  awaited: readonly string[] = [];
  /** How many more were in sync and are still connected: they are frozen, or cut off. */
  silent = 0;

  /** `nowMs` is monotonic. */
  update({ id, offset, replicas }: Replication, nowMs: number): void {
    const missing = this.#missingSinceMs;
    if (id !== this.#id) {
      [this.#id, this.#recent, this.#dueOffset] = [id, [], 0];
      missing.clear();
    }
    this.#recent.push({ atMs: nowMs, offset });
    while (this.#recent[0]!.atMs <= nowMs - REDIS_REPLICA_LAG_MS) {
      this.#dueOffset = this.#recent.shift()!.offset;
    }
    const awaited: string[] = [];
    for (const address of new Set([...replicas.keys(), ...missing.keys()])) {
      if ((replicas.get(address) ?? -1) >= this.#dueOffset) missing.set(address, null);
      else if (missing.has(address)) missing.set(address, missing.get(address) ?? nowMs);
      else continue;
      if (nowMs - (missing.get(address) ?? nowMs) < REDIS_REPLICA_GRACE_MS) awaited.push(address);
      else if (!replicas.has(address)) missing.delete(address);
    }
    this.awaited = awaited;
    this.silent = missing.size - awaited.length;
  }
}
