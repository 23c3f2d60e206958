/**
 * ClusterNode: a process's part in its cluster, composed of the real membership, placement and remote delivery, over a
 * network in memory.
 *
 * It corresponds to node/cluster.ts; only the network and the clock differ.
 * @module
 */
import type { Slots } from "../../dispatch/slots.ts";
import { Cluster } from "../../runtime/cluster/cluster_driver.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Claimant } from "../../runtime/store/port.ts";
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
  readonly address: string;
  /** Stands for the cluster key. The network keeps different ones apart. */
  readonly key?: string;
}

/** The process that joins. */
export interface JoiningProcess {
  readonly claimant: Claimant;
  readonly clock: Clock;
  readonly life: ProcessLife;
  readonly shards: number;
  readonly slots: Pick<Slots, "total" | "load">;
  /** Absent: one that no feature takes for new enough. */
  readonly version?: string;
}

export class ClusterNode {
  readonly cluster: Cluster;
  readonly #transport: Transport;

  constructor({ hub, seeds, random, address, key }: ClusterNodeOptions, joiner: JoiningProcess) {
    const { claimant: { node, boot }, clock, life, shards, slots, version = "0.0.0" } = joiner;
    // For a process that was killed: its end of the connections has ended with it.
    void hub.at(address)?.close();
    this.#transport = lifeTransport(hub.open({ node, boot, address }, { log: () => {} }), life);
    this.cluster = new Cluster({
      clock,
      transport: this.#transport,
      key,
      shards,
      chance: () => random.next(),
      identity: {
        name: node,
        boot,
        bornMs: clock.wallMs(),
        meta: {
          peer: address,
          http: "",
          roles: ["gateway", "worker"],
          weight: 1,
          slots: slots.total,
          version,
          protocol: { min: PROTOCOL.oldest, max: PROTOCOL.newest },
          draining: false,
          leaving: false,
        },
      },
      seeds,
      resolve: (host) => Promise.resolve([host]),
      load: () => slots.load,
      log: () => {},
    });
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
