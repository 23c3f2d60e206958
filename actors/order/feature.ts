/**
 * The feature of ordered keys.
 * @module
 */
import type { Feature } from "../feature.ts";
import { storedEntries } from "../outbox/outbox.ts";
import { decodeOrderedKey, ORDERED_KEY_KIND, orderedKeyBehaviour } from "./behaviour.ts";
import { isOrderId } from "./ids.ts";
import { OrderDriver } from "./order_driver.ts";
import { ORDER_OUTBOX, orderRoute } from "./outbox.ts";
import { decodePage, PAGE_KIND, pageBehaviour } from "./page.ts";

/** Keys that repeat a task at once. */
const KEYS_AWAKE_MAX = 256;
/** Outbox entries that are told at once. */
const ENTRIES_AWAKE_MAX = 2_048;

export const orderedKeyFeature = {
  kinds: {
    [ORDERED_KEY_KIND]: { read: decodeOrderedKey, busy: true },
    [PAGE_KIND]: { read: decodePage, busy: true },
    ...storedEntries(ORDER_OUTBOX),
  },
  reservedIds: [{ has: isOrderId, rule: "must not contain @~order/, @~page- or @~turn-" }],
  install({ host }) {
    const { system, clock } = host;
    const driver = new OrderDriver(system, clock);
    host.register({
      behaviour: orderedKeyBehaviour,
      perform: (task, { id }) => driver.perform(task, id),
      admission: KEYS_AWAKE_MAX,
    });
    host.register({ behaviour: pageBehaviour });
    host.outbox(orderRoute(() => clock.wallMs()), ENTRIES_AWAKE_MAX);
    host.events.subscribe(driver);
  },
} satisfies Feature;
