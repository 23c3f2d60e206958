/**
 * Standby: the attempts of a node that takes no part any more.
 *
 * Intuition: the members take over its workers' attempts as from a node that has stopped. Those that run on the node
 * itself could report to nobody, so they are interrupted. What the members still need to know reaches them through its
 * standby session, since no link may be left.
 *
 * Invariants: dispatch.SB1. A handler that goes on after its signal keeps its node's permits in its queue and of tenants.
 * dispatch.SB2. A worker that reaches only such a node keeps its leases, and the ends of its attempts are stored, as
 * far as they fit into the session.
 * dispatch.SB3. Attempts that were lost on their way to a poll are given back, whichever of the two nodes steps out:
 * an idle worker sends no heartbeat that would show it.
 * @module
 */
import { patternOver } from "../actors/queue/pauses.ts";
import { patternOfTenantsQueue } from "../actors/tenant/lanes.ts";
import { delay } from "../runtime/async.ts";
import type { Clock } from "../runtime/clock.ts";
import type { InstanceId } from "../runtime/ids.ts";
import type {
  Participation,
  SessionKind,
  Workload,
} from "../runtime/roster/participation_driver.ts";
import type { ListedNode } from "../runtime/roster/session_notes.ts";
import type { Attempts } from "./attempts_driver.ts";
import type { Sender } from "./workers/leases_driver.ts";
import type { LostTake, Report } from "./workers/protocol.ts";

/** The reports whose verdicts a worker doesn't wait for. */
const UNANSWERED: readonly Report["kind"][] = ["log", "progress", "status", "begun"];

/** How long attempts may take to finish, and then to obey their signal, ms: the node's shards wait meanwhile. */
const FINISH_MS = 750;
const INTERRUPT_MS = 250;
const LOOK_EVERY_MS = 25;
/** How long a worker's request is remembered, ms: it sends the next within 2 s. */
const REQUEST_KEPT_MS = 4_000;
/** The same for a lost take, ms: its attempts have been taken over by then. */
const LOST_TAKE_KEPT_MS = 20_000;
/** Characters of each list in the session: every node reads it each second. */
const NOTED_CHARS_MAX = 64 * 1024;
/** So many jobs are named in the log. */
const NAMED_JOBS_MAX = 10;
/** Members answer pings more often than this, ms. */
const SILENCE_MS_MAX = 1_000;

/** An attempt's last reports. */
interface End {
  readonly sender: Sender;
  readonly reports: readonly Report[];
}

interface WorkNotes {
  /** Those in which handlers still run. */
  readonly queues?: readonly string[];
  readonly workers?: readonly string[];
  readonly ends?: readonly End[];
  readonly lostTakes: readonly LostTake[];
}

export interface StandbyOptions {
  readonly clock: Clock;
  readonly participation: Participation;
  readonly attempts: Attempts;
  readonly endPolls: () => void;
  readonly giveBack: (take: LostTake) => void;
  /** Applies reports, if this node supervises their attempt. */
  readonly report: (sender: Sender, reports: readonly Report[]) => unknown;
}

/** One per node. */
export class Standby implements Workload {
  readonly #options: StandbyOptions;
  readonly #workers: Recent<string>;
  readonly #ends: Recent<End>;
  readonly #lostTakes: Recent<LostTake>;
  #ofOthers: ReadonlyMap<InstanceId, WorkNotes> = new Map();
  #heardByOthers: ReadonlySet<string> = new Set();

  constructor(options: StandbyOptions) {
    this.#options = options;
    this.#workers = new Recent(options.clock, REQUEST_KEPT_MS);
    this.#ends = new Recent(options.clock, REQUEST_KEPT_MS);
    this.#lostTakes = new Recent(options.clock, LOST_TAKE_KEPT_MS);
    options.participation.join(this);
  }

  /** Why all workers must go to another node; undefined: they needn't. */
  get whyNoWorkers(): string | undefined {
    const { isSlow, whyExcluded } = this.#options.participation;
    return isSlow ? undefined : whyExcluded;
  }

  /** A worker has sent this node a heartbeat, or reports that it can't pass on (dispatch.SB2). */
  heard(sender: Sender, unsent: readonly Report[] = []): void {
    this.#workers.set(sender.id, sender.id);
    for (const [token, reports] of Map.groupBy(unsent, ({ token }) => token)) {
      // The worker waits for the verdict on any other report, and none could come back.
      const [last, ...earlier] = reports.map(({ kind }) => kind).reverse();
      const isEnd = last === "end" &&
        earlier.every((kind) => UNANSWERED.includes(kind));
      if (isEnd) this.#ends.set(token, { sender, reports });
    }
  }

  /** Tells for now whether a worker's heartbeats may go to a node that can't pass them on (worker.L2). */
  unheard(): (worker: { readonly id: string; readonly leaseMs: number }) => boolean {
    const { longestSilenceMs } = this.#options.participation.view;
    return ({ id, leaseMs }) =>
      this.#heardByOthers.has(id) || longestSilenceMs > Math.min(SILENCE_MS_MAX, leaseMs / 2);
  }

  /** (dispatch.SB3) */
  lost(take: LostTake): void {
    this.#lostTakes.set(take.id, take);
  }

  /** (dispatch.SB1) */
  runsIn(boot: InstanceId, queue: string): boolean {
    const queues = this.#ofOthers.get(boot)?.queues ?? [];
    const pattern = patternOfTenantsQueue(queue);
    return queues.some((one) =>
      pattern === undefined ? one === queue : patternOver([pattern], one)
    );
  }

  excluded(): void {
    this.#options.endPolls();
  }

  costOfExclusion(): string | undefined {
    const ids = this.#options.attempts.jobsOnThisNode();
    if (ids.length === 0) return undefined;
    const more = ids.length > NAMED_JOBS_MAX ? ` and ${ids.length - NAMED_JOBS_MAX} more` : "";
    return "Unless they end within moments, the jobs that run on this node are interrupted and " +
      `repeated elsewhere, or fail if they are at-most-once: ${
        ids.slice(0, NAMED_JOBS_MAX).join(", ")
      }${more}`;
  }

  async windDown(): Promise<void> {
    const { attempts } = this.#options;
    await this.#rest(FINISH_MS);
    attempts.interrupt();
    await this.#rest(INTERRUPT_MS);
  }

  notes({ isStandby, hasNoStore }: SessionKind): WorkNotes | undefined {
    const lostTakes = this.#lostTakes.newest();
    if (!isStandby) return lostTakes.length === 0 ? undefined : { lostTakes };
    // Without the store its handlers may get no signal, and would hold up their queues for as long as they run.
    const queues = hasNoStore ? [] : this.#options.attempts.queuesOnThisNode();
    return { queues, workers: this.#workers.newest(), ends: this.#ends.newest(), lostTakes };
  }

  read(nodes: readonly ListedNode[]): void {
    this.#ofOthers = new Map(
      nodes.flatMap(({ boot, notes }) => notes?.work ? [[boot, notes.work as WorkNotes]] : []),
    );
    const all = [...this.#ofOthers.values()];
    this.#heardByOthers = new Set(all.flatMap(({ workers }) => workers ?? []));
    for (const { sender, reports } of all.flatMap(({ ends }) => ends ?? [])) {
      this.#options.report(sender, reports);
    }
    const lost = [...this.#lostTakes.newest(), ...all.flatMap(({ lostTakes }) => lostTakes)];
    for (const take of lost) this.#options.giveBack(take);
  }

  returned(): void {
    this.#options.attempts.checkAll();
  }

  async #rest(withinMs: number): Promise<void> {
    const { clock, attempts } = this.#options;
    const endMs = clock.monotonicMs() + withinMs;
    const isBusy = () => attempts.queuesOnThisNode().length + attempts.unacknowledged > 0;
    do await delay(LOOK_EVERY_MS, { clock }); while (isBusy() && clock.monotonicMs() < endMs);
  }
}

/** What was set within `keptMs`. */
class Recent<Item> {
  /** The oldest first. */
  readonly #items = new Map<string, { item: Item; chars: number; atMs: number }>();
  #chars = 0;

  constructor(private readonly clock: Clock, private readonly keptMs: number) {}

  set(key: string, item: Item): void {
    const chars = JSON.stringify(item).length;
    if (chars > NOTED_CHARS_MAX) return;
    this.#delete(key);
    this.#items.set(key, { item, chars, atMs: this.clock.monotonicMs() });
    this.#chars += chars;
    this.#trim();
  }

  /** As many as fit into the session. */
  newest(): Item[] {
    this.#trim();
    return Array.from(this.#items.values(), ({ item }) => item);
  }

  #trim(): void {
    const sinceMs = this.clock.monotonicMs() - this.keptMs;
    for (const [key, { atMs }] of this.#items) {
      if (atMs >= sinceMs && this.#chars <= NOTED_CHARS_MAX) return;
      this.#delete(key);
    }
  }

  #delete(key: string): void {
    this.#chars -= this.#items.get(key)?.chars ?? 0;
    this.#items.delete(key);
  }
}
