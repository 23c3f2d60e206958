/**
 * OutboxDriver: brings what the entries of an outbox say to their recipients.
 *
 * Intuition: nothing is remembered here. An entry that could not be told now stays due, and is woken again. Messages
 * that come for a recipient while others are on their way to it travel together, so that a storm of them costs it few
 * commits.
 *
 * Invariants: outbox.OD1. An entry hears that it was told only when each recipient has committed what it says.
 * outbox.OD2. One message at a time is on its way to one recipient. outbox.OD3. Nothing is told before the entry before
 * it is over (outbox.OB3). outbox.OD4. At most `LARGE_RECIPIENTS_MAX` large recipients are being told.
 * @module
 */
import type { MessageOutcome } from "../../runtime/actor/envelope.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { Draft, Snapshot } from "../../runtime/snapshot.ts";
import type { NewActor } from "../../runtime/system/actor_system.ts";
import {
  isTold,
  ITEMS_PER_MESSAGE_MAX,
  LARGE_RECIPIENTS_MAX,
  type OutboxEffect,
  type OutboxItem,
  type OutboxMessage,
  type OutboxRoute,
} from "./outbox.ts";

/** How often an entry looks for the end of the one before it that is at work nowhere here, ms, and how many times. */
const LOOK_EVERY_MS = 50;
const LOOKS_MAX = 20;

type OnOutcome = (
  settled: Pick<MessageOutcome<unknown>, "kind"> & { readonly unreadable?: ActorId },
) => void;
interface Address {
  readonly kind: string;
  readonly id: ActorId;
}

/** The runtime, as far as an outbox needs it. */
export interface OutboxSystem {
  /** Recipients are told as by strangers, `user`: that nobody is there is no dead letter. */
  readonly router: {
    send(
      to: Address,
      letter: { readonly lane: "user" | "system"; readonly message: unknown },
      settle: OnOutcome,
    ): void;
  };
  /** Inserts an actor unless it exists. Rejects with a `Fault`, as does `read`. */
  create(draft: NewActor): Promise<unknown>;
  read(id: ActorId): Promise<Snapshot | undefined>;
}

/** What the driver needs of its node. */
export interface OutboxDriverOptions {
  readonly clock: Pick<Clock, "after">;
  /** Holds an entry back from its next wake-up while it is being told. */
  readonly admission: { begin(id: ActorId): boolean; end(id: ActorId): void };
  readonly system: OutboxSystem;
}

/** What became of telling somebody. */
type ToldOutcome = "committed" | "missing" | "failed";
type OnTold = (outcome: ToldOutcome) => void;

/** The mail for one recipient. */
interface Mail<Item> {
  readonly pending: { readonly item: Item; readonly onTold: OnTold }[];
  inFlight: boolean;
}

/** The way of the entries of one outbox. */
export class OutboxDriver<Content, Item> {
  readonly #mail = new Map<ActorId, Mail<Item>>();
  /** Entries at work here, and who waits for their end. */
  readonly #active = new Map<ActorId, ((over: boolean) => void)[]>();
  /** Items for large recipients that are on their way, and those that wait for that (outbox.OD4). */
  #largeUnderWay = 0;
  readonly #largeWaiting: (() => void)[] = [];

  constructor(
    private readonly route: OutboxRoute<Content, Item>,
    private readonly options: OutboxDriverOptions,
  ) {}

  /** Performs what an entry asked for (actor.B2, outbox.OD1). */
  perform({ content, atMs }: OutboxEffect<Content>, { id }: Pick<Snapshot, "id">): void {
    if (!this.options.admission.begin(id)) return;
    this.#active.set(id, []);
    const end = (over: boolean): void => {
      const waiting = this.#active.get(id) ?? [];
      this.#active.delete(id);
      this.options.admission.end(id);
      for (const next of waiting) next(over);
    };
    this.#whenOver(this.route.after?.(content) ?? null, LOOKS_MAX, (over) => {
      if (!over) return end(false);
      this.deliver(this.route.items(content, { id, atMs }), (outcome) => {
        if (outcome === "failed") return end(false);
        const told = { kind: "told", atMs, gone: outcome === "missing" } as const;
        this.#signal(id, told, ({ kind }) => end(kind === "handled"));
      });
    });
  }

  /** Tells each recipient; `onTold` is called once: nothing failed if it is not `failed`. */
  deliver(items: readonly OutboxItem<Item>[], onTold: OnTold): void {
    let [open, worst]: [number, ToldOutcome] = [items.length, "committed"];
    if (open === 0) return onTold(worst);
    const told: OnTold = (outcome) => {
      if (worst !== "failed" && outcome !== "committed") worst = outcome;
      if (--open === 0) onTold(worst);
    };
    for (const { to, item, isLarge } of items) {
      if (isLarge) this.#enqueueLarge(to, item, told);
      else this.#enqueue(to, item, told);
    }
  }

  /** Calls `next` when `id` is over, or with false when that takes too long (outbox.OD3). */
  #whenOver(id: ActorId | null, looks: number, next: (over: boolean) => void): void {
    if (id === null) return next(true);
    const waiting = this.#active.get(id);
    if (waiting !== undefined) return void waiting.push(next);
    this.options.system.read(id).then((found) => {
      if (isTold(this.route.outbox, found)) return next(true);
      if (looks <= 1) return next(false);
      // It may be due and find no room, since those that wait for it have it.
      this.#signal(id, { kind: "wake" });
      this.options.clock.after(LOOK_EVERY_MS, () => this.#whenOver(id, looks - 1, next));
    }, () => next(false));
  }

  #signal(id: ActorId, message: OutboxMessage, settle: OnOutcome = () => {}): void {
    const { kind } = this.route.outbox;
    this.options.system.router.send({ kind, id }, { lane: "system", message }, settle);
  }

  #enqueueLarge(to: ActorId, item: Item, onTold: OnTold): void {
    if (this.#largeUnderWay === LARGE_RECIPIENTS_MAX) {
      return void this.#largeWaiting.push(() => this.#enqueueLarge(to, item, onTold));
    }
    this.#largeUnderWay++;
    this.#enqueue(to, item, (outcome) => {
      this.#largeUnderWay--;
      this.#largeWaiting.shift()?.();
      onTold(outcome);
    });
  }

  #enqueue(to: ActorId, item: Item, onTold: OnTold): void {
    const mail = this.#mail.getOrInsertComputed(to, () => ({ pending: [], inFlight: false }));
    mail.pending.push({ item, onTold });
    if (!mail.inFlight) this.#send(to, mail);
  }

  #send(to: ActorId, mail: Mail<Item>): void {
    const batch = mail.pending.splice(0, ITEMS_PER_MESSAGE_MAX);
    if (batch.length === 0) return void this.#mail.delete(to);
    mail.inFlight = true;
    const { route } = this;
    const items = batch.map(({ item }) => item);
    const told: OnTold = (outcome) => {
      for (const { onTold } of batch) onTold(outcome);
      mail.inFlight = false;
      this.#send(to, mail);
    };
    if ("deliver" in route) {
      return void route.deliver(to, items).then(() => told("committed"), () => told("failed"));
    }
    const { recipient, messageOf, whenMissing } = route;
    const tell = { to: { kind: recipient, id: to }, message: messageOf(items) };
    tellOrMake(this.options.system, tell, whenMissing && (() => whenMissing(items)), told);
  }
}

/** Tells an actor; one that is missing is made first, of what `make` says, unless that is null: it has heard all that it needs. */
export function tellOrMake(
  system: OutboxSystem,
  { to, message }: { readonly to: Address; readonly message: unknown },
  make: (() => Omit<Draft, "shard"> | null) | undefined,
  onTold: OnTold,
): void {
  const send = (next: OnOutcome) => system.router.send(to, { lane: "user", message }, next);
  const settle: OnOutcome = ({ kind }) => onTold(kind === "handled" ? "committed" : "failed");
  send((settled) => {
    // An unreadable recipient counts as missing, or the entry would be retried for ever.
    if (settled.kind !== "missing" && settled.unreadable === undefined) return settle(settled);
    if (make === undefined) return onTold("missing");
    const draft = make();
    if (draft === null) return onTold("committed");
    // Accepted work and alerts must go on in a full store (store.S9).
    system.create({ ...draft, needsRoom: false }).then(() => send(settle), () => onTold("failed"));
  });
}
