/**
 * Mailbox: which message an actor handles next.
 *
 * Intuition: there are two priorities. System messages about an actor's own work (an attempt ended, it is due) go
 * before users' requests and have room of their own, so that many requests can neither delay nor displace them.
 *
 * Invariants: actor.M1. Within a priority, first in is first out. actor.M2. No user message leaves while a system
 * message waits, except one that was put back. actor.M3. `offer` refuses a message beyond the bound of its priority;
 * `putBack` never refuses.
 * @module
 */
import { MAILBOX_SYSTEM_MAX, MAILBOX_USER_MAX } from "../limits.ts";
import { pushed } from "../memory/short_lists.ts";

/** Which queue of the mailbox a message waits in. */
export type MessagePriority = "system" | "user";

/** A bounded queue for each of the two priorities. Empty queues cost nothing. */
export class Mailbox<Item> {
  #system: Item[] = [];
  #user: Item[] = [];

  /** Messages waiting, of both priorities. */
  get size(): number {
    return this.#system.length + this.#user.length;
  }

  /** Adds `item` to its queue; false when that is full (actor.M3) and nothing was added. */
  offer(lane: MessagePriority, item: Item): boolean {
    const items = lane === "system" ? this.#system : this.#user;
    const bound = lane === "system" ? MAILBOX_SYSTEM_MAX : MAILBOX_USER_MAX;
    if (items.length >= bound) return false;
    if (lane === "system") this.#system = pushed(items, item);
    else this.#user = pushed(items, item);
    return true;
  }

  /** Puts messages that were taken back in front of all others, in this order. */
  putBack(...items: readonly Item[]): void {
    this.#system.unshift(...items);
  }

  /** The next message, or undefined (actor.M1, actor.M2). Cost: O(queue length); queues are short. */
  take(): Item | undefined {
    return this.#system.shift() ?? this.#user.shift();
  }

  /** The same without taking it. */
  peek(): Item | undefined {
    return this.#system[0] ?? this.#user[0];
  }

  /** Empties both queues, oldest first, system before user. */
  drain(): Item[] {
    const items = [...this.#system, ...this.#user];
    this.#system = [];
    this.#user = [];
    return items;
  }
}
