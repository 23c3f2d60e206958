/**
 * ClusterNode: a process's part in its cluster, composed of the real membership, placement and remote delivery, over a
 * network in memory.
 *
 * It corresponds to node/cluster.ts; only the network and the clock differ. Attempts go to another process when
 * only that one has their handler; passing them on because a process is full is not simulated.
 * @module
 */
import type { Dispatcher } from "../../actors/dispatch/dispatcher_driver.ts";
import { linkOf, type PeerLink } from "../../actors/dispatch/peer_handlers_driver.ts";
import type {
  AttemptAbort,
  AttemptDispatch,
  RemoteExecutors,
} from "../../actors/dispatch/remote_executors.ts";
import type { AttemptKey } from "../../actors/executor/port.ts";
import { laneOf } from "../../actors/job/stored/indexing.ts";
import type { PermitsDriver } from "../../actors/limiter/local/permits_driver.ts";
import type { ClaimCall } from "../../node/cluster.ts";
import { Cluster } from "../../runtime/cluster/cluster_driver.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import type { Claimant } from "../../runtime/store/port.ts";
import type { NodeSystem } from "../../runtime/system/node_system.ts";
import type { MemoryHub } from "../../runtime/transport/memory.ts";
import type { Transport } from "../../runtime/transport/port.ts";
import { PROTOCOL } from "../../runtime/transport/wire/message.ts";
import type { Random } from "../world/random.ts";
import { lifeTransport } from "./life_transport.ts";
import type { ProcessLife } from "./process_life.ts";

export interface ClusterNodeOptions {
  readonly hub: MemoryHub;
  /** Addresses of processes that may be running. */
  readonly seeds: readonly string[];
  readonly random: Random;
}

/** The process that joins. */
export interface JoiningProcess {
  readonly claimant: Claimant;
  readonly clock: Clock;
  readonly life: ProcessLife;
  readonly shards: number;
  readonly slots: number;
}

/** Parts that other nodes reach through it. */
export interface JoinedParts {
  readonly system: NodeSystem;
  readonly dispatcher: Dispatcher;
  readonly permits: PermitsDriver;
  /** Runs an attempt of another node's job; false: there is no room for it. */
  readonly accept: (dispatch: AttemptDispatch) => boolean;
}

const RUN = "attempt/run";
const ABORT = "attempt/abort";
const CONFIRM = "attempt/confirm";
const CLAIM = "limiter/claim";

export class ClusterNode {
  readonly cluster: Cluster;
  readonly away: RemoteExecutors;
  readonly link: PeerLink;
  readonly #transport: Transport;

  constructor({ hub, seeds, random }: ClusterNodeOptions, joiner: JoiningProcess) {
    const { claimant: { node, boot }, clock, life, shards, slots } = joiner;
    const address = addressOf(node);
    // For a process that was killed: its end of the connections has ended with it.
    void hub.at(address)?.close();
    this.#transport = lifeTransport(hub.open({ node, boot, address }, { log: () => {} }), life);
    this.cluster = new Cluster({
      clock,
      transport: this.#transport,
      shards,
      chance: () => random.next(),
      identity: {
        name: node,
        boot,
        bornMs: clock.monotonicMs(),
        meta: {
          peer: address,
          http: "",
          roles: ["gateway", "worker"],
          weight: 1,
          slots,
          version: "0.0.0",
          protocol: { min: PROTOCOL.oldest, max: PROTOCOL.newest },
          draining: false,
          leaving: false,
        },
      },
      seeds,
      resolve: (host) => Promise.resolve([host]),
      load: () => ({ running: 0, waiting: 0 }),
      log: () => {},
    });
    this.link = linkOf(this.cluster);
    this.away = {
      boot,
      pick: () => undefined,
      run: (at, dispatch, refused) =>
        void this.cluster.calls.ask(at, RUN, dispatch).then(
          (taken) => taken === true || refused(),
          () => this.away.confirm(at, dispatch.order.key),
        ),
      abort: (at, key) => this.cluster.calls.tell(at, ABORT, key),
      confirm: (at, key) => void this.cluster.calls.askUntilHandled(at, CONFIRM, key),
    };
  }

  /** Connects it with the process's other parts. */
  join({ system, dispatcher, permits, accept }: JoinedParts): void {
    this.cluster.join(system);
    const { calls } = this.cluster;
    calls.serve(RUN, (dispatch) => accept(dispatch as AttemptDispatch));
    calls.serve(ABORT, (body) => {
      const { token, reason } = body as AttemptAbort;
      dispatcher.abort(token, reason);
    });
    calls.serve(CONFIRM, (key) => dispatcher.confirm(key as AttemptKey));
    calls.serve(CLAIM, (call) => {
      const { queue, gates } = call as ClaimCall;
      permits.called(laneOf(queue), gates);
    });
  }

  /** Asks another process to claim again from a limiter of this node. */
  callForClaims(to: InstanceId, call: ClaimCall): void {
    this.cluster.calls.tell(to, CLAIM, call);
  }

  /** How many processes it knows to be alive, itself included. */
  get known(): number {
    return this.cluster.members().filter(({ state }) => state === "alive").length;
  }

  /** Announces that it leaves, and closes its connections. */
  async leave(): Promise<void> {
    await this.cluster.leave();
    await this.#transport.close();
  }
}

/** The address of the machine of that name. */
export function addressOf(node: string): string {
  return `${node}:1`;
}
