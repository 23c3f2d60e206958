/**
 * Outbox: messages for others that a transition carries, for now or for later.
 *
 *     waiting ──its moment──▶ told to its recipients ──committed by each──▶ waiting for the next moment, or over, swept
 *
 * Intuition: an entry is an actor of its own, inserted with the transition that it speaks for: what is committed is
 * also going to be told. It wakes without a slot, decides nothing, and stays due until it hears that its recipients,
 * which live in any shard, have committed what it says. What differs between kinds of entries is data: {@link Outbox}
 * says how one is stored, {@link OutboxRoute} who is told what, and after whom.
 *
 * Invariants:
 *   outbox.OB1. An entry is committed with the transition that it speaks for, or not at all.
 *   outbox.OB2. Each moment of an entry is told to every recipient at least once, whichever nodes fail meanwhile, and
 *        never before it.
 *   outbox.OB3. An entry that names another one before it is told after that one is over.
 *   outbox.OB4. An entry ends: when all is told, or when its recipient has not come for `ORPHAN_AFTER_MS`.
 * Not here: the way to the recipients (outbox_driver.ts).
 * @module
 */
import type { Behaviour, Stored } from "../../runtime/actor/behaviour.ts";
import { unreachable } from "../../runtime/fault.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { type Draft, LARGE_MARK, type Snapshot, subLane } from "../../runtime/snapshot.ts";
import { decoded, type StoredKinds, withFields } from "../../runtime/unreadable.ts";
import type { OutboxTimes, OutboxTiming } from "./timing.ts";

/** How long after a moment, and after the entry's creation, its recipient may still come, ms: longer than any insert. */
export const ORPHAN_AFTER_MS = 10_000;

/** Items of one message to a recipient. */
export const ITEMS_PER_MESSAGE_MAX = 50;
/** Recipients that may take megabytes, and are told at once: each is read for it. */
export const LARGE_RECIPIENTS_MAX = 8;

/** How entries of one kind are stored. `Content` is JSON, and never changes. */
export interface Outbox {
  /** `Snapshot.kind`. */
  readonly kind: string;
  /** What an entry is called when it cannot be read. */
  readonly title: string;
  readonly timing: OutboxTiming;
  /** Throws if what an entry holds is not of its type. */
  readonly check?: (content: unknown) => void;
  /** Tells whether it may have megabytes. Such entries wait in a lane of their own, and few are in memory at once. */
  readonly isLarge?: (content: unknown) => boolean;
  /** Nothing waits for an entry to be over. So it stays in memory while it is told, and its end shares a later commit. */
  readonly endsLazily?: true;
}

/** An entry: what is to be told, and when. */
export interface OutboxEntry<Content> extends OutboxTimes {
  readonly content: Content;
  readonly createdAtMs: number;
  /** By which the store finds it; absent: none. */
  readonly labels?: readonly string[];
}

/** What an entry receives. */
export type OutboxMessage =
  /** Its time has come. */
  | { readonly kind: "wake" }
  /** All was told up to `atMs`; absent: all of it. `gone`: there was no recipient. */
  | { readonly kind: "told"; readonly atMs?: number; readonly gone?: boolean };

/** What it asks of the world: tell what is due since `atMs`, then answer with `told`. */
export interface OutboxEffect<Content> {
  readonly kind: "tell";
  readonly content: Content;
  readonly atMs: number;
}

/** What one recipient is to be told. */
export interface OutboxItem<Item> {
  readonly to: ActorId;
  readonly item: Item;
  /** The recipient may take megabytes. */
  readonly isLarge?: boolean;
}

/** Who is told what, and after whom: all that differs between outboxes on the way. */
export type OutboxRoute<Content, Item> = (MessageDelivery<Item> | OwnDelivery<Item>) & {
  readonly outbox: Outbox;
  readonly items: (
    content: Content,
    told: { readonly id: ActorId; readonly atMs: number },
  ) => readonly OutboxItem<Item>[];
  /** The entry that must be over before this one; absent: there is no order. */
  readonly after?: (content: Content) => ActorId | null;
};

/** A recipient gets its items in one message. */
interface MessageDelivery<Item> {
  /** The kind of actor that recipients are. */
  readonly recipient: string;
  /** The message that tells a recipient these, of which there is one at least. */
  readonly messageOf: (items: readonly Item[]) => unknown;
  /** What a recipient that is missing is made of; null: it need not be told. Absent: it may still come (outbox.OB4). */
  readonly whenMissing?: (items: readonly Item[]) => Omit<Draft, "shard"> | null;
}

/** A recipient's items take several steps. */
interface OwnDelivery<Item> {
  /** Resolves when all is committed, and rejects if it has to be repeated. */
  readonly deliver: (to: ActorId, items: readonly Item[]) => Promise<void>;
}

/** Entries as a kind of actor. */
export type OutboxBehaviour<Content> = Behaviour<
  OutboxEntry<Content>,
  OutboxMessage,
  never,
  OutboxEffect<Content>
>;

/** The behaviour of the entries of `outbox`. */
export function outboxBehaviour<Content>(outbox: Outbox): OutboxBehaviour<Content> {
  return {
    kind: outbox.kind,
    decode: (snapshot) => decode(outbox, snapshot),
    encode: (entry) => encode(outbox, entry),
    receive: (entry, message, { nowMs }) => {
      switch (message.kind) {
        case "wake": {
          const atMs = outbox.timing.due(entry.momentsMs, nowMs);
          const { content } = entry;
          return {
            state: entry,
            effects: atMs === undefined ? [] : [{ kind: "tell", content, atMs }],
          };
        }
        case "told":
          return {
            state: acknowledged(entry, message, nowMs),
            effects: [],
            ...(outbox.endsLazily && { isDeferrable: true }),
          };
        default:
          return unreachable(message);
      }
    },
    isCached: ({ content }) => outbox.endsLazily === true && !outbox.isLarge?.(content),
    // An entry can be told twice, as by its own driver and by that of ordered keys. The first time deletes it.
    isDoneIfMissing: ({ kind }) => kind === "told",
    wakes: { wake: () => ({ kind: "wake" }), overdue: null },
  };
}

/** What a transition at `nowMs` carries, to tell `content` at these moments (outbox.OB1). */
export function draftOfEntry(
  outbox: Outbox,
  { id, content, nowMs, momentsMs = [nowMs] }: {
    readonly id: ActorId;
    readonly content: unknown;
    readonly nowMs: number;
    readonly momentsMs?: readonly number[];
  },
): Omit<Draft, "shard"> {
  return {
    id,
    kind: outbox.kind,
    createdAtMs: nowMs,
    body: JSON.stringify(content),
    ...encode(outbox, { momentsMs, overAtMs: null, content }),
  };
}

/** Tells whether an entry has been told: what is gone has, and what cannot be read never will be. */
export function isTold({ timing }: Outbox, snapshot: Snapshot | undefined): boolean {
  try {
    return snapshot === undefined || timing.read(snapshot).overAtMs !== null;
  } catch {
    return true;
  }
}

/** While its recipient may still come, a moment stays to be told (outbox.OB4). */
function acknowledged<Content>(
  entry: OutboxEntry<Content>,
  { atMs = Infinity, gone = false }: Extract<OutboxMessage, { readonly kind: "told" }>,
  nowMs: number,
): OutboxEntry<Content> {
  if (gone && nowMs - Math.max(atMs, entry.createdAtMs) < ORPHAN_AFTER_MS) return entry;
  const momentsMs = gone ? [] : entry.momentsMs.filter((ms) => ms > atMs);
  if (momentsMs.length === entry.momentsMs.length) return entry;
  return { ...entry, momentsMs, overAtMs: momentsMs.length === 0 ? nowMs : null };
}

function encode(
  { kind, timing, isLarge }: Outbox,
  times: Omit<OutboxEntry<unknown>, "createdAtMs">,
): Stored {
  const lane = `${kind}/due`;
  const [first] = times.momentsMs;
  return {
    head: timing.write(times),
    index: {
      wakeAtMs: first === undefined ? null : timing.wakeAtMs(first),
      lane: isLarge?.(times.content) ? subLane(lane, LARGE_MARK) : lane,
      rank: 0,
      expireAtMs: times.overAtMs,
      labels: times.labels ?? [],
      tally: times.overAtMs === null ? "waiting" : "over",
    },
  };
}

function decode<Content>(
  { title, timing, check }: Outbox,
  snapshot: Snapshot,
): OutboxEntry<Content> {
  return decoded(snapshot.id, title, () => {
    const { body, createdAtMs, index: { labels } } = snapshot;
    const times = withFields(timing.read(snapshot), { overAtMs: "number?" });
    const content = JSON.parse(body);
    check?.(content);
    return { ...times, createdAtMs, content, ...(labels.length > 0 && { labels }) };
  });
}

/** How the entries of `outbox` are stored. */
export function storedEntries(outbox: Outbox): StoredKinds {
  return { [outbox.kind]: { read: outboxBehaviour(outbox).decode, busy: true } };
}
