/**
 * RemotePolls: which nodes may have a waiting poll for one pool of this node, and the offers that find out.
 *
 * Intuition: a waiting poll follows an offer at once. So a node at which an offer stands has none, and needs no further
 * message: its next free poll comes by itself. The others are asked, as few as the jobs need, and twice as many each
 * time that jobs are still left. A node with enough polls of its own thus sends nothing, and one with a backlog only
 * repeats its offers, slowly.
 *
 *     may have polls ──offer──▶ expected ──it has none, or doesn't answer──▶ busy ──the offer must be repeated──▶ …
 *     any of them ──a take comes──▶ may have polls
 *
 * Invariants: worker.OF2. A node counts as busy only while its offer stands (worker.OF1), or for a moment after a poll
 * that could not have the jobs. worker.OF3. A poll is expected for `ANSWER_MS` at most.
 * @module
 */
import type { Clock, Timer } from "../../../runtime/clock.ts";
import type { Channel } from "../../../runtime/cluster/nodes_driver.ts";
import { invariant } from "../../../runtime/fault.ts";
import type { InstanceId } from "../../../runtime/ids.ts";
import { PEER_WAIT, REPEAT_TO_ONE_MS } from "../limits.ts";
import type { Peers } from "../peers_driver.ts";
import type { DueJobs, Offer } from "../protocol.ts";

/** Polls of one node that may follow an offer: more would hide its delay, but hang with a node that freezes. */
const FOLLOWERS_MAX = 4;
/** A node that hasn't sent a poll by then hangs, or the worker that it has told to poll again has gone, ms. */
const ANSWER_MS = 100;
/** An offer is repeated at the first match after this long at the earliest, ms: there is one every second. */
const REPEAT_MS_MIN = 500;
/** An offer stands so much longer, ms. */
const SLACK_MS = 2_000;
/** A node that had no poll is asked after the others for this long, ms. */
const DEMOTED_MS = 10_000;
/** Its multiples are spread evenly between whole numbers, and so are the repetitions over time. */
const GOLDEN_RATIO = 0.618034;

export interface RemotePollsOptions {
  readonly clock: Clock;
  readonly self: InstanceId;
  readonly peers: Pick<Peers, "all">;
  /** Tells whether a worker's next poll may go to another node than its last. */
  readonly doWorkersRoam: () => boolean;
  /** The answer is true if a poll follows. */
  readonly offers: Pick<Channel<Offer, boolean>, "ask" | "tell">;
  readonly matchAgain: () => void;
}

/** The jobs that the polls at this node have left. */
export interface Surplus {
  /** How many could start. */
  readonly count: number;
  /** Other jobs may wait for the answer (wakeups.L8). */
  readonly isScarce: boolean;
}

/** Times are monotonic, ms. */
interface Peer {
  busyUntilMs: number;
  /** Nodes are asked in this order. */
  turnMs: number;
  expected: Timer | undefined;
  /** How often in a row its polls were ended and no new one came (worker.P3). */
  misses: number;
}

export class RemotePolls {
  readonly #peers = new Map<InstanceId, Peer>();
  #expected = 0;
  /** Offers since the pool last had no jobs left. */
  #searched = 0;
  #sent = 0;

  constructor(private readonly jobs: DueJobs, private readonly options: RemotePollsOptions) {}

  get mayExist(): boolean {
    return this.#expected > 0 || this.#unasked().length > 0;
  }

  /** The pool has no jobs that could start. */
  satisfied(): void {
    this.#searched = 0;
  }

  /** Makes the offer to as many more nodes as these jobs need. */
  offer(describe: () => Offer, { count, isScarce }: Surplus): void {
    invariant(count > 0, "only jobs are offered");
    const { clock, self, peers, offers, doWorkersRoam } = this.options;
    const { needsNewPoll } = this.jobs;
    const unasked = this.#unasked();
    const width = needsNewPoll && doWorkersRoam()
      ? Infinity
      : Math.max(Math.ceil(count / FOLLOWERS_MAX), this.#expected === 0 ? this.#searched + 1 : 0);
    const more = width - this.#expected;
    if (more <= 0 || unasked.length === 0) return;
    const turnOf = (node: InstanceId) => node === self ? -1 : this.#peer(node).turnMs;
    unasked.sort((one, other) => turnOf(one) - turnOf(other));
    // Without an answer, a lost offer is made good only by its repetition.
    const isNews = this.#searched < peers.all().length;
    const needsAnswers = isScarce || needsNewPoll || isNews || unasked.length > more;
    const [described, nowMs] = [describe(), clock.monotonicMs()];
    for (const node of unasked.slice(0, more)) {
      const peer = this.#peer(node);
      const repeatMs = this.#repeatMs();
      const polls = Math.min(count, FOLLOWERS_MAX) * 2 ** peer.misses;
      const offer = { ...described, polls, validForMs: repeatMs + SLACK_MS };
      Object.assign(peer, { busyUntilMs: nowMs + repeatMs, turnMs: nowMs + DEMOTED_MS });
      this.#searched++;
      if (needsAnswers) this.#expect(peer, offers.ask(node, offer, PEER_WAIT));
      else offers.tell(node, offer);
    }
  }

  /** A poll at this node was ended, so that a new one comes (worker.P3). */
  expectNewPoll(): void {
    const peer = this.#peer(this.options.self);
    if (peer.expected === undefined) this.#expect(peer, Promise.resolve(true));
  }

  /** A poll has come from that node. `isRefused`: it can't have the jobs, so it is not sent for again at once. */
  polled(node: InstanceId, { isRefused }: { readonly isRefused: boolean }): void {
    const { clock, doWorkersRoam } = this.options;
    const nowMs = clock.monotonicMs();
    const peer = this.#peer(node);
    peer.busyUntilMs = isRefused ? nowMs + REPEAT_MS_MIN : -Infinity;
    peer.turnMs = nowMs;
    const isOfAnyNode = this.jobs.needsNewPoll && doWorkersRoam();
    for (const one of isOfAnyNode ? this.#peers.values() : [peer]) {
      // That node may have further polls that must be ended.
      if (one.expected !== undefined) one.busyUntilMs = peer.busyUntilMs;
      one.misses = 0;
      this.#settle(one);
    }
  }

  /** This node counts as one of the others if its waiting polls are of no use (worker.P3). */
  #unasked(): InstanceId[] {
    const { clock, self, peers } = this.options;
    const nodes = this.jobs.needsNewPoll ? [self, ...peers.all()] : peers.all();
    if (this.#peers.size > 2 * nodes.length + 1) {
      for (const node of this.#peers.keys()) if (!nodes.includes(node)) this.#peers.delete(node);
    }
    const nowMs = clock.monotonicMs();
    return nodes.filter((node) => {
      const { expected, busyUntilMs } = this.#peer(node);
      return expected === undefined && busyUntilMs <= nowMs;
    });
  }

  #repeatMs(): number {
    const { peers } = this.options;
    if (this.jobs.level) return REPEAT_MS_MIN;
    const spread = 0.5 + ++this.#sent * GOLDEN_RATIO % 1;
    return Math.max(REPEAT_MS_MIN, Math.round(spread * REPEAT_TO_ONE_MS * peers.all().length));
  }

  /** (worker.OF3) */
  #expect(peer: Peer, answer: Promise<boolean>): void {
    invariant(peer.expected === undefined, "a node has one offer of a pool to answer");
    const { clock, matchAgain } = this.options;
    let isComing = false;
    const giveUp = () => {
      if (peer.expected !== timer) return;
      if (isComing) peer.busyUntilMs = -Infinity;
      peer.misses = isComing && this.jobs.needsNewPoll ? peer.misses + 1 : 0;
      this.#settle(peer);
      matchAgain();
    };
    const timer = peer.expected = clock.after(ANSWER_MS, giveUp);
    this.#expected++;
    answer.then((follows) => follows ? isComing = true : giveUp(), () => {
      peer.busyUntilMs = Math.min(peer.busyUntilMs, clock.monotonicMs() + REPEAT_MS_MIN); // (worker.OF2)
      giveUp();
    });
  }

  #settle(peer: Peer): void {
    if (peer.expected === undefined) return;
    peer.expected.cancel();
    peer.expected = undefined;
    this.#expected--;
    invariant(this.#expected >= 0, "each expected poll is counted");
  }

  #peer(node: InstanceId): Peer {
    let peer = this.#peers.get(node);
    if (peer === undefined) {
      peer = { busyUntilMs: -Infinity, turnMs: 0, expected: undefined, misses: 0 };
      this.#peers.set(node, peer);
    }
    return peer;
  }
}
