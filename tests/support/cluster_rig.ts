/**
 * ClusterRig: real nodes on a real Redis, in one workspace: they share its handlers and its ledger.
 * @module
 */
import { freePort } from "../../bench/harness/redis.ts";
import type { ActorId, NodeName } from "../../runtime/ids.ts";
import { shardOf } from "../../runtime/ids.ts";
import { type Bounds, boundsOf } from "../../runtime/ring/placement.ts";
import { keyFileText, newKeyPair } from "../../runtime/transport/zmq/key_file.ts";
import { Client } from "./client.ts";
import { eventually } from "./eventually.ts";
import type { NodeProcess } from "./node_process.ts";
import { RedisProcess } from "./redis_process.ts";
import { type TestMachine, TestNetwork } from "./test_network.ts";
import { Workspace, type WorkspaceOptions } from "./workspace.ts";

/** A node's view of the cluster. */
export interface ClusterView {
  readonly nodes: readonly {
    readonly id: string;
    readonly state: string;
    readonly roles: readonly string[];
    readonly http: string | null;
    readonly peer: string | null;
    readonly load: { readonly running: number; readonly slots: number };
    readonly shards: number;
  }[];
  readonly shards: readonly {
    readonly shard: number;
    readonly owner: string | null;
    readonly epoch: number;
  }[];
}

export interface RigOptions extends WorkspaceOptions {
  /** True: each node is on a machine of its own, see {@link TestNetwork}. */
  readonly apart?: boolean;
  /** The port at which a node finds Redis, if it is not Redis's own. */
  readonly storePortOf?: (name: string, redisPort: number) => number;
  /** Further environment variables of single nodes, by name. */
  readonly envOf?: (name: string) => Readonly<Record<string, string>>;
  /** The version of single nodes, asked at each start; see `LaunchOptions.source`. */
  readonly sourceOf?: (name: string) => string | undefined;
  /** The API key of the rig's clients. */
  readonly key?: string;
  /** Further flags of single nodes, by name. */
  readonly args?: Readonly<Record<string, readonly string[]>>;
  /**
   * True in tests of slow nodes, and by default in benchmarks. Other tests turn `node.excludeWhenSlow` off, because a
   * busy machine makes nodes slow by chance.
   */
  readonly excludeWhenSlow?: boolean;
}

/** A node of the rig. */
export interface RigNode {
  readonly name: string;
  readonly peer: string;
  readonly machine: TestMachine | undefined;
  /** Further flags. */
  readonly args: readonly string[];
  process: NodeProcess;
  readonly client: Client;
}

/** Shards of the cluster under test. */
export const SHARDS = 256;

/** The port on which nodes on separate machines listen. */
const PEER_PORT = 7_400;
const HTTP_PORT = 8_080;

/** A server that holds the nodes' jobs. */
type Served = AsyncDisposable & { readonly url: string };

/** The place of a rig's nodes, and how each finds its store. */
interface Site {
  readonly workspace: Workspace;
  readonly storeOf: (name: string) => string;
  readonly envOf?: RigOptions["envOf"] | undefined;
  readonly key?: string | undefined;
  readonly sourceOf?: RigOptions["sourceOf"] | undefined;
  /** Only if nodes are on separate machines. */
  readonly network?: TestNetwork | undefined;
}

export class ClusterRig<Store extends Served = RedisProcess> implements AsyncDisposable {
  readonly nodes: RigNode[] = [];

  private constructor(readonly redis: Store, private readonly site: Site) {}

  /** Starts a Redis and nodes of these names, all at once, and waits until each is ready. */
  static async start(names: readonly string[], options: RigOptions = {}): Promise<ClusterRig> {
    const network = options.apart === true ? await TestNetwork.create() : undefined;
    const workspace = await createWorkspace(options);
    if (network !== undefined) {
      await Deno.writeTextFile(workspace.path("cluster.key"), keyFileText(await newKeyPair()));
      const security = { curve: { secretKeyFile: "cluster.key", allowed: [] } };
      await workspace.configure({ ...options.config, security });
    }
    const anywhere = ["--bind", "0.0.0.0", "--protected-mode", "no"];
    const redis = await RedisProcess.start(network === undefined ? [] : anywhere);
    const storeOf = (name: string) => {
      const port = options.storePortOf?.(name, redis.port) ?? redis.port;
      return `redis://${network?.gateway ?? "127.0.0.1"}:${port}`;
    };
    const { envOf, sourceOf, key } = options;
    const rig = new ClusterRig(redis, { workspace, storeOf, network, envOf, sourceOf, key });
    await rig.#begin(names, options.args);
    return rig;
  }

  /** Starts nodes on `redis`, which ends with them. */
  static async on<Store extends Served>(
    redis: Store,
    names: readonly string[],
    options:
      & WorkspaceOptions
      & Pick<RigOptions, "sourceOf" | "key" | "excludeWhenSlow">
      & Partial<Pick<Site, "storeOf">> = {},
  ): Promise<ClusterRig<Store>> {
    const workspace = await createWorkspace(options);
    const { sourceOf, key, storeOf = () => redis.url } = options;
    const rig = new ClusterRig(redis, { workspace, storeOf, sourceOf, key });
    await rig.#begin(names);
    return rig;
  }

  get workspace(): Workspace {
    return this.site.workspace;
  }

  /** Only if nodes are on separate machines. */
  get network(): TestNetwork | undefined {
    return this.site.network;
  }

  /** Starts one more node and waits until it is ready. */
  async add(
    name: string,
    { args = [] }: { readonly args?: readonly string[] } = {},
  ): Promise<RigNode> {
    const node = await this.#admit(name, args);
    await node.process.ready();
    return node;
  }

  /** Removes an ended node for good: it gets no requests, and its name is free. */
  forget(node: RigNode): void {
    this.nodes.splice(this.nodes.indexOf(node), 1);
  }

  /** Starts a node that has ended again, under its name and address. */
  async restart(node: RigNode): Promise<void> {
    node.process = this.#launch(node);
    await node.process.ready();
  }

  /** A client that uses a random node, live or not. */
  get anyone(): Client {
    return new Client(() => {
      const { process } = this.nodes[Math.floor(Math.random() * this.nodes.length)] as RigNode;
      return process.url;
    }, this.site.key);
  }

  /** The cluster as `node` sees it. */
  async view(node: RigNode): Promise<ClusterView> {
    return (await node.client.get<ClusterView>("/cluster")).body;
  }

  /** Job ids beginning with `prefix` whose shards `owner` owns now; a new node is given some shards first. */
  async idsOf(
    owner: RigNode,
    { prefix, count }: { readonly prefix: string; readonly count: number },
  ): Promise<string[]> {
    const own = await eventually(async () => {
      const { shards = [] } = await this.view(owner);
      const owned = shards.filter((shard) => shard.owner === owner.name);
      return owned.length > 0 ? new Set(owned.map(({ shard }) => shard)) : undefined;
    }, { what: `shards of ${owner.name}` });
    const ids: string[] = [];
    for (let at = 0; ids.length < count; at++) {
      const id = `${prefix}-${at}`;
      if (own.has(shardOf(id as ActorId, SHARDS))) ids.push(id);
    }
    return ids;
  }

  /**
   * Waits until all of `nodes` see each other alive and every shard owned by one of them, as far as they answer;
   * returns how long it took, ms.
   */
  async untilAgreed(nodes: readonly RigNode[] = this.nodes): Promise<number> {
    const startMs = performance.now();
    const names = nodes.map(({ name }) => name).sort();
    let last: unknown;
    await eventually(async () => {
      for (const { process } of nodes) process.assertAlive();
      for (const node of nodes.filter(hasGateway)) {
        // A node that was just resumed closes connections that were idle meanwhile.
        const view = await this.view(node).catch((error) => void (last = String(error)));
        // A node that is starting, or has an unreachable store, gives no view of the cluster.
        if (view?.nodes === undefined) return undefined;
        const { nodes: seen, shards } = view;
        const alive = seen.filter(({ state }) => state === "alive").map(({ id }) => id).sort();
        last = { at: node.name, alive, owned: shards.length };
        if (alive.join() !== names.join() || shards.length < SHARDS) return undefined;
        if (shards.some(({ owner }) => owner === null || !names.includes(owner))) return undefined;
      }
      return true;
    }, {
      what: () => `agreement of ${names}: ${JSON.stringify(last)}`,
      everyMs: 200,
    });
    return performance.now() - startMs;
  }

  /**
   * Waits until `nodes` agree, each but mere gateways has its part of the shards, and all know that; returns the owners
   * by shard.
   */
  async untilBalanced(
    nodes: readonly RigNode[] = this.nodes,
  ): Promise<ReadonlyMap<number, string>> {
    const owning = nodes.filter((node) => rolesOf(node) !== "gateway");
    const weighed = owning.map(({ name }) => ({ name: name as NodeName, weight: 1 }));
    const { floor, cap } = boundsOf(weighed, SHARDS)[0] as Bounds;
    await this.untilAgreed(nodes);
    let counts: number[] = [];
    let known: (number | undefined)[][] = [];
    return await eventually(async () => {
      const { shards = [] } = await this.view(nodes[0] as RigNode);
      const owners = new Map(shards.map(({ shard, owner }) => [shard, owner ?? ""]));
      const named = [...owners.values()];
      counts = owning.map(({ name }) => named.filter((owner) => owner === name).length);
      if (counts.some((count) => count < floor || count > cap)) return undefined;
      if (nodes.length === 1) return owners;
      // `shards` comes from the store. A node sends messages by what it has last read, which its `nodes` show.
      const views = await Promise.all(nodes.filter(hasGateway).map((node) => this.view(node)));
      known = views.map(({ nodes: seen = [] }) =>
        owning.map(({ name }) =>
          seen.find(({ id, state }) => id === name && state === "alive")?.shards
        )
      );
      return known.every((one) => one.join() === counts.join()) ? owners : undefined;
    }, {
      what: () =>
        `each with ${floor} to ${cap} shards: ${counts}; the nodes know of ${
          JSON.stringify(known)
        }`,
      everyMs: 250,
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.workspace[Symbol.asyncDispose]();
    await this.redis[Symbol.asyncDispose]();
    await this.network?.[Symbol.asyncDispose]();
  }

  async #begin(
    names: readonly string[],
    args: Readonly<Record<string, readonly string[]>> = {},
  ): Promise<void> {
    try {
      for (const name of names) await this.#admit(name, args[name] ?? []);
      await Promise.all(this.nodes.map((node) => node.process.ready()));
    } catch (error) {
      await this[Symbol.asyncDispose]();
      throw error;
    }
  }

  async #admit(name: string, args: readonly string[]): Promise<RigNode> {
    const machine = await this.network?.add();
    const peer = `${machine?.address ?? "127.0.0.1"}:${machine ? PEER_PORT : freePort()}`;
    const made = { name, peer, machine, args };
    const process = this.#launch(made);
    const client = new Client(() => node.process.url, this.site.key);
    const node: RigNode = { ...made, process, client };
    this.nodes.push(node);
    return node;
  }

  #launch({ name, peer, machine, args }: Omit<RigNode, "process" | "client">): NodeProcess {
    const seeds = [...this.nodes.map((node) => node.peer), peer].slice(0, 3).join(",");
    const http = machine && ["--http", `${machine.address}:${HTTP_PORT}`, "--insecure"];
    const source = this.site.sourceOf?.(name);
    return this.workspace.launch({
      store: this.site.storeOf(name),
      args: ["--id", name, "--peer", peer, "--seeds", seeds, ...http ?? [], ...args],
      env: { LEDGER_NODE: name, ...this.site.envOf?.(name) },
      source,
      http: http === undefined && !args.includes("--http"),
      ...(machine !== undefined && { through: machine.through }),
    });
  }
}

/**
 * Nodes that a node's log reports as dead, although their processes may live: the machine can suspend one beyond its
 * session.
 */
export function takenForDead(nodes: readonly RigNode[]): ReadonlySet<string> {
  return new Set(
    nodes.flatMap(({ process }) =>
      process.lines.filter(({ event, to }) => event === "member.changed" && to === "dead")
        .map(({ node }) => String(node))
    ),
  );
}

function createWorkspace(
  { excludeWhenSlow = !Deno.mainModule.endsWith("_test.ts"), ...options }: RigOptions,
): Promise<Workspace> {
  return Workspace.create(
    excludeWhenSlow ? options : { ...options, lastingNodeFields: { excludeWhenSlow } },
  );
}

/** Undefined: all. */
function rolesOf({ args }: RigNode): string | undefined {
  return args.includes("--roles") ? args[args.indexOf("--roles") + 1] : undefined;
}

function hasGateway(node: RigNode): boolean {
  return rolesOf(node)?.includes("gateway") ?? true;
}
