/**
 * HandlerLanes: the admission control of jobs, which lets a job run on any node that has its handler.
 *
 * Intuition: a job that is woken for a node without its handler moves, once, to the handler's own lane of its queue.
 * It stays due there and holds up no other job. When the handler is loaded here, the lane is served like any other.
 * While only other nodes have it, the lane's first jobs are offered to them. Such a node lets the job wait in turn with
 * its own, and answers when it has reserved a slot and the permits of the queue. Only then is the start committed.
 *
 *     owner:  due ──offer──▶ waits for the answer ──reserved──▶ start ──▶ release
 *     other:        waits for its turn, for `OFFER_WAIT_MS` ──▶ reserved, until the release or `RESERVED_MS`
 *
 * Invariants: dispatch.HL1. An attempt counts against slots and limits on the node that runs it, so these hold when its
 * job's owner dies. dispatch.HL2. Loading or removing a handler rewrites no waiting job. dispatch.HL3. A job whose
 * offer fails keeps its place.
 * @module
 */
import { delay } from "../../runtime/async.ts";
import type { Clock, Timer } from "../../runtime/clock.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { PEER_FULL_MS } from "../../runtime/limits.ts";
import { baseLane, type DueEntry, hasKey } from "../../runtime/snapshot.ts";
import type {
  AdmissionResult,
  WakeAdmission,
  WakeDecision,
} from "../../runtime/wakeups/wake_admission.ts";
import { handlerOfLane } from "../job/codec.ts";
import type { ExecutorPlace } from "../job/messages.ts";
import type { RemoteWorkers } from "../worker/remote_workers_driver.ts";
import type { Dispatcher } from "./dispatcher_driver.ts";
import type { HistoryGate } from "./history_gate_driver.ts";
import { PeerHandlers, type PeerLink } from "./peer_handlers_driver.ts";
import { PeerSelector } from "./peer_selector.ts";
import type { Slots } from "./slots.ts";
import { WorkerGate } from "./worker_gate_driver.ts";

const OFFER = "attempt/offer";
const RELEASE = "attempt/release";
/** How long an offered job waits for its turn before its owner chooses again, ms: less than an ask's deadline. */
const OFFER_WAIT_MS = 3_000;
/** How long a slot stays reserved if its release never comes, ms. */
const RESERVED_MS = 5_000;
/** Offers under way: of one lane, of one lane with a key, and in all. */
const OFFERS_MAX = { lane: 64, key: 4, all: 8_192 } as const;

/** `busy`: the job's turn didn't come in time. `refused`: the node drains, or lacks the handler. */
type OfferAnswer = "reserved" | "busy" | "refused";

/** Another node's job that was offered to this one. */
interface Guest {
  readonly answer: (answer: OfferAnswer) => void;
  timer: Timer;
  /** Set once it has a slot: ends the reservation. */
  release?: () => void;
}

/** The node's wake-ups, as `NodeSystem` has them. */
interface Wakeups {
  readonly mayWork: boolean;
  capacityFreed(lane: string): void;
  rescan(): void;
  enqueue(entry: DueEntry): void;
  dequeue(id: ActorId): void;
}

export interface HandlerLanesOptions {
  readonly clock: Clock;
  /** Uniform in [0, 1). */
  readonly chance: () => number;
  readonly slots: Slots;
  readonly dispatcher: Pick<Dispatcher, "reserve" | "wakeEnded" | "executorOf" | "knows">;
  readonly system: () => Wakeups;
  /** Jobs also wait in their handler's lane for room for their histories. Absent: they never do. */
  readonly histories?: HistoryGate | undefined;
  /** Absent: this node is alone. */
  readonly link?: PeerLink | undefined;
  /** They get the jobs whose handler this node lacks, before other nodes do. Absent: there are none. */
  readonly remoteWorkers?:
    | Pick<RemoteWorkers, "reserve" | "wakeEnded" | "registry" | "orphans">
    | undefined;
}

/** One per node. */
export class HandlerLanes implements WakeAdmission {
  /** Jobs also wait in their handler's lane while it has no worker. */
  readonly workers: WorkerGate;
  readonly #options: HandlerLanesOptions;
  readonly #peers: PeerHandlers | undefined;
  readonly #selector: PeerSelector;
  /** The node to which each job is being offered. */
  readonly #offers = new Map<ActorId, ExecutorPlace>();
  /** Number of offers under way, by lane. */
  readonly #offersIn = new Map<string, number>();
  readonly #guests = new Map<ActorId, Guest>();

  constructor(options: HandlerLanesOptions) {
    const { clock, chance, link } = options;
    this.#options = options;
    this.workers = new WorkerGate((lane) => options.system().capacityFreed(lane));
    this.#selector = new PeerSelector(clock, chance);
    this.#peers = link && new PeerHandlers(clock, link);
    link?.calls.serve(OFFER, (entry) => this.#receive(entry as DueEntry));
    link?.calls.serve(RELEASE, (id) => this.#dismiss(id as ActorId));
  }

  /** This node has these handlers now. */
  loaded(names: readonly string[]): void {
    const { slots, system } = this.#options;
    if (slots.total === 0) return;
    this.#peers?.announce(names);
    if (system().mayWork) system().rescan();
  }

  /** Tells whether `executor`, by default this node, has the handler. A node that hasn't said is tried. */
  hasHandler(name: string, executor?: ExecutorPlace): boolean {
    if (executor === undefined) return this.#options.dispatcher.knows(name);
    return this.#peers?.has(executor.boot, name) ?? true;
  }

  /** Tells whether no live node or remote worker runs jobs of this name: in `queue`, or without one, in any. */
  isMissing(name: string, queue?: string): boolean {
    if (this.#options.remoteWorkers?.registry.serves(name, queue)) return false;
    if (this.#options.slots.total > 0 && this.hasHandler(name)) return false;
    return (this.#peers?.nodesWith(name) ?? []).length === 0;
  }

  /** The node whose slot is reserved for this job; undefined: this one. */
  executorOf(id: ActorId): ExecutorPlace | undefined {
    return this.#offers.get(id) ?? this.#options.dispatcher.executorOf(id);
  }

  reserve(entry: DueEntry): AdmissionResult {
    const { dispatcher, slots, remoteWorkers, histories } = this.#options;
    if (remoteWorkers?.orphans.holdsBack) return "no-queue"; // (worker.O2)
    const name = handlerOfLane(entry.lane);
    if (name === undefined) {
      const room = dispatcher.reserve(entry);
      // `no-slot` would also skip the lanes of remote workers, whose jobs need no slot.
      return room === "no-slot" && remoteWorkers?.registry.servesAny ? "no-queue" : room;
    }
    const isGuest = this.#guests.has(entry.id);
    if (!this.hasHandler(name)) {
      if (isGuest) return "no-lane";
      return remoteWorkers?.reserve(entry, name) ?? this.#reserveOffer(entry, name);
    }
    if (this.workers.refuses(entry.lane, name)) return "no-lane";
    const own = { ...entry, lane: baseLane(entry.lane) };
    const room = slots.reserve(own);
    if (room === "held" && histories?.admits(entry, name) === false) {
      slots.settled(entry.id);
      return "no-lane";
    }
    if (room === "held") this.workers.admitted(entry, name);
    if (room === "held" || isGuest || !slots.isFull(own)) return room;
    return this.#reserveOffer(entry, name) === "held" ? "held" : room;
  }

  beforeWake(entry: DueEntry): Promise<WakeDecision> | undefined {
    const place = this.#offers.get(entry.id);
    if (place !== undefined) return this.#offer(entry, place);
    const guest = this.#guests.get(entry.id);
    if (guest === undefined) return undefined;
    guest.timer.cancel();
    guest.timer = this.#options.clock.after(RESERVED_MS, () => this.#dismiss(entry.id));
    guest.answer("reserved");
    return new Promise((decide) => guest.release = () => decide("drop"));
  }

  afterWake(entry: DueEntry): Promise<WakeDecision> | undefined {
    return this.workers.afterWake(entry);
  }

  wakeEnded(entry: DueEntry): void {
    const { dispatcher, link, slots, system } = this.#options;
    const { id, lane } = entry;
    this.#options.remoteWorkers?.wakeEnded(entry);
    this.#options.histories?.settled(id);
    this.workers.wakeEnded(entry, {
      started: !slots.isReserved({ ...entry, lane: baseLane(lane) }),
    });
    const place = this.#offers.get(id);
    if (place === undefined) return dispatcher.wakeEnded(entry);
    // It follows the attempt, if there is one, which has taken over the slot by then.
    link?.calls.tell(place.boot, RELEASE, id);
    this.#offers.delete(id);
    const left = (this.#offersIn.get(lane) ?? 0) - 1;
    if (left > 0) this.#offersIn.set(lane, left);
    else this.#offersIn.delete(lane);
    system().capacityFreed(lane);
  }

  /** Chooses another node for a job. If only full ones have its handler, and this one doesn't, it waits at one of them. */
  #reserveOffer({ id, lane }: DueEntry, name: string): AdmissionResult {
    const offered = this.#offersIn.get(lane) ?? 0;
    if (offered >= (hasKey(lane) ? OFFERS_MAX.key : OFFERS_MAX.lane)) return "no-lane";
    const nodes = this.#peers?.nodesWith(name) ?? [];
    const any = nodes.length > 0 && nodes[Math.floor(this.#options.chance() * nodes.length)];
    if (!any) return "no-lane";
    if (this.#offers.size >= OFFERS_MAX.all) return "no-queue";
    const free = this.#selector.pick(nodes);
    if (free === undefined && this.hasHandler(name)) return "no-lane";
    this.#offers.set(id, free ?? { node: any.name, boot: any.boot });
    this.#offersIn.set(lane, offered + 1);
    return "held";
  }

  async #offer(
    { id, wakeAtMs, lane, rank }: DueEntry,
    { boot }: ExecutorPlace,
  ): Promise<WakeDecision> {
    const { clock, link } = this.#options;
    const answer = await link?.calls.ask(boot, OFFER, { id, wakeAtMs, lane, rank })
      .catch((): OfferAnswer => "refused");
    if (answer === "reserved") return "wake";
    this.#selector.markFull(boot);
    // Asking again at once would get the same refusal.
    if (answer !== "busy") await delay(PEER_FULL_MS, { clock });
    return "again"; // (dispatch.HL3)
  }

  /** Lets another node's job wait for its turn here (dispatch.HL1). */
  #receive(entry: DueEntry): OfferAnswer | Promise<OfferAnswer> {
    const { clock, system } = this.#options;
    const { id, lane } = entry;
    const isWelcome = system().mayWork && this.hasHandler(handlerOfLane(lane) ?? "");
    if (!isWelcome || this.#guests.has(id) || this.#offers.has(id)) return "refused";
    return new Promise((answer) => {
      this.#guests.set(id, { answer, timer: clock.after(OFFER_WAIT_MS, () => this.#dismiss(id)) });
      system().enqueue(entry);
    });
  }

  #dismiss(id: ActorId): void {
    const guest = this.#guests.get(id);
    if (guest === undefined) return;
    this.#guests.delete(id);
    guest.timer.cancel();
    if (guest.release !== undefined) return guest.release();
    this.#options.system().dequeue(id);
    guest.answer("busy");
  }
}
