/**
 * Adoption: notifies actors with work under way that their shard has a new owner.
 *
 * Intuition: an actor with a running attempt is not in the due index; its new owner finds it by the label that its kind
 * defines, and sends it the kind's message.
 *
 * Actors that an earlier version has indexed in another way get a message, too, which makes them commit again. The
 * search is skipped if the tallies rule them out, or, where those can't tell, by a stored mark (reindex_marks.ts).
 *
 * Invariants: system.A1. After shards were gained, every actor in them that carries the label gets the message at least
 * once, however often the store fails meanwhile, unless the node ends first. system.A2. One search at a time, page by
 * page: shards gained meanwhile wait for the next, and share it. system.A3. Each page of actors to be indexed again is
 * finished before the next is read.
 * @module
 */
import { retry } from "../async.ts";
import type { Reindexing } from "../actor/behaviour.ts";
import type { Clock } from "../clock.ts";
import type { ActorId, ShardId } from "../ids.ts";
import { ADOPTED_PAGE_MAX, STORE_RETRY_MAX_MS } from "../limits.ts";
import type { MessageOutcome } from "../actor/envelope.ts";
import { isLarge, type Snapshot } from "../snapshot.ts";
import type { FindQuery, Store } from "../store/port.ts";
import { Turns } from "../turns_driver.ts";
import type { ReindexMarks } from "./reindex_marks.ts";

/** Large actors that are read at once for their adoption. */
const LARGE_AT_ONCE_MAX = 8;

type Settled = Pick<MessageOutcome<unknown>, "kind">;

/** A kind whose actors are adopted. */
export interface Adopting {
  readonly kind: string;
  readonly label: string;
  readonly message: unknown;
}

/** A kind whose actors may be indexed as in an earlier version. */
export interface Reindexed extends Reindexing<unknown> {
  readonly kind: string;
}

/** The part of a behaviour that adoption needs. */
export interface AdoptedKind {
  readonly kind: string;
  readonly adopts?: Omit<Adopting, "kind">;
  readonly reindexes?: readonly Reindexing<unknown>[];
}

/** What adoption needs of its node. */
export interface AdoptionOptions {
  readonly clock: Clock;
  readonly store: Pick<Store, "find" | "tallies">;
  /** `settled`, if given, is called after the message was handled, whatever its outcome. */
  readonly tell: (
    to: { kind: string; id: ActorId; shard: ShardId },
    message: unknown,
    settled?: (outcome: Settled) => void,
  ) => void;
  /** Absent: shards are searched whenever they are gained. */
  readonly marks?: ReindexMarks | undefined;
  /** True once the node has ended. */
  readonly ended: () => boolean;
}

/** Adopts the actors of shards that a node gains. */
export class Adopter {
  readonly #kinds: Adopting[] = [];
  readonly #reindexed: Reindexed[] = [];
  readonly #adopting: Rounds;
  readonly #reindexing: Rounds;

  constructor(options: AdoptionOptions) {
    this.#adopting = new Rounds(async (shards) => {
      for (const adopting of this.#kinds) await adopt(adopting, shards, options);
    });
    this.#reindexing = new Rounds(async (shards) => {
      const { marks } = options;
      const read = marks && await answerOf(() => marks.read(shards), options) || [];
      await marks?.renew(read.filter(({ isDone }) => isDone));
      const open = read.filter(({ isDone }) => !isDone);
      const unmarked = marks ? open.map(({ shard }) => shard) : shards;
      const unfinished = new Set<ShardId>();
      for (const one of this.#reindexed) {
        await reindex(one, { shards: one.isOldIndex ? unmarked : shards, unfinished }, options);
      }
      if (!options.ended()) await marks?.renew(open.filter(({ shard }) => !unfinished.has(shard)));
    });
  }

  /** Registers a kind. */
  register({ kind, adopts, reindexes }: AdoptedKind): void {
    if (adopts) this.#kinds.push({ kind, ...adopts });
    for (const one of reindexes ?? []) this.#reindexed.push({ kind, ...one });
  }

  /** Adopts the actors of `shards`, now or when the search under way has ended (system.A2). */
  adopt(shards: readonly ShardId[]): void {
    this.#adopting.add(shards);
    this.#reindexing.add(shards); // This may take long, but no attempt waits for it.
  }
}

/** Work on shards, one round at a time: shards added meanwhile wait for the next, and share it (system.A2). */
class Rounds {
  readonly #waiting = new Set<ShardId>();
  #busy = false;

  constructor(private readonly work: (shards: readonly ShardId[]) => Promise<void>) {}

  add(shards: readonly ShardId[]): void {
    for (const shard of shards) this.#waiting.add(shard);
    if (!this.#busy) void this.#run();
  }

  async #run(): Promise<void> {
    this.#busy = true;
    while (this.#waiting.size > 0) {
      const shards = [...this.#waiting];
      this.#waiting.clear();
      await this.work(shards);
    }
    this.#busy = false;
  }
}

/**
 * Sends the message to all actors of `shards` that carry the label (system.A1). Cost: O(labelled actors of the store).
 */
export async function adopt(
  adopting: Adopting,
  shards: readonly ShardId[],
  options: AdoptionOptions,
): Promise<void> {
  const { kind, label, message } = adopting;
  const large = new Turns(LARGE_AT_ONCE_MAX);
  for await (const found of pagesOf({ kind, labels: [label] }, shards, options)) {
    for (const { id, shard, index } of found) {
      const to = { kind, id, shard };
      if (!isLarge({ index })) options.tell(to, message);
      else void large.during(() => new Promise((settled) => options.tell(to, message, settled)));
    }
  }
}

/**
 * Makes actors of `shards` that an earlier version has indexed commit again (system.A3). Cost: O(labelled actors of
 * the store), unless the tallies rule them out. `unfinished` gets the shards of those that did not reply.
 */
async function reindex(
  { kind, among, isOld, isOldIndex = () => true, message }: Reindexed,
  { shards, unfinished }: {
    readonly shards: readonly ShardId[];
    readonly unfinished: Set<ShardId>;
  },
  options: AdoptionOptions,
): Promise<void> {
  if (shards.length === 0) return;
  const tallies = await answerOf(() => options.store.tallies(kind), options);
  if (![...tallies?.keys() ?? []].some(isOld)) return;
  const search = { kind, labels: [], ...(among && { anyOf: among }) };
  for await (const found of pagesOf(search, shards, options)) {
    const old = found.filter(({ index }) => isOld(index.tally) && isOldIndex(index));
    await Promise.all(old.map(async ({ id, shard }) => {
      const outcome = await new Promise<Settled>((settled) =>
        options.tell({ kind, id, shard }, message, settled)
      );
      if (outcome.kind !== "handled" && outcome.kind !== "missing") unfinished.add(shard);
    }));
  }
}

/** The results of a search in `shards`, page by page, without heads and bodies. */
async function* pagesOf(
  search: Pick<FindQuery, "kind" | "labels" | "anyOf">,
  shards: readonly ShardId[],
  options: AdoptionOptions,
): AsyncGenerator<readonly Snapshot[]> {
  const ours = new Set(shards);
  const query = { ...search, order: "oldest", limit: ADOPTED_PAGE_MAX, indexOnly: true } as const;
  let next: { readonly cursor?: string } = {};
  for (;;) {
    const page = await answerOf(() => options.store.find({ ...query, ...next }), options);
    if (page === undefined) return;
    yield page.snapshots.filter(({ shard }) => ours.has(shard));
    if (page.cursor === null) return;
    next = { cursor: page.cursor };
  }
}

/** Repeats a read until the store answers; undefined: the node has ended. */
function answerOf<Answer>(
  ask: () => Promise<Answer>,
  { ended, clock }: AdoptionOptions,
): Promise<Answer | undefined> {
  const pauses = { clock, minTimeout: STORE_RETRY_MAX_MS, maxTimeout: STORE_RETRY_MAX_MS };
  return retry<Answer | undefined>(() => ended() ? undefined : ask(), pauses);
}
