/**
 * LateJoins: the outbox entries that have stored jobs join their ordered keys if this node dies before it has.
 *
 * Intuition: rounds that begin together share one entry. It is deleted when each of them has joined, or has failed and
 * got an entry of its own, so that a key that can't be reached doesn't make the others join again and again.
 * @module
 */
import { type AddressedNews, draftOfNews, ORDER_OUTBOX } from "../../../actors/order/outbox.ts";
import { JOIN_ANYWAY_AFTER_MS } from "../../../actors/order/turns.ts";
import type { OutboxMessage } from "../../../actors/outbox/outbox.ts";
import { reportIfBug } from "../../../runtime/caught_bug.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { SubmissionDeps } from "./needs.ts";
import { admitted } from "./room.ts";

/** The rounds of one entry. */
const ROUNDS_MAX = 64;

type Deps = Pick<SubmissionDeps, "system" | "clock" | "areAccepted">;

interface SharedEntry {
  readonly news: AddressedNews[];
  readonly stored: Promise<ActorId>;
  ended: number;
}

export class LateJoins {
  #open: SharedEntry | undefined;

  /**
   * Stores a round's `news`; no other round has its `ticket`. Resolves with its entry, and the function to call at the round's end.
   * Rejects with `Fault`.
   */
  async store(
    deps: Deps,
    news: AddressedNews,
    ticket: string,
  ): Promise<{ readonly id: ActorId; readonly end: (haveAllJoined: boolean) => void }> {
    const entry = this.#open ??= this.#newEntry(deps, ticket);
    if (entry.news.push(news) === ROUNDS_MAX) this.#open = undefined;
    const id = await entry.stored;
    const end = () => {
      if (++entry.ended < entry.news.length) return;
      deps.system.ref<OutboxMessage, never>(ORDER_OUTBOX.kind, id).tell({ kind: "told" });
    };
    const endRound = (haveAllJoined: boolean) => {
      if (haveAllJoined) end();
      // If that fails too, the shared entry stays.
      else if (entry.news.length > 1) insert(deps, [news], `${ticket}-own`).then(end, reportIfBug);
    };
    return { id, end: endRound };
  }

  #newEntry(deps: Deps, ticket: string): SharedEntry {
    const news: AddressedNews[] = [];
    const stored = Promise.resolve().then(() => {
      if (this.#open?.news === news) this.#open = undefined;
      return insert(deps, news, ticket);
    });
    return { news, stored, ended: 0 };
  }
}

async function insert(
  { system, clock, ...deps }: Deps,
  news: readonly AddressedNews[],
  ticket: string,
): Promise<ActorId> {
  const times = { nowMs: clock.wallMs(), afterMs: JOIN_ANYWAY_AFTER_MS };
  const entry = draftOfNews(news, { owner: news[0]!.key, ticket, ...times });
  await system.create(admitted(entry, deps));
  return entry.id;
}
