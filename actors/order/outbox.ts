/**
 * The outbox of ordered keys: entries that tell keys which jobs join and leave.
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import { withFields } from "../../runtime/unreadable.ts";
import { draftOfEntry, type Outbox, type OutboxRoute } from "../outbox/outbox.ts";
import { AT_ONCE, WHEN_PASSED } from "../outbox/timing.ts";
import { draftOfOrderedKey, type KeyNews, ORDERED_KEY_KIND } from "./behaviour.ts";
import { entryId } from "./ids.ts";
import { checkedPlaces } from "./page.ts";

/** News with the id of its key. An entry holds a list of these; the first may name an entry that is told before. */
export type AddressedNews = KeyNews & { readonly key: ActorId; readonly after?: ActorId };

/** Its entries store their moment, and are told as soon as they wake. */
export const ORDER_OUTBOX: Outbox = {
  kind: "order-news",
  title: "a message for an ordered key",
  timing: { ...AT_ONCE, write: WHEN_PASSED.write, read: WHEN_PASSED.read },
  check: (content) => {
    for (const news of content as readonly AddressedNews[]) {
      withFields(news, { key: "string" });
      checkedPlaces("join" in news ? news.join : [news.leave]);
    }
  },
};

/** The way of the entries. A missing key is made for jobs that join, at the time that `nowMs` gives. */
export function orderRoute(
  nowMs: () => number,
): OutboxRoute<readonly AddressedNews[], AddressedNews> {
  return {
    outbox: ORDER_OUTBOX,
    recipient: ORDERED_KEY_KIND,
    items: (content) => content.map((item) => ({ to: item.key, item })),
    messageOf: (news) => ({ kind: "news", news }),
    after: ([first]) => first?.after ?? null,
    whenMissing: (news) => {
      const joining = news.find((one) => "join" in one);
      return joining === undefined ? null : draftOfOrderedKey(joining.key, nowMs());
    },
  };
}

/** The draft of an entry in the shard of `owner`, which is told `afterMs` after `nowMs`. */
export function draftOfNews(
  content: readonly AddressedNews[],
  { owner, ticket, nowMs, afterMs = 0 }: {
    readonly owner: ActorId;
    readonly ticket: string;
    readonly nowMs: number;
    readonly afterMs?: number;
  },
): Omit<Draft, "shard"> {
  const id = entryId(owner, ticket);
  return draftOfEntry(ORDER_OUTBOX, { id, content, nowMs, momentsMs: [nowMs + afterMs] });
}
