/**
 * KeyRound: goes through the keys of a queue that are not in memory, in the order of their names.
 *
 * Intuition: a key has a lane in each of several groups, one for each handler. Each group is listed by itself, a page
 * ahead, and the lists are merged, so that a key comes with all of its lanes.
 *
 * Invariants: wakeups.KR1. A group of which a lane was left to the store is listed from its beginning in a later round.
 * wakeups.KR2. A key comes once in a round, and only if it had something due when that began. Otherwise new keys with
 * ascending names would keep the round from ending.
 * wakeups.KR3. A lane that gets an entry above rank 0 during the round comes with its key. If there are too many to
 * remember, its group's lane comes with every key.
 * @module
 */
import { laneWithoutKey } from "../snapshot.ts";
import type { LanesPage } from "../store/port.ts";

/** A read of the next lanes of a group that have due entries. */
export interface GroupRead {
  readonly kind: "read-group";
  readonly group: string;
  readonly after: string | null;
  readonly most: number;
  /** Only lanes that were due at this time, ms; absent: now. */
  readonly dueAtMs?: number;
}

/** Pages of keys that a group remembers (wakeups.KR3). */
const LATE_PAGES_MAX = 16;

/** What is known of one group in this round. */
class GroupList {
  /** The keys that are still to come, in their order. */
  keys: string[] = [];
  /** The key up to which they are known; null: none is; undefined: all are. */
  listedTo: string | null | undefined;
  reading: GroupRead | undefined;
  /** (wakeups.KR3) */
  late: Set<string> | "any" = new Set();
  /** (wakeups.KR1) */
  needsRound = true;

  knows(key: string): boolean {
    return this.listedTo === undefined || this.listedTo !== null && key <= this.listedTo;
  }
}

export class KeyRound {
  readonly #lists = new Map<string, GroupList>();
  /** The last key that has come; null: none yet; undefined: no round is under way. */
  #position: string | null | undefined;
  #beganMs = 0;
  #passed = { keys: 0, lanes: 0 };

  /** `pageMax`: the lanes of one read, for so many groups. */
  constructor(private readonly pageMax: (groups: number) => number) {}

  /** The groups that may have due lanes which are not in memory. */
  get groups(): Pick<ReadonlyMap<string, unknown>, "has" | "keys" | "size"> {
    return this.#lists;
  }

  get isUnderWay(): boolean {
    return this.#position !== undefined;
  }

  /** How many lanes a key of the latest round has had, on average. */
  get lanesPerKey(): number {
    return this.#passed.lanes / Math.max(1, this.#passed.keys);
  }

  /** Any lane of this group may be missing in memory. */
  addGroup(group: string): void {
    const isNew = !this.#lists.has(group);
    const list = this.#needRound(group);
    if (isNew) list.listedTo = this.#position;
  }

  /** Nothing of this group is wanted any more. */
  deleteGroup(group: string): void {
    this.#lists.delete(group);
  }

  /** This lane was left to the store, with an entry of this rank (wakeups.KR1, wakeups.KR3). */
  addLane(lane: string, rank: number): void {
    const group = laneWithoutKey(lane);
    const [list, key] = [this.#needRound(group), lane.slice(group.length + 1)];
    if (rank === 0 || list.late === "any" || !this.isUnderWay || key <= (this.#position ?? "")) {
      return;
    }
    if (list.late.add(key).size > LATE_PAGES_MAX * this.pageMax(this.#lists.size)) {
      list.late = "any";
    }
  }

  begin(nowMs: number): void {
    this.#position = null;
    this.#beganMs = nowMs;
    this.#passed = { keys: 0, lanes: 0 };
    for (const list of this.#lists.values()) {
      [list.listedTo, list.late, list.needsRound] = [null, new Set(), false];
    }
  }

  /** The key that comes next. Undefined: a read must tell, or the round is over. */
  peek(): string | undefined {
    if (!this.isUnderWay) return undefined;
    let next: string | undefined;
    for (const { keys: [first] } of this.#lists.values()) {
      if (first !== undefined && (next === undefined || first < next)) next = first;
    }
    for (const list of this.#lists.values()) {
      if (next === undefined ? list.listedTo !== undefined : !list.knows(next)) return undefined;
    }
    if (next === undefined) this.#end();
    return next;
  }

  /** The lanes of the key that `peek` returned. */
  pop(key: string): string[] {
    const lanes: string[] = [];
    for (const [group, { keys, late }] of this.#lists) {
      const isListed = keys[0] === key && keys.shift() !== undefined;
      if (late === "any" || late.delete(key) || isListed) lanes.push(`${group}/${key}`);
    }
    this.#position = key;
    this.#passed.keys++;
    this.#passed.lanes += lanes.length;
    return lanes;
  }

  /** Up to `count` reads that must begin now; each is to be {@link answered}. */
  reads(count: number): GroupRead[] {
    const reads: GroupRead[] = [];
    const most = this.pageMax(this.#lists.size);
    for (const [group, list] of this.#lists) {
      const { keys, listedTo } = list;
      if (reads.length === count) break;
      if (listedTo === undefined || list.reading !== undefined) continue;
      if (keys.length >= most && list.knows(keys[0]!)) continue;
      const after = listedTo === null ? null : `${group}/${listedTo}`;
      reads.push(list.reading = { kind: "read-group", group, after, most, dueAtMs: this.#beganMs });
    }
    return reads;
  }

  /** Without a page, the read has failed. */
  answered(read: GroupRead, page?: LanesPage): void {
    const list = this.#lists.get(read.group);
    if (list?.reading !== read) return;
    list.reading = undefined;
    if (page === undefined) return;
    const keyOf = (lane: string) => lane.slice(read.group.length + 1);
    list.keys = [...new Set([...list.keys, ...page.lanes.map(keyOf)])].sort();
    list.listedTo = page.next === null ? undefined : keyOf(page.next);
  }

  #needRound(group: string): GroupList {
    const list = this.#lists.getOrInsertComputed(group, () => new GroupList());
    list.needsRound = true;
    return list;
  }

  #end(): void {
    this.#position = undefined;
    for (const [group, { needsRound }] of this.#lists) if (!needsRound) this.#lists.delete(group);
  }
}
