/**
 * KeyReader: reads the unique, debounce and throttle keys of a list of submissions together, and then their jobs.
 *
 * Invariants: submit.KR1. Reads that are asked for together are answered in their order, so that jobs are stored in the
 * order of their list. submit.KR2. Few large jobs are read at a time.
 * @module
 */
import { decodeUniqueKey, uniqueKeyId } from "../../../actors/unique/behaviour.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import { ReadPace } from "../../../runtime/memory/read_pace.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { type KeyQuery, NEW_KEY, type SharedKeyState, storedKey } from "./shared_key.ts";

/** Keys of one read. The store commits their jobs while the node decides on the next ones. */
const KEYS_READ_MAX = 128;
/** Jobs of one read, if they are small. */
const JOBS_READ_MAX = 128;
/** Only while all keys are new: a key that its owner doesn't read would get ahead of those that it does (submit.KR1). */
const UNREAD_KEY: SharedKeyState = { ...NEW_KEY, read: { ...NEW_KEY.read, isNew: true } };

interface Read {
  readonly id: ActorId;
  readonly query: KeyQuery;
  readonly resolve: (key: SharedKeyState) => void;
  readonly reject: (error: unknown) => void;
}

type Found = readonly (Snapshot | undefined)[];

/** One for each list. */
export class KeyReader {
  readonly #pace = new ReadPace(JOBS_READ_MAX);
  #asked: Read[] = [];
  #areAllNew = true;

  constructor(private readonly system: Pick<ActorSystem, "read" | "readAll">) {}

  /** As `storedKey`, together with the other calls of the running code. */
  read(query: KeyQuery): Promise<SharedKeyState> {
    return new Promise((resolve, reject) => {
      const read = { id: uniqueKeyId(query.hash), query, resolve, reject };
      if (this.#asked.push(read) === 1) void Promise.resolve().then(() => this.#flush());
    });
  }

  async #flush(): Promise<void> {
    const asked = this.#asked;
    this.#asked = [];
    while (asked.length > 0) {
      const reads = asked.splice(0, KEYS_READ_MAX);
      // Those that are answered already stay so.
      await this.#readKeys(reads).catch((error) => reads.forEach(({ reject }) => reject(error)));
    }
  }

  async #readKeys(reads: readonly Read[]): Promise<void> {
    const keys = await this.system.readAll(reads.map(({ id }) => id));
    this.#areAllNew &&= !keys.some(Boolean);
    if (this.#areAllNew) return reads.forEach(({ resolve }) => resolve(UNREAD_KEY));
    for (let from = 0, until = 0; from < reads.length; from = until) {
      for (let left = this.#pace.count; left > 0 && until < reads.length;) { // (submit.KR2)
        if (keys[until++] !== undefined) left--;
      }
      await this.#readJobs(reads.slice(from, until), keys.slice(from, until));
    }
  }

  async #readJobs(reads: readonly Read[], keys: Found): Promise<void> {
    const marks = reads.map(({ query }, at) => keys[at] && query.mark?.());
    const holders = keys.flatMap((key) => holderOf(key) ?? []);
    const ids = [...holders, ...new Set(marks)].filter((id) => id !== undefined);
    const jobs = ids.length === 0 ? [] : await this.system.readAll(ids);
    this.#pace.loaded(jobs.slice(0, holders.length));
    const known = new Map(reads.map(({ id }, at) => [id, keys[at]]));
    ids.forEach((id, at) => known.set(id, jobs[at]));
    const read = (id: ActorId) =>
      known.has(id) ? Promise.resolve(known.get(id)) : this.system.read(id);
    const states = await Promise.allSettled(reads.map(({ query }) => storedKey({ read }, query)));
    states.forEach((state, at) => {
      const isMarked = marks[at] !== undefined && known.get(marks[at]) !== undefined;
      if (state.status === "fulfilled") reads[at]!.resolve({ ...state.value, isMarked });
      else reads[at]!.reject(state.reason);
    });
  }
}

/** An unreadable key has none here: it fails only its own submission, in `storedKey`. */
function holderOf(key: Snapshot | undefined): ActorId | undefined {
  try {
    const holder = key && decodeUniqueKey(key).holder;
    return holder ? actorId(holder.jobId) : undefined;
  } catch {
    return undefined;
  }
}
