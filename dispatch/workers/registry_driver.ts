/**
 * WorkerRegistry: the workers that are connected to the cluster, as every node knows them.
 *
 * Intuition: nothing is stored. The node that gets a worker's declaration tells the others, with how long that counts.
 * From then on, workers and nodes name it by its digest, and send it again to a node that doesn't know that. So a node
 * that starts knows all workers within a moment, and no attempt depends on the registry: leases do that
 * (leases_driver.ts). Changes go to all nodes soon, in batches. That workers are still there goes to one node after
 * another, so the messages of a node grow neither with its workers nor with the cluster.
 *
 * Invariant: worker.WR1. A connected worker's `worker` is the same object for as long as its declaration is unchanged.
 * @module
 */
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { KeyShares } from "./key_shares.ts";
import {
  DECLARATIONS_CHARS_MAX,
  POLL_WAIT_MS_MAX,
  REPEAT_TO_ONE_MS,
  WORKERS_MAX,
} from "./limits.ts";
import type { Channel, Nodes } from "../../runtime/cluster/nodes_driver.ts";
import {
  type Heartbeat,
  type JobKind,
  takes,
  type WorkerInfo,
  type WorkerState,
} from "./protocol.ts";

/** Another node hears of the workers here this often at most, ms. */
const SHARE_EVERY_MS = 1_000;
/** A node that gets a worker's requests itself hears of that worker so many times in a lease. */
const REMINDERS_PER_LEASE = 4;
/** And at least this often, so that it shows when a worker with a long lease was last seen, ms. */
const REMIND_EVERY_MS_MAX = 5_000;
/** After changes were sent, further ones are gathered for this long for each other node, ms. */
const GATHER_MS = 5;
/** Characters of declarations after which a message to another node is full. */
const SHARE_CHARS_MAX = 512 * 1024;
/** So many sightings without declarations are no larger. */
const SHORT_SIGHTINGS_MAX = 2_000;
/** 132 bits. */
const DIGEST_CHARS = 22;
const NO_HEARTBEAT: Heartbeat = { held: [], finishedPoll: 0 };
const STATES: readonly WorkerState[] = ["working", "stopping", "stopped"];

/** A connected worker. Times are of the wall clock. */
export interface ConnectedWorker {
  readonly worker: WorkerInfo;
  readonly state: WorkerState;
  readonly connectedAtMs: number;
  readonly lastSeenAtMs: number;
}

/** What one node tells the others about a worker. */
interface Sighting extends ConnectedWorker {
  readonly validForMs: number;
}

/** The same for a node that should have the declaration. */
interface ShortSighting extends Omit<Sighting, "worker"> {
  readonly id: string;
  readonly digest: string;
}

interface Entry {
  worker: WorkerInfo;
  state: WorkerState;
  connectedAtMs: number;
  lastSeenAtMs: number;
  /** The latest that this node has got. */
  heartbeat: Heartbeat;
  /** Until when it counts as connected (monotonic, ms), by the node that has seen it. */
  readonly untilMs: Map<InstanceId, number>;
  /** Its requests that are under way at this node. */
  requests: number;
  /** When a request of it last began or ended at this node (monotonic, ms). */
  seenHereMs: number;
  /** The latest other node that isn't slow and has told of it, and when (monotonic, ms). */
  elsewhere: { readonly node: InstanceId; readonly atMs: number } | undefined;
}

/** One per node. */
export class WorkerRegistry {
  /** Some worker sends its requests to several nodes, as behind a load balancer. */
  doWorkersRoam = false;
  readonly #entries = new Map<string, Entry>();
  /** Those that take jobs, by their {@link termsOf terms}. */
  readonly #byTerm = new Map<string, Set<Entry>>();
  /** The nodes that have been told of all workers seen here, and when (monotonic, ms); the longest ago first. */
  readonly #informed = new Map<InstanceId, number>();
  /** The changes that are being gathered; undefined: the next is sent at once. */
  #changes: Set<Entry> | undefined;
  readonly #listeners: ((changed: ConnectedWorker) => void)[] = [];
  readonly #sightings: Channel<readonly Sighting[], void>;
  /** Answered with the ids of the workers whose declarations that node lacks. */
  readonly #shortSightings: Channel<readonly ShortSighting[], string[]>;
  readonly #workers = new KeyShares(WORKERS_MAX);
  readonly #chars = new KeyShares(DECLARATIONS_CHARS_MAX);
  #paused: ReadonlySet<string> = new Set();
  #isLooking = false;

  constructor(private readonly clock: Clock, private readonly nodes: Nodes) {
    this.#sightings = nodes.channel("workers/seen", (sightings: readonly Sighting[], from) => {
      for (const sighting of sightings) this.#heard(sighting, from);
    });
    this.#shortSightings = nodes.channel("workers/seen-again", (sightings, from) => {
      const unknown: string[] = [];
      for (const sighting of sightings) {
        const worker = this.declaration(sighting.id, sighting.digest);
        if (worker === undefined) unknown.push(sighting.id);
        else this.#heard({ ...sighting, worker }, from);
      }
      return unknown;
    });
  }

  /** The workers of the whole cluster that are working or stopping. */
  all(): ConnectedWorker[] {
    return [...this.#entries.values()].filter(({ state }) => state !== "stopped");
  }

  get(id: string): ConnectedWorker | undefined {
    return this.#entries.get(id);
  }

  /** What a worker may send in place of this declaration. */
  digestOf(worker: WorkerInfo): string {
    return summaryOf(worker).digest;
  }

  /** The worker's present declaration, if it has that digest. */
  declaration(id: string, digest: string): WorkerInfo | undefined {
    const worker = this.#entries.get(id)?.worker;
    return worker !== undefined && summaryOf(worker).digest === digest ? worker : undefined;
  }

  /** `listener` is called when a worker connects, changes its declaration or state, is paused or resumed, or is gone (`stopped`). */
  onChange(listener: (changed: ConnectedWorker) => void): void {
    this.#listeners.push(listener);
  }

  /** Tells whether a worker takes jobs of this name: from `queue`, or without one, by a handler of that name. */
  serves(name: string, queue?: string): boolean {
    if (queue === undefined) return this.#byTerm.has(name);
    const kind: JobKind = { queue, name };
    return this.#anyTakes(name, kind) || this.#anyTakes(fallbackTermOf(queue), kind);
  }

  #anyTakes(term: string, kind: JobKind): boolean {
    for (const { worker } of this.#byTerm.get(term) ?? []) if (takes(worker, kind)) return true;
    return false;
  }

  /** The workers with these ids are paused now, whether or not they are connected. */
  setPaused(ids: ReadonlySet<string>): void {
    const before = this.#paused;
    this.#paused = ids;
    for (const [id, entry] of this.#entries) {
      if (before.has(id) !== ids.has(id)) this.#changed(entry);
    }
  }

  isPaused(id: string): boolean {
    return this.#paused.has(id);
  }

  /** Tells whether a worker would take such jobs if it weren't paused. */
  hasPaused(kind: JobKind): boolean {
    for (const id of this.#paused) {
      const entry = this.#entries.get(id);
      if (entry?.state === "working" && takes(entry.worker, kind)) return true;
    }
    return false;
  }

  /** Tells whether the worker has lately sent requests to another node that is neither slow nor stopping. */
  usesOtherNode(id: string): boolean {
    const { node, atMs = -Infinity } = this.#entries.get(id)?.elsewhere ?? {};
    return this.clock.monotonicMs() - atMs < REMIND_EVERY_MS_MAX &&
      this.nodes.working().some(({ boot }) => boot === node);
  }

  /** The worker's latest heartbeat. */
  heartbeatOf(id: string): Heartbeat {
    return this.#entries.get(id)?.heartbeat ?? NO_HEARTBEAT;
  }

  /** How many workers take such jobs. */
  countFor(kind: JobKind): number {
    return this.all().filter(({ state, worker }) =>
      state === "working" && !this.isPaused(worker.id) && takes(worker, kind)
    )
      .length;
  }

  /** How many workers use the key with this name. A worker counts until its lease has run out. */
  countOfKey(name: string): number {
    return this.#workers.of(name);
  }

  noteHeartbeat(id: string, heartbeat: Heartbeat): void {
    const entry = this.#entries.get(id);
    if (entry && heartbeat.finishedPoll >= entry.heartbeat.finishedPoll) {
      entry.heartbeat = heartbeat;
    }
  }

  /** A request of the worker begins at this node. After `ok`, {@link requestEnded} must follow. */
  requestBegan(worker: WorkerInfo, state: WorkerState = "working"): "ok" | "id-taken" | "full" {
    const known = this.#entries.get(worker.id);
    if (known !== undefined && known.worker.key.name !== worker.key.name) return "id-taken";
    if (!this.#hasRoom(worker, known)) return "full";
    const nowMs = this.clock.wallMs();
    const { entry, changed } = this.#update({
      worker,
      state,
      connectedAtMs: nowMs,
      lastSeenAtMs: nowMs,
    });
    entry.requests++;
    this.#seenHere(entry);
    if (changed) {
      if (this.#changes === undefined) this.#sendChanges([entry]);
      else this.#changes.add(entry);
      this.#changed(entry);
    }
    return "ok";
  }

  requestEnded(id: string): void {
    const entry = this.#entries.get(id);
    if (entry === undefined) return;
    entry.requests--;
    entry.lastSeenAtMs = this.clock.wallMs();
    this.#seenHere(entry);
  }

  /** A known worker needs room only for a longer declaration. */
  #hasRoom(worker: WorkerInfo, known: Entry | undefined): boolean {
    const { name } = worker.key;
    if (known === undefined) return this.#workers.hasRoom(name) && this.#chars.hasRoom(name);
    return this.#chars.hasRoom(name) || summaryOf(worker).chars <= summaryOf(known.worker).chars;
  }

  /** Adds the entry to its key's shares, or takes it from them. */
  #count({ worker }: Entry, sign: 1 | -1): void {
    this.#workers.add(worker.key.name, sign);
    this.#chars.add(worker.key.name, sign * summaryOf(worker).chars);
  }

  #seenHere(entry: Entry): void {
    entry.seenHereMs = this.clock.monotonicMs();
    // In a large cluster, it takes longer to hear that it has gone on at another node.
    const keptMs = entry.worker.leaseMs + this.#roundMs - SHARE_EVERY_MS;
    entry.untilMs.set(this.nodes.self, entry.seenHereMs + keptMs);
  }

  #heard(sighting: Sighting, from: InstanceId): void {
    const { entry, changed } = this.#update(sighting);
    entry.untilMs.set(from, this.clock.monotonicMs() + sighting.validForMs);
    if (!this.nodes.isSlow(from)) entry.elsewhere = { node: from, atMs: this.clock.monotonicMs() };
    if (changed) this.#changed(entry);
  }

  /** A state never goes back, because messages may overtake each other. */
  #update(seen: ConnectedWorker): { readonly entry: Entry; readonly changed: boolean } {
    const { worker, state, connectedAtMs, lastSeenAtMs } = seen;
    const known = this.#entries.get(worker.id);
    const entry = known ?? this.#add(seen);
    entry.connectedAtMs = Math.min(entry.connectedAtMs, connectedAtMs);
    entry.lastSeenAtMs = Math.max(entry.lastSeenAtMs, lastSeenAtMs);
    const isSame = summaryOf(worker).digest === summaryOf(entry.worker).digest;
    const isLater = STATES.indexOf(state) > STATES.indexOf(entry.state);
    if (known !== undefined && isSame && !isLater) return { entry, changed: false };
    this.#unindex(entry);
    this.#count(entry, -1);
    if (!isSame) entry.worker = worker; // (worker.WR1)
    if (isLater) entry.state = state;
    this.#count(entry, 1);
    for (const term of entry.state === "working" ? termsOf(worker) : []) {
      this.#byTerm.set(term, (this.#byTerm.get(term) ?? new Set()).add(entry));
    }
    return { entry, changed: true };
  }

  #add({ worker, state, connectedAtMs, lastSeenAtMs }: ConnectedWorker): Entry {
    const entry: Entry = {
      worker,
      state,
      connectedAtMs,
      lastSeenAtMs,
      heartbeat: NO_HEARTBEAT,
      untilMs: new Map(),
      requests: 0,
      seenHereMs: -Infinity,
      elsewhere: undefined,
    };
    this.#entries.set(worker.id, entry);
    this.#count(entry, 1);
    this.#lookLater();
    return entry;
  }

  #remove(entry: Entry): void {
    this.#unindex(entry);
    this.#entries.delete(entry.worker.id);
    this.#count(entry, -1);
    if (entry.state === "stopped") return;
    entry.state = "stopped";
    this.#changed(entry);
  }

  #unindex(entry: Entry): void {
    for (const term of termsOf(entry.worker)) {
      const entries = this.#byTerm.get(term);
      if (entries?.delete(entry) && entries.size === 0) this.#byTerm.delete(term);
    }
  }

  #changed(entry: Entry): void {
    for (const listener of this.#listeners) listener(entry);
  }

  #lookLater(): void {
    if (this.#isLooking || this.#entries.size === 0) return;
    this.#isLooking = true;
    this.clock.after(REPEAT_TO_ONE_MS, () => {
      this.#isLooking = false;
      this.#look();
      this.#lookLater();
    });
  }

  /** Forgets workers that are gone, and tells the next node of the others. */
  #look(): void {
    const nowMs = this.clock.monotonicMs();
    this.doWorkersRoam = false;
    for (const entry of this.#entries.values()) {
      for (const [node, untilMs] of entry.untilMs) {
        const isWaiting = node === this.nodes.self && entry.requests > 0;
        if (untilMs < nowMs && !isWaiting) entry.untilMs.delete(node);
      }
      if (entry.untilMs.size === 0) this.#remove(entry);
      else this.doWorkersRoam ||= entry.untilMs.size > 1;
    }
    const [next] = this.#informed;
    if (next !== undefined && nowMs - next[1] >= SHARE_EVERY_MS) this.#sendSeen(...next);
    this.#inform();
  }

  /** How long it takes until every other node has had its turn, ms. */
  get #roundMs(): number {
    return Math.max(SHARE_EVERY_MS, this.#informed.size * REPEAT_TO_ONE_MS);
  }

  #sendChanges(entries: readonly Entry[]): void {
    this.#changes = undefined;
    if (entries.length === 0) return;
    this.#send(entries, [...this.#informed.keys()]);
    this.#inform();
    if (this.#informed.size === 0) return;
    const changes = this.#changes = new Set<Entry>();
    this.clock.after(GATHER_MS * this.#informed.size, () => this.#sendChanges([...changes]));
  }

  /** Tells nodes that are new, or have missed a message, of all workers seen here. */
  #inform(): void {
    const others = this.nodes.others().map(({ boot }) => boot);
    for (const boot of this.#informed.keys()) {
      if (!others.includes(boot)) this.#informed.delete(boot);
    }
    const uninformed = others.filter((boot) => !this.#informed.has(boot));
    if (uninformed.length === 0) return;
    for (const boot of uninformed) this.#informed.set(boot, this.clock.monotonicMs());
    const own = [...this.#entries.values()].filter(({ untilMs }) => untilMs.has(this.nodes.self));
    this.#send(own, uninformed);
  }

  /** Tells a node of the workers that were seen here since `sinceMs`. */
  #sendSeen(boot: InstanceId, sinceMs: number): void {
    const nowMs = this.clock.monotonicMs();
    this.#informed.delete(boot);
    this.#informed.set(boot, nowMs);
    const span = { sinceMs, nowMs };
    const entries = [...this.#entries.values()].filter((one) => this.#isDue(one, boot, span));
    for (let at = 0; at < entries.length; at += SHORT_SIGHTINGS_MAX) {
      const batch = entries.slice(at, at + SHORT_SIGHTINGS_MAX).map((entry) => {
        const { worker, ...sighting } = this.#sightingOf(entry);
        return { id: worker.id, digest: summaryOf(worker).digest, ...sighting };
      });
      this.#shortSightings.ask(boot, batch).then(
        (unknown) => this.#send(unknown.flatMap((id) => this.#entries.get(id) ?? []), [boot]),
        () => this.#informed.delete(boot),
      );
    }
  }

  /**
   * Behind a load balancer, every node sees every worker. So while the other node has seen this one itself, and will
   * keep it beyond the next reminder, a sighting waits for that.
   */
  #isDue(
    { worker, untilMs, seenHereMs }: Entry,
    to: InstanceId,
    { sinceMs, nowMs }: { readonly sinceMs: number; readonly nowMs: number },
  ): boolean {
    const everyMs = Math.min(worker.leaseMs / REMINDERS_PER_LEASE, REMIND_EVERY_MS_MAX);
    const remindedMs = sinceMs - sinceMs % everyMs;
    if (nowMs >= remindedMs + everyMs) return seenHereMs >= remindedMs;
    const keptMs = Math.min((untilMs.get(to) ?? 0) - nowMs, worker.leaseMs);
    return seenHereMs >= sinceMs && keptMs < 2 * everyMs + 3 * this.#roundMs;
  }

  #send(entries: readonly Entry[], to: readonly InstanceId[]): void {
    if (to.length === 0) return;
    let batch: Sighting[] = [];
    let chars = 0;
    entries.forEach((entry, at) => {
      batch.push(this.#sightingOf(entry));
      chars += summaryOf(entry.worker).chars;
      if (chars < SHARE_CHARS_MAX && at < entries.length - 1) return;
      for (const boot of to) {
        this.#sightings.ask(boot, batch).catch(() => this.#informed.delete(boot));
      }
      [batch, chars] = [[], 0];
    });
  }

  /** It is valid until the next one can be expected. */
  #sightingOf(
    { worker, state, connectedAtMs, lastSeenAtMs, requests, seenHereMs }: Entry,
  ): Sighting {
    const leftMs = requests > 0
      ? POLL_WAIT_MS_MAX + worker.leaseMs
      : seenHereMs + worker.leaseMs - this.clock.monotonicMs();
    const validForMs = Math.max(0, leftMs) + 1.5 * this.#roundMs;
    return { worker, state, connectedAtMs, lastSeenAtMs, validForMs };
  }
}

/** The names of its handlers, and a term for each queue from which it takes any name. */
function termsOf({ handlers, fallback, queues }: WorkerInfo): string[] {
  const names = handlers.map(({ name }) => name);
  return fallback ? names.concat(queues?.map(fallbackTermOf) ?? []) : names;
}

/** No handler's name has a space. */
function fallbackTermOf(queue: string): string {
  return `* ${queue}`;
}

/** Of a declaration's JSON. */
interface Summary {
  readonly digest: string;
  readonly chars: number;
}

const summaries = new WeakMap<WorkerInfo, Summary>();

/** Cost: O(1), except for the first call with an object. */
function summaryOf(worker: WorkerInfo): Summary {
  let summary = summaries.get(worker);
  if (summary === undefined) {
    const text = JSON.stringify(worker);
    summary = { digest: sha256(text, "base64url").slice(0, DIGEST_CHARS), chars: text.length };
    summaries.set(worker, summary);
  }
  return summary;
}
