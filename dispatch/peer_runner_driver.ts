/**
 * PeerRunner: runs this node's jobs on the other nodes, and theirs here. It has all messages between nodes about their
 * own attempts.
 *
 * Intuition: a job that this node can't run now is offered to one that has its handler. That node lets it wait in turn
 * with its own jobs, and answers when it has reserved a slot and the permits of the queue. Only then is the start
 * committed. A job in a lane for any handler and without limits needs no permits, so it goes without an offer to a node
 * that seems free. Jobs that have limits or lack a sandbox usually wait for their owner. While a node is slow they are
 * offered too: it owns no jobs, so its slots would be lost to them (roster.P4).
 *
 *     owner:  due ──offer──▶ waits for the answer ──reserved──▶ start ──▶ run ──▶ release
 *     other:        waits for its turn, for `OFFER_WAIT_MS` ──▶ reserved, until the run, the release or `RESERVED_MS`
 *
 * Invariants: dispatch.HL1. An attempt counts against slots and limits on the node that runs it, so these hold when its
 * job's owner dies. dispatch.HL3. A job whose offer fails keeps its place. dispatch.X6. A node without room refuses an
 * attempt, and its job is due again as before.
 * @module
 */
import { delay } from "../runtime/async.ts";
import type { Clock, Timer } from "../runtime/clock.ts";
import type { Channel, Nodes } from "../runtime/cluster/nodes_driver.ts";
import type { Peer } from "../runtime/cluster/peer.ts";
import { Fault } from "../runtime/fault.ts";
import type { ActorId } from "../runtime/ids.ts";
import { PEER_FULL_MS } from "../runtime/limits.ts";
import { baseLane, type DueEntry, hasKey } from "../runtime/snapshot.ts";
import {
  type NoRoom,
  type Run,
  type WakeDecision,
  WAKES_AT_ONCE_MAX,
} from "../runtime/wakeups/wake_admission.ts";
import type { AttemptKey, AttemptOrder, AttemptTrace } from "../actors/job/attempt/attempt.ts";
import { handlerOfLane, isListLane } from "../actors/job/codec.ts";
import type { AbortReason, ExecutorPlace } from "../actors/job/messages.ts";
import type { Attempts } from "./attempts_driver.ts";
import type { NodeRunner } from "./node_runner_driver.ts";
import { PeerHandlers } from "./peer_handlers_driver.ts";
import { PeerSelector } from "./peer_selector.ts";
import type { Slots } from "./slots.ts";
import type {
  AbortEffect,
  AttemptDispatch,
  ConfirmEffect,
  Matching,
  Reservation,
  Runner,
} from "./runner.ts";

/** How long an offered job waits for its turn before its owner chooses again, ms: less than an ask's deadline. */
const OFFER_WAIT_MS = 3_000;
/** How long a slot stays reserved if its release never comes, ms. */
const RESERVED_MS = 5_000;
/** Offers under way: of one lane, of one lane with a key, and in all. */
const OFFERS_MAX = { lane: 64, key: 4, all: 8_192 } as const;

/** `busy`: the job's turn didn't come in time. `refused`: the node drains, or lacks the handler. */
type OfferAnswer = "reserved" | "busy" | "refused";

/** An attempt that is to stop. */
interface AttemptAbort extends AttemptKey {
  readonly reason: AbortReason;
}

/** With their name, the pool of the jobs whose handler only other nodes have. */
const POOL = "job/peers ";
const NO_ROOM = { name: "NoRoom", message: "the node has no room" };

/** Another node's job that was offered to this one. */
interface Guest {
  /** Empty: it waits in a lane for any handler. */
  readonly handler: string;
  readonly answer: (answer: OfferAnswer) => void;
  timer: Timer;
  /** Set while it has a slot, with the function that ends its wake-up. */
  held?: { readonly room: Reservation; readonly end: () => void };
}

/** The node's wake-ups, as `NodeSystem` has them. */
export interface Wakeups {
  readonly mayWork: boolean;
  capacityFreed(lane?: string): void;
  regroup(): void;
  enqueue(entry: DueEntry): void;
  dequeue(id: ActorId): void;
}

/** The span of an attempt's way to another node. */
interface DispatchSpan {
  readonly traceparent: string;
  end(error?: { readonly name: string; readonly message: string }): void;
}

export interface PeerRunnerOptions {
  readonly clock: Clock;
  /** Uniform in [0, 1). */
  readonly chance: () => number;
  readonly nodes: Nodes;
  readonly here: Pick<NodeRunner, "knows" | "poolsIn" | "waitingPoolsIn" | "reserve" | "runIfFree">;
  readonly slots: Pick<Slots, "check" | "countsAttempts">;
  readonly attempts: Pick<Attempts, "knows" | "abort" | "confirm" | "giveBack">;
  readonly system: Wakeups;
  /** Begins that span, for the node `to`; absent: tracing is off. */
  readonly traceDispatch?:
    | ((order: AttemptOrder, trace: AttemptTrace & { readonly to: string }) => DispatchSpan)
    | undefined;
}

/** The limits of such a pool's jobs are applied by the nodes that run them (dispatch.HL1). */
export function isPeerPool(name: string): boolean {
  return name.startsWith(POOL);
}

/** One per node of a cluster. */
export class PeerRunner implements Runner {
  readonly handlers: PeerHandlers;
  readonly #options: PeerRunnerOptions;
  readonly #selector: PeerSelector;
  readonly #calls: {
    readonly offer: Channel<DueEntry, OfferAnswer>;
    readonly release: Channel<ActorId, void>;
    readonly run: Channel<AttemptDispatch, boolean>;
    readonly confirm: Channel<AttemptKey, void>;
    readonly abort: Channel<AttemptAbort, void>;
  };
  /** The jobs that are being offered, and their number by lane. */
  readonly #offers = new Set<ActorId>();
  readonly #offersIn = new Map<string, number>();
  readonly #guests = new Map<ActorId, Guest>();

  constructor(options: PeerRunnerOptions) {
    const { clock, chance, nodes, attempts } = options;
    this.#options = options;
    this.#selector = new PeerSelector(clock, chance);
    this.handlers = new PeerHandlers(clock, nodes, () => options.system.regroup());
    this.#calls = {
      offer: nodes.channel("attempt/offer", (entry) => this.#receive(entry)),
      release: nodes.channel("attempt/release", (id) => this.#dismiss(id)),
      run: nodes.channel("attempt/run", (dispatch) => this.#accept(dispatch)),
      confirm: nodes.channel("attempt/confirm", (key) => attempts.confirm(key)),
      abort: nodes.channel("attempt/abort", ({ token, reason }) => attempts.abort(token, reason)),
    };
  }

  poolOf(lane: string, handler: string | undefined): string | undefined {
    if (handler === undefined) return undefined;
    const needed = this.handlers.neededFor(handler, isListLane(lane));
    return this.handlers.isElsewhere(needed) ? POOL + needed : undefined;
  }

  /** Tells whether the lane has lists that this node must leave to those that declare `collect`. */
  isForOthers(lane: string): boolean {
    return isListLane(lane) && this.handlers.collectsOnlyElsewhere(handlerOfLane(lane)!);
  }

  /** Takes jobs that this node has no slot or no handler for. */
  match(due: Matching): void {
    const pools = due.pools().filter(isPeerPool);
    const { here, nodes } = this.#options;
    const moving = nodes.hasSlow
      ? here.waitingPoolsIn(due).filter(({ line }) => line === "")
      : here.poolsIn(due, { withSlots: false }).filter(({ mayMove }) => mayMove);
    for (const { name } of moving) pools.push(name);
    if (pools.length > 0) {
      due.take(due.demand({ pools, count: WAKES_AT_ONCE_MAX }, (run) => this.#reserve(run)));
    }
  }

  /** This node has these handlers now. */
  loaded(names: readonly string[], collecting: readonly string[]): void {
    this.handlers.announce(names, collecting);
    for (const [id, { handler }] of this.#guests) if (!names.includes(handler)) this.#dismiss(id);
  }

  /** Only a job whose handler this node lacks waits at a full node. */
  #reserve([{ id, lane }]: Run): Reservation | NoRoom {
    const { chance, here, slots } = this.#options;
    const handler = handlerOfLane(lane);
    const isHere = handler === undefined || here.knows(handler) && !this.isForOthers(lane);
    const refusal = this.#guests.has(id) ? "pass" : isHere && slots.check(baseLane(lane));
    if (refusal) return refusal;
    if (handler === undefined && !slots.countsAttempts(baseLane(lane))) {
      const place = this.#pick(this.#options.nodes.working());
      return place === undefined ? "no-slot" : this.#reservation(lane, place);
    }
    const offered = this.#offersIn.get(lane) ?? 0;
    if (offered >= (hasKey(lane) ? OFFERS_MAX.key : OFFERS_MAX.lane)) {
      return isHere ? "pass" : "no-key";
    }
    const nodes = handler === undefined
      ? this.#options.nodes.working()
      : this.handlers.nodesWith(this.handlers.neededFor(handler, isListLane(lane)));
    const any = nodes.length > 0 && nodes[Math.floor(chance() * nodes.length)];
    if (!any || this.#offers.size >= OFFERS_MAX.all) return "no-slot";
    const free = this.#pick(nodes);
    if (free === undefined && isHere) return "no-slot";
    this.#offers.add(id);
    this.#offersIn.set(lane, offered + 1);
    const place = free ?? { node: any.name, boot: any.boot };
    const reservation = this.#reservation(lane, place);
    const release = () => this.#endOffer({ id, lane }, place);
    return {
      ...reservation,
      beforeWake: (entry) => this.#offer(entry, place),
      run: (effect) => (reservation.run(effect), release()),
      release,
    };
  }

  /** A slow node gets a job only if no other has room for it (roster.P4). */
  #pick(peers: readonly Peer[]): ExecutorPlace | undefined {
    const sound = peers.filter(({ boot }) => !this.#options.nodes.isSlow(boot));
    return this.#selector.pick(sound) ??
      (sound.length < peers.length ? this.#selector.pick(peers) : undefined);
  }

  /**
   * Reserves slots of this node, also for a job that another node has offered. The wake-up of that lasts until its
   * attempt has come, or won't.
   */
  reserveHere(run: Run): Reservation | NoRoom {
    // Such jobs are reserved one by one.
    const guestAt = this.#guests.size === 0 ? -1 : run.findIndex(({ id }) => this.#guests.has(id));
    const room = this.#options.here.reserve(guestAt < 0 ? run : [run[0], ...run.slice(1, guestAt)]);
    return typeof room === "string" || guestAt !== 0 ? room : this.#forGuest(run[0], room);
  }

  #forGuest(entry: DueEntry, room: Reservation): Reservation {
    let hasRun = false;
    const run: Reservation["run"] = (effect) => (hasRun = true, room.run(effect));
    return {
      count: 1,
      start: room.start,
      beforeWake: async () => {
        const isRefused = await room.beforeWake?.(entry) === "again" && this.#guests.has(entry.id);
        return isRefused ? "again" : await this.#hold(entry.id, { ...room, run });
      },
      run,
      release: () => hasRun ? undefined : room.release(entry),
    };
  }

  abort({ boot, key, reason }: AbortEffect): void {
    this.#calls.abort.tell(boot, { ...key, reason });
  }

  confirm({ boot, key }: Pick<ConfirmEffect, "boot" | "key">): void {
    this.#calls.confirm.deliver(boot, key);
  }

  #reservation(lane: string, place: ExecutorPlace): Reservation {
    return {
      count: 1,
      start: { kind: "start", lane, executor: place },
      run: ({ order, repeated }) =>
        void this.#run(place, { order, repeated, lane: baseLane(lane) }),
      release: () => {},
    };
  }

  async #offer(
    { id, wakeAtMs, lane, rank }: DueEntry,
    { boot }: ExecutorPlace,
  ): Promise<WakeDecision> {
    const { clock } = this.#options;
    const answer = await this.#calls.offer.ask(boot, { id, wakeAtMs, lane, rank })
      .catch((): OfferAnswer => "refused");
    if (answer === "reserved") return "wake";
    this.#selector.markFull(boot);
    // Asking again at once would get the same refusal.
    if (answer !== "busy") await delay(PEER_FULL_MS, { clock });
    return "again"; // (dispatch.HL3)
  }

  /** The release follows the attempt, if there is one, which has taken over the slot by then. */
  #endOffer({ id, lane }: Pick<DueEntry, "id" | "lane">, { boot }: ExecutorPlace): void {
    const { system } = this.#options;
    this.#calls.release.tell(boot, id);
    this.#offers.delete(id);
    const left = (this.#offersIn.get(lane) ?? 0) - 1;
    if (left > 0) this.#offersIn.set(lane, left);
    else this.#offersIn.delete(lane);
    system.capacityFreed(lane);
  }

  /** An order without an answer is settled by asking whether the attempt runs there. */
  async #run(place: ExecutorPlace, dispatch: AttemptDispatch): Promise<void> {
    const { key } = dispatch.order;
    try {
      if (await this.#send(place, dispatch)) return;
      this.#selector.markFull(place.boot);
    } catch (error) {
      const isUndelivered = error instanceof Fault && error.code !== "timeout";
      if (!isUndelivered) return this.confirm({ boot: place.boot, key });
    }
    this.#options.attempts.giveBack(key, "the node it was given to had no room"); // (dispatch.X6)
  }

  /** False: that node has no slot. The attempt's span is a child of the dispatch's. */
  async #send({ node, boot }: ExecutorPlace, dispatch: AttemptDispatch): Promise<boolean> {
    const { traceDispatch } = this.#options;
    const { order } = dispatch;
    const span = order.trace && traceDispatch?.(order, { ...order.trace, to: node });
    if (!order.trace || !span) return await this.#calls.run.ask(boot, dispatch);
    const { traceparent } = span;
    const trace = { ...order.trace, parent: traceparent };
    try {
      const traced = { ...dispatch, order: { ...order, trace } };
      const taken = await this.#calls.run.ask(boot, traced, { traceparent });
      span.end(taken ? undefined : NO_ROOM);
      return taken;
    } catch (error) {
      span.end(error as Error);
      throw error;
    }
  }

  /** Lets another node's job wait for its turn here (dispatch.HL1). */
  #receive(entry: DueEntry): OfferAnswer | Promise<OfferAnswer> {
    const { clock, here, system } = this.#options;
    const { id, lane } = entry;
    const handler = handlerOfLane(lane) ?? "";
    const isWelcome = system.mayWork && (handler === "" || here.knows(handler));
    if (!isWelcome || this.#guests.has(id) || this.#offers.has(id)) return "refused";
    return new Promise((answer) => {
      this.#guests.set(id, {
        handler,
        answer,
        timer: clock.after(OFFER_WAIT_MS, () => this.#dismiss(id)),
      });
      system.enqueue(entry);
    });
  }

  #hold(id: ActorId, room: Reservation): Promise<WakeDecision> {
    const guest = this.#guests.get(id);
    if (guest === undefined) return Promise.resolve("drop");
    guest.timer.cancel();
    guest.timer = this.#options.clock.after(RESERVED_MS, () => this.#dismiss(id));
    guest.answer("reserved");
    return new Promise((decide) => guest.held = { room, end: () => decide("drop") });
  }

  /** Runs an attempt of another node's job; false: there is no room for it (dispatch.X6). */
  #accept(dispatch: AttemptDispatch): boolean {
    const { attempts, here, system } = this.#options;
    const { token, jobId } = dispatch.order.key;
    if (attempts.knows(token)) return true;
    if (!system.mayWork) return false;
    const room = this.#guests.get(jobId as ActorId)?.held?.room;
    const isHeld = room !== undefined && baseLane(room.start.lane ?? "") === dispatch.lane;
    if (!isHeld) return here.runIfFree(dispatch);
    room.run(dispatch);
    this.#dismiss(jobId as ActorId);
    return true;
  }

  #dismiss(id: ActorId): void {
    const guest = this.#guests.get(id);
    if (guest === undefined) return;
    this.#guests.delete(id);
    guest.timer.cancel();
    if (guest.held !== undefined) return guest.held.end();
    this.#options.system.dequeue(id);
    guest.answer("busy");
  }
}
