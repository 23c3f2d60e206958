/**
 * ItemOrder: nothing overtakes an earlier job or item of its ordered key, whichever list it joins, and whether a client or
 * a replayed handler submits it.
 *
 * Intuition: a plain job among the items is a whole list of one, so all that runs is a list. Two payloads have an order if
 * one was acknowledged before the other was first sent, or if one sender has sent both.
 * @module
 */
import { ORDERED_QUEUE } from "../plans/ordered_keys.ts";
import type { ItemPayload } from "../plans/planned_item.ts";
import type { Checker } from "./checker.ts";

/** A payload whose job has started. */
interface Started {
  readonly item: ItemPayload;
  readonly jobId: string;
  readonly key: string | null;
}

const nameOf = ({ sender, number }: ItemPayload) => `${sender} #${number}`;

/** collect.C4, order.RV1, submit.SO1. */
export const itemOrder: Checker = {
  name: "item-order",
  proves: "the items and the other jobs of an ordered key start in the order of their submissions",
  watch: ({ fail, plan, time }) => {
    const times = new Map<string, { readonly sentMs: number; readonly acknowledgedMs: number }>();
    const started = new Map<string, Started[]>();
    // These give up after a failure, and what they have given up may still arrive.
    const unrepeated = new Set(
      plan.senders.flatMap(({ naming, batches }) =>
        naming === "none" ? batches[0]!.items[0]!.sender : []
      ),
    );
    const precedes = (one: ItemPayload, other: ItemPayload) =>
      one.sender === other.sender && !unrepeated.has(one.sender)
        ? one.number < other.number
        : (times.get(nameOf(one))?.acknowledgedMs ?? Infinity) <
          (times.get(nameOf(other))?.sentMs ?? -Infinity);
    return {
      see: (event) => {
        if (event.kind === "item-acknowledged" && !times.has(nameOf(event.item))) {
          times.set(nameOf(event.item), {
            sentMs: event.firstSentAtMs,
            acknowledgedMs: time.nowMs,
          });
        }
        if (event.kind !== "moved" || event.after.job.running === null || started.has(event.id)) {
          return;
        }
        const { queue, payload, concurrencyKey: key } = event.after.job.spec;
        if (queue !== ORDERED_QUEUE || !payload.startsWith('[{"sender"')) return;
        const items = JSON.parse(payload) as ItemPayload[];
        started.set(event.id, items.map((item) => ({ item, jobId: event.id, key })));
      },
      atRest: () => {
        const all = [...started.values()].flat();
        for (const [at, { item, jobId, key }] of all.entries()) {
          const overtaken = all.slice(at).find((later) =>
            later.key === key && later.jobId !== jobId && precedes(later.item, item)
          );
          if (overtaken === undefined) continue;
          fail(
            jobId,
            `has run ${nameOf(item)} before ${overtaken.jobId} ran ${nameOf(overtaken.item)}`,
          );
        }
      },
    };
  },
};
