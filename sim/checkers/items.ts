/**
 * Items: the promises about collected jobs, judged by what senders were told, what the store took, and what handlers got.
 *
 * Intuition: an item's payload says who sent it, as which number, and with which others it may share a list. So this
 * needs to know nothing of keys, receipts and journals. A job's list is its payload once it has started or ended.
 * @module
 */
import type { ItemPayload } from "../plans/planned_item.ts";
import { ORDERED_QUEUE } from "../plans/ordered_keys.ts";
import type { SimEvent } from "../record/events.ts";
import type { CheckContext, Checker } from "./checker.ts";

/** collect.C1–collect.C3, collect.L2, collect.A1. */
export const items: Checker = {
  name: "items",
  proves:
    "an acknowledged item is in exactly one list, which its handler gets, in its sender's order and among its own kind",
  watch: (context) => {
    const lists = new Lists(context);
    return { see: (event) => lists.see(event), atRest: () => lists.atRest() };
  },
};

/** A job whose first payload was a list of items. */
interface List {
  readonly id: string;
  readonly first: ItemPayload;
  /** All texts that the store took for it. */
  written: string;
  /** Its payload, once it has started or ended. */
  final?: string;
}

const nameOf = ({ sender, number }: ItemPayload) => `${sender} #${number}`;

class Lists {
  /** In the order in which they were stored. */
  readonly #lists = new Map<string, List>();
  /** By the item's name. `job` is absent for an item of `ctx.submit`, whose caller learns of none. */
  readonly #acknowledged = new Map<string, { readonly job?: string; readonly atMs: number }>();
  /** When an item was first acknowledged, the time of the request, ms. */
  readonly #sentAtMs = new Map<string, number>();

  constructor(private readonly context: CheckContext) {}

  see(event: SimEvent): void {
    const { fail } = this.context;
    if (event.kind === "inserted") {
      const { id, after: { job: { spec: { payload } } } } = event;
      if (!payload.startsWith('[{"sender"') || payload.includes('"isPlain"')) return;
      if (this.#lists.has(id)) fail(id, "was stored twice");
      this.#lists.set(id, { id, first: JSON.parse(payload)[0], written: payload });
    } else if (event.kind === "moved") {
      this.#moved(event);
    } else if (event.kind === "item-acknowledged") {
      this.#answered(event);
    } else if (event.kind === "ordered") {
      const { key: { jobId }, payload, isList } = event.order;
      const list = this.#lists.get(jobId);
      if (list !== undefined && (payload !== list.final || !isList)) {
        fail(jobId, `its handler got ${payload}, and not the list ${list.final}`);
      }
    }
  }

  #answered({ id, item, sentAtMs }: Extract<SimEvent, { kind: "item-acknowledged" }>): void {
    const { fail, time } = this.context;
    if (item.isPlain) return;
    const name = nameOf(item);
    const earlier = this.#acknowledged.get(name);
    if (earlier && earlier.job !== id) fail(id, `was named for ${name}, as ${earlier.job} was`);
    if (!this.#lists.get(id)?.written.includes(JSON.stringify(item))) {
      fail(id, `was named for ${name}, which the store has not taken for it`);
    }
    if (earlier) return;
    this.#acknowledged.set(name, { job: id, atMs: time.nowMs });
    this.#sentAtMs.set(name, sentAtMs);
  }

  #moved(
    { id, transition: { carries }, before, after }: Extract<SimEvent, { kind: "moved" }>,
  ): void {
    const { fail, ledger, time } = this.context;
    const token = before?.job.running?.token;
    if (token !== undefined && after.job.state === "completed") {
      const outcome = ledger.jobHistory(id).attempts.get(token)?.outcomes
        .find(({ kind }) => kind === "ok");
      for (const { job: { payload } } of outcome?.kind === "ok" && outcome.submissions || []) {
        if (!payload.startsWith('{"sender"')) continue;
        this.#acknowledged.set(nameOf(JSON.parse(payload)), { atMs: time.nowMs });
      }
    }
    const list = this.#lists.get(id);
    if (list === undefined) return;
    list.written += [carries?.body, ...carries?.lines?.texts ?? []].join();
    const { running, finishedAtMs, spec } = after.job;
    if (list.final === undefined && running === null && finishedAtMs === null) return;
    list.final ??= spec.payload;
    if (spec.payload !== list.final) fail(id, `was to run ${list.final}, and has ${spec.payload}`);
    if (running === null || spec.queue !== ORDERED_QUEUE) return;
    for (const earlier of this.#lists.values()) {
      if (earlier === list) break;
      if (earlier.first.group !== list.first.group) continue;
      // The place of a list that a handler begins is older than the list (item_order.ts).
      if (spec.submittedBy !== undefined) continue;
      if (ledger.committed(earlier.id)!.job.finishedAtMs !== null) continue;
      fail(id, `started before ${earlier.id}, the earlier list of its ordered key, had ended`);
    }
  }

  atRest(): void {
    const { fail, ledger } = this.context;
    const holders = new Map<string, string>();
    const placed: ItemPayload[] = [];
    for (const { id, first, final } of this.#lists.values()) {
      if (final === undefined) return fail(id, "has never started or ended");
      const list = JSON.parse(final) as ItemPayload[];
      if (list.length > first.size) fail(id, `has ${list.length} of ${first.size} items`);
      const tenant = ledger.committed(id)!.job.spec.concurrencyKey;
      for (const item of list) {
        const name = nameOf(item);
        if (holders.has(name)) fail(id, `has ${name}, as ${holders.get(name)} has`);
        if (item.group !== first.group || item.group.split(" ")[2] !== String(tenant)) {
          fail(id, `is a list of ${first.group} for ${tenant}, and has an item of ${item.group}`);
        }
        holders.set(name, id);
        placed.push(item);
      }
    }
    for (const [name, { job }] of this.#acknowledged) {
      const holder = holders.get(name);
      if (holder === undefined || job !== undefined && job !== holder) {
        fail(job ?? null, `${name} was acknowledged, and is in ${holder ?? "no list"}`);
      }
    }
    for (const [sender, own] of Map.groupBy(placed, ({ sender }) => sender)) {
      this.#checkOrder(sender, own, holders);
    }
  }

  #checkOrder(sender: string, own: ItemPayload[], holders: ReadonlyMap<string, string>): void {
    const { fail, plan } = this.context;
    const planned = plan.senders.find(({ batches }) => batches[0]!.items[0]!.sender === sender);
    for (const [at, item] of own.entries()) {
      const name = nameOf(item);
      if (planned === undefined && !this.#acknowledged.has(name)) {
        fail(holders.get(name)!, `has ${name}, whose attempt has not completed its job`);
      }
      const overtaker = own.slice(0, at).find((earlier) =>
        earlier.number > item.number && (planned?.naming !== "none" || this.#follows(earlier, item))
      );
      if (overtaker) fail(holders.get(name)!, `has ${name} behind ${nameOf(overtaker)}`);
    }
  }

  /** A sender that can't repeat gives up, so only items of one request, or after an answer, have an order. */
  #follows(later: ItemPayload, item: ItemPayload): boolean {
    const sentAtMs = this.#sentAtMs.get(nameOf(later)) ?? -Infinity;
    const name = nameOf(item);
    return sentAtMs === this.#sentAtMs.get(name) ||
      sentAtMs >= (this.#acknowledged.get(name)?.atMs ?? Infinity);
  }
}
