/**
 * Heartbeats: brings a worker's heartbeat to the nodes that supervise its attempts.
 *
 * Intuition: a token names the node that started its attempt. The others are needed only after a fault: to find an
 * attempt that was taken over, or one whose answer never reached the worker.
 *
 * Invariants: worker.HB1. If a listed attempt is not where it is thought to be, all nodes get that heartbeat.
 * worker.HB2. A supervisor learns that the worker lacks an attempt: at once if the worker holds none or is stopping,
 * and otherwise when it misses a heartbeat, and asks all nodes for the latest. worker.HB3. A node that has asked gets
 * the next heartbeat: an earlier supervisor may not have noticed yet that it was replaced.
 * @module
 */
import { fallBackTo } from "../../runtime/caught_bug.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Channel, Nodes } from "../../runtime/cluster/nodes_driver.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import type { HeartbeatAnswer, Leases, Sender } from "./leases_driver.ts";
import { PEER_WAIT } from "./limits.ts";
import type { Peers } from "./peers_driver.ts";
import type { Polls } from "./polls_driver.ts";
import { type Heartbeat, parseWorkerToken, wasStartedOn } from "./protocol.ts";
import type { WorkerRegistry } from "./registry_driver.ts";

const NO_ANSWER: HeartbeatAnswer = { known: [], stop: [], ended: [] };

interface Beat {
  readonly sender: Sender;
  readonly heartbeat: Heartbeat;
  /** How long ago the worker sent it; absent: just now. */
  readonly ageMs?: number;
}

/** A heartbeat, when it came (monotonic, ms), and the nodes that didn't answer it. */
interface Unanswered {
  readonly beat: Beat;
  readonly atMs: number;
  readonly by: Set<InstanceId>;
}

export interface HeartbeatsOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly nodes: Nodes;
  readonly peers: Pick<Peers, "all">;
  readonly registry: Pick<WorkerRegistry, "get" | "heartbeatOf" | "noteHeartbeat" | "onChange">;
  readonly leases: Pick<Leases, "heartbeat" | "endUnlisted">;
  readonly polls: Pick<Polls, "finished">;
}

/** One per node. */
export class Heartbeats {
  readonly #options: HeartbeatsOptions;
  readonly #beats: Channel<Beat, HeartbeatAnswer>;
  readonly #latest: Channel<readonly string[], Heartbeat[]>;
  /** The supervisors of attempts that were taken over, by worker and token. */
  readonly #moved = new Map<string, ReadonlyMap<string, InstanceId>>();
  /** By worker (worker.HB3). */
  readonly #inquirers = new Map<string, Set<InstanceId>>();
  /** Each worker's latest heartbeat that some nodes didn't answer. They get it when they inquire: their link works then. */
  readonly #unanswered = new Map<string, Unanswered>();

  constructor(options: HeartbeatsOptions) {
    const { clock, nodes, registry, leases, polls } = this.#options = options;
    this.#beats = nodes.channel("workers/heartbeat", ({ sender, heartbeat, ageMs }) => {
      registry.noteHeartbeat(sender.id, heartbeat);
      polls.finished(sender.id, heartbeat.state === undefined ? heartbeat.finishedPoll : Infinity);
      return leases.heartbeat(sender, heartbeat, ageMs);
    });
    this.#latest = nodes.channel(
      "workers/latest-heartbeats",
      (ids, from) => {
        for (const id of ids.filter((id) => (registry.get(id)?.state ?? "stopped") !== "stopped")) {
          this.#inquirers.set(id, (this.#inquirers.get(id) ?? new Set<InstanceId>()).add(from));
          const missed = this.#unanswered.get(id);
          if (!missed?.by.delete(from)) continue;
          this.#beats.tell(from, { ...missed.beat, ageMs: clock.monotonicMs() - missed.atMs });
        }
        return ids.map((id) => registry.heartbeatOf(id));
      },
    );
    registry.onChange(({ worker, state }) => {
      if (state !== "stopped") return;
      this.#moved.delete(worker.id);
      this.#inquirers.delete(worker.id);
      this.#unanswered.delete(worker.id);
    });
  }

  /** Passes on a heartbeat that has come to this node. Never rejects. */
  async relay(sender: Sender, heartbeat: Heartbeat): Promise<HeartbeatAnswer[]> {
    const atMs = this.#options.clock.monotonicMs();
    const answers = new Map<InstanceId, HeartbeatAnswer>();
    const ask = (nodes: Iterable<InstanceId>) =>
      Promise.all(Array.from(nodes, async (node) => {
        if (answers.has(node)) return;
        const answer = this.#beats.ask(node, { sender, heartbeat }, PEER_WAIT);
        answers.set(node, await answer.catch(fallBackTo(NO_ANSWER)));
      }));
    await ask(this.#receiversOf(sender.id, heartbeat));
    const found = new Set(
      [...answers.values()].flatMap(({ known, ended }) => [...known, ...ended]),
    );
    if (!heartbeat.held.every((token) => found.has(token))) await ask(this.#options.peers.all()); // (worker.HB1)
    this.#noteMoves(sender.id, answers);
    const by = new Set([...answers.keys()].filter((node) => answers.get(node) === NO_ANSWER));
    if (by.size === 0 || heartbeat.state === "stopped") this.#unanswered.delete(sender.id);
    else this.#unanswered.set(sender.id, { beat: { sender, heartbeat }, atMs, by });
    return [...answers.values()];
  }

  /** This node has missed a heartbeat of these workers, which may not know of its attempts (worker.HB2). */
  inquire(workerIds: readonly string[]): void {
    const { peers, leases } = this.#options;
    for (const node of peers.all()) {
      this.#latest.ask(node, workerIds, PEER_WAIT).then(
        (latest) =>
          latest.forEach((heartbeat, at) => leases.endUnlisted(workerIds[at]!, heartbeat)),
        () => {},
      );
    }
  }

  #receiversOf(workerId: string, { held, state, finishedPoll }: Heartbeat): Set<InstanceId> {
    const { nodes: { self }, peers, registry } = this.#options;
    const [others, last] = [peers.all(), registry.heartbeatOf(workerId)];
    const isForAll = state !== last.state ||
      (held.length === 0 || state !== undefined) && finishedPoll > last.finishedPoll;
    const receivers = new Set([self, ...isForAll ? others : []]); // (worker.HB2)
    this.#inquirers.get(workerId)?.forEach((node) => receivers.add(node));
    this.#inquirers.delete(workerId);
    const moved = this.#moved.get(workerId);
    for (const token of others.length === 0 ? [] : held) {
      const node = moved?.get(token) ?? parseWorkerToken(token).startedOn;
      if (others.includes(node)) receivers.add(node);
    }
    return receivers;
  }

  #noteMoves(workerId: string, answers: ReadonlyMap<InstanceId, HeartbeatAnswer>): void {
    const moved = new Map<string, InstanceId>();
    for (const [node, { known }] of answers) {
      for (const token of known) if (!wasStartedOn(node, token)) moved.set(token, node);
    }
    if (moved.size > 0) this.#moved.set(workerId, moved);
    else this.#moved.delete(workerId);
  }
}
