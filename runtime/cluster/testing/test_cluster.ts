/**
 * TestCluster: whole nodes without jobs on one store and one network, in virtual time.
 *
 * Actors are counters (runtime/testing/counter.ts). A node can be killed, cut off from the store, or cut off from
 * others; nothing else is simulated.
 * @module
 */
import { type ActorId, actorId, type InstanceId, type NodeName, shardOf } from "../../ids.ts";
import { metaOf } from "../../membership/testing/member_fixtures.ts";
import { CheckedClock } from "../../roster/checked_clock.ts";
import { type DecideFault, faultyStore } from "../../store/faulty_store.ts";
import { MemoryStore } from "../../store/memory.ts";
import { NodeSystem, type SystemOptions } from "../../system/node_system.ts";
import {
  counter,
  counterDraft,
  type CounterMessage,
  type CounterState,
} from "../../testing/counter.ts";
import { VirtualClock } from "../../testing/virtual_clock.ts";
import { MemoryHub } from "../../transport/memory.ts";
import type { Transport } from "../../transport/port.ts";
import { Cluster, type ClusterOptions } from "../cluster_driver.ts";
import { forAllKinds } from "../../testing/due_model.ts";
import { PLAIN_SYSTEM } from "../../testing/wiring.ts";

/** Number of shards. */
export const SHARDS = 32;

export interface TestClusterNode {
  readonly boot: InstanceId;
  readonly system: NodeSystem;
  readonly cluster: Cluster;
  /** Effects of its actors: `id effect`. */
  readonly effects: string[];
  /** The events that its runtime has logged. */
  readonly events: unknown[];
  /** Their messages. */
  readonly messages: string[];
  /** The faults that its store calls meet from now on. */
  storeFaults: DecideFault;
  /** Ends it without notice to others. */
  kill(): void;
  /** Drains, announces that it leaves, and ends. */
  stop(): Promise<void>;
}

/** See the module's header. */
export class TestCluster {
  readonly clock = new VirtualClock();
  /** How far the store's clock is ahead. */
  storeSkewMs = 0;
  readonly truth = new MemoryStore({ wallMs: () => this.clock.wallMs() + this.storeSkewMs }, {
    shards: SHARDS,
  });
  readonly hub = new MemoryHub(this.clock);
  readonly nodes: TestClusterNode[] = [];
  /** Addresses whose messages to and from others are lost. */
  readonly cut = new Set<string>();
  /** Channels on which one-way messages are lost. */
  readonly lossyChannels = new Set<string>();
  /** Called with every effect. */
  onEffect: (effect: { boot: InstanceId; id: ActorId; effect: string }) => void = () => {};
  /** Killed instances: their timers do nothing. */
  readonly #dead = new Set<InstanceId>();

  constructor() {
    this.hub.network = {
      fate: ({ from, to }) => this.cut.has(from) || this.cut.has(to) ? [] : [1],
    };
  }

  /** Starts a node such as `a1`, whose seeds are all nodes before it unless given. */
  start(
    name: string,
    more:
      & Partial<Pick<ClusterOptions, "seeds" | "key">>
      & Pick<SystemOptions, "processorMs" | "staysWhenSlow">
      & { skewMs?: () => number } = {},
  ): TestClusterNode {
    const boot = name as InstanceId;
    const node = name.slice(0, 1) as NodeName;
    const address = `${name}:1`;
    const clock = new CheckedClock({
      wallMs: () => this.clock.wallMs() + (more.skewMs?.() ?? 0),
      monotonicMs: () => this.clock.monotonicMs(),
      after: (delayMs, fire) => this.clock.after(delayMs, fire),
    });
    const events: unknown[] = [];
    const messages: string[] = [];
    const effects: string[] = [];
    const transport = this.#losing(this.hub.open({ node, boot, address }));
    let faults: DecideFault = () => ({});
    const store = faultyStore(this.truth, { clock, decide: (call) => faults(call) });
    let seed = name.charCodeAt(0);
    const chance = () => (seed = seed * 16_807 % 2_147_483_647) / 2_147_483_647;
    const cluster = new Cluster({
      clock,
      transport,
      shards: SHARDS,
      chance,
      identity: { name: node, boot, bornMs: parseInt(name.slice(1)), meta: metaOf(address) },
      seeds: this.nodes.map(({ boot }) => `${boot}:1`),
      resolve: (host) => Promise.resolve([host]),
      load: () => ({ running: 0, waiting: 0 }),
      log: () => {},
      ...more,
    });
    const system = new NodeSystem({
      ...PLAIN_SYSTEM,
      ...more,
      clock,
      store,
      claimant: { node, boot },
      shards: SHARDS,
      chance,
      admission: forAllKinds({
        reserve: () => this.#dead.has(boot) ? "no-slot" : 1,
        wakeEnded: () => {},
      }),
      remoteNodes: cluster,
      checkedClock: clock,
      log: (_level, message, { event }) => {
        events.push(event);
        messages.push(message);
      },
    });
    system.register(counter, (effect, { id }) => {
      effects.push(`${id} ${effect}`);
      this.onEffect({ boot, id, effect });
    });
    cluster.join(system);
    system.start();
    cluster.start();
    const kill = () => {
      this.#dead.add(boot);
      this.cut.add(address);
    };
    const made: TestClusterNode = {
      boot,
      system,
      cluster,
      effects,
      events,
      messages,
      get storeFaults() {
        return faults;
      },
      set storeFaults(next) {
        faults = next;
      },
      kill() {
        faults = () => ({ fault: "unavailable" });
        kill();
      },
      async stop() {
        cluster.drain();
        system.drain();
        await system.close();
        await cluster.leave();
        await transport.close();
      },
    };
    this.nodes.push(made);
    return made;
  }

  #losing(transport: Transport): Transport {
    return new Proxy(transport, {
      get: (target, key) => {
        if (key === "tell") {
          return (to: string, channel: string, body: unknown) =>
            this.lossyChannels.has(channel) || target.tell(to, channel, body);
        }
        const member: unknown = Reflect.get(target, key);
        return typeof member === "function" ? member.bind(target) : member;
      },
    });
  }

  /** Starts nodes and lets them settle. */
  async settled(...names: string[]): Promise<TestClusterNode[]> {
    const nodes = names.map((name) => this.start(name));
    await this.clock.pass(6_000);
    return nodes;
  }

  /** Inserts a counter through `node`. */
  create(node: TestClusterNode, id: string, state: Partial<CounterState> = {}) {
    return node.system.create(counterDraft(id, state));
  }

  /** Adds one to a counter through `node`; its new count, or why not. */
  async add(node: TestClusterNode, id: string): Promise<number | string> {
    const ref = node.system.ref<CounterMessage, number>("counter", actorId(id));
    const answer = ref.ask({ kind: "add", by: 1 });
    const outcome = await answer;
    return outcome.kind === "replied" ? outcome.reply : outcome.kind;
  }

  /** The committed count of a counter. */
  async count(id: string): Promise<number | undefined> {
    const [snapshot] = await this.truth.load([actorId(id)]);
    return snapshot && (JSON.parse(snapshot.head) as CounterState).count;
  }

  /** The owner of each shard by the store, as instance ids. */
  async owners(): Promise<(string | null)[]> {
    const fences = await this.truth.fences();
    const byShard = new Map(
      fences.map(({ shard, owner }) => [shard as number, owner?.boot ?? null]),
    );
    return Array.from({ length: SHARDS }, (_, shard) => byShard.get(shard) ?? null);
  }

  /** The owner of an actor's shard. */
  async ownerOf(id: string): Promise<string | null> {
    return (await this.owners())[shardOf(id as ActorId, SHARDS)] ?? null;
  }

  /** An id whose shard is owned by that instance now. */
  async idOwnedBy(boot: string, prefix = "c"): Promise<string> {
    for (let at = 0;; at++) {
      if (await this.ownerOf(`${prefix}-${at}`) === boot) return `${prefix}-${at}`;
    }
  }
}
