/**
 * Installation: a job queue as an application runs it, with every part in a process of its own.
 *
 * @module
 */
import type { NodeName } from "../../runtime/ids.ts";
import { boundsOf } from "../../runtime/ring/placement.ts";
import { type ClusterView, SHARDS } from "../../tests/support/cluster_rig.ts";
import { eventually } from "../../tests/support/eventually.ts";
import { ChildProcess } from "../harness/process.ts";
import { processorMs } from "../harness/processor_time.ts";
import { freePort } from "../harness/redis.ts";
import { type NodeProcess, send, startNodeProcess } from "../orrery/node_process.ts";
import { Network } from "./network.ts";
import type { Shape } from "./program/fleet.ts";
import type { Requests, SideName } from "./program/main.ts";
import { type Build, CHECKOUT } from "./project.ts";
import type { Store } from "./stores.ts";

/** A peer, or Orrery with its jobs in the handlers folder, in a worker, or behind BullMQ's classes. */
export type ProgramName = Exclude<SideName, "orrery"> | "folder" | "worker";

interface StartOptions {
  readonly build?: Build;
  /** Its workers take the place of the one large worker, and it has the default of `nodes`. */
  readonly fleet?: Shape;
  readonly nodes?: number;
  /** Further variables of the nodes. */
  readonly env?: Readonly<Record<string, string>>;
}

/** A process of the application. */
class Application {
  readonly process: ChildProcess;

  constructor(side: SideName, address: string, { project }: Build) {
    this.process = new ChildProcess([`${project}/main.js`, side, address], {}, "node");
  }

  ask<Name extends keyof Requests>(
    name: Name,
    ...args: Parameters<Requests[Name]>
  ): ReturnType<Requests[Name]> {
    return this.process.ask([name, ...args]) as ReturnType<Requests[Name]>;
  }
}

/** A program on a store. Disposing of it stops its processes, but not the store. */
export class Installation implements AsyncDisposable {
  readonly producer: Application;
  /** The processes of the workers; none if the nodes run the jobs. */
  readonly workers: readonly Application[];
  readonly #network: Network;

  /** Starts all parts. */
  static async start(
    program: ProgramName,
    store: Store,
    { build = CHECKOUT, fleet, nodes: count = fleet?.nodes ?? 1, env = {} }: StartOptions = {},
  ): Promise<Installation> {
    const network = new Network(fleet?.far ?? 0);
    const storeUrl = await network.distant(store.url);
    const side = program === "folder" || program === "worker" ? "orrery" : program;
    const isOrrery = side === "orrery" || side === "orrery-bullmq";
    const handlers = isOrrery && program !== "folder"
      ? ["--handlers", await emptyFolder(build)]
      : [];
    const nodes = isOrrery
      ? await startNodes(storeUrl, { count, more: [...handlers, ...store.flags ?? []], build, env })
      : [];
    const near = isOrrery && fleet?.balancer
      ? [await network.balance(nodes.map(({ url }) => url))]
      : nodes.map(({ url }) => url.origin);
    const urls = isOrrery ? await Array.fromAsync(near, (url) => network.distant(url)) : [storeUrl];
    const application = (some: readonly string[]) => new Application(side, some.join(), build);
    const processes = program === "folder" ? 0 : fleet?.processes ?? 1;
    const workers = Array.from({ length: processes }, () => application(urls));
    const producer = application(urls.slice(0, fleet?.ingress || urls.length));
    const installation = new Installation(store, nodes, { producer, workers, network });
    await Promise.all(
      workers.map((one, at) => fleet ? one.ask("join", fleet, at) : one.ask("work")),
    );
    return installation;
  }

  private constructor(
    readonly store: Store,
    readonly nodes: readonly NodeProcess[],
    { producer, workers, network }: Pick<Installation, "producer" | "workers"> & {
      readonly network: Network;
    },
  ) {
    this.#network = network;
    this.producer = producer;
    this.workers = workers;
  }

  /** Resolves once each node has its part of the shards. */
  async untilBalanced(): Promise<void> {
    if (this.nodes.length < 2) return;
    const equals = this.nodes.map((_, at) => ({ name: `${at}` as NodeName, weight: 1 }));
    const { floor, cap } = boundsOf(equals, SHARDS)[0]!;
    await eventually(async () => {
      const { nodes } = await send(this.nodes[0]!, "GET", "/cluster") as ClusterView;
      const balanced = nodes.filter(({ shards }) => shards >= floor && shards <= cap);
      return balanced.length === this.nodes.length || undefined;
    }, { what: "balanced shards" });
  }

  /** Lets no job run: stops the worker, or pauses the queue. */
  hold(): Promise<void> {
    return this.workers[0]?.ask("rest") ?? this.producer.ask("setPaused", true);
  }

  release(): Promise<void> {
    return this.workers[0]?.ask("work") ?? this.producer.ask("setPaused", false);
  }

  /** Processor time of each part so far, in ms. A node's includes its sandboxes. */
  processorMs(): Parts {
    const sum = (pids: readonly number[]) => pids.reduce((ms, pid) => ms + processorMs(pid), 0);
    return {
      producer: processorMs(this.producer.process.pid),
      workers: sum(this.workers.map(({ process }) => process.pid)),
      nodes: sum(this.nodes.map(({ pid }) => pid)),
      store: sum(this.store.pids),
    };
  }

  /** Times `work`, which resolves with its number of jobs. */
  async measure(work: () => Promise<number>): Promise<Run> {
    const [before, startMs] = [this.processorMs(), performance.now()];
    const jobs = await work();
    const [tookMs, after] = [performance.now() - startMs, this.processorMs()];
    const us = (part: keyof Parts) => Math.round((after[part] - before[part]) / jobs * 1_000);
    return {
      rate: Math.round(jobs / tookMs * 1_000),
      us: {
        producer: us("producer"),
        workers: us("workers"),
        nodes: us("nodes"),
        store: us("store"),
      },
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.producer, ...this.workers].map(({ process }) => process.stop()));
    await Promise.all(this.nodes.map((node) => node.stop("SIGTERM")));
    await this.#network[Symbol.asyncDispose]();
  }
}

export type Parts = Readonly<Record<"producer" | "workers" | "nodes" | "store", number>>;

/** Jobs a second, and the processor time of one. */
export interface Run {
  readonly rate: number;
  readonly us: Parts;
}

/** The processor time of a job in all parts. */
export function totalUs({ us }: Run): number {
  return us.producer + us.workers + us.nodes + us.store;
}

/** Starts the first node, and then the others together. */
async function startNodes(
  storeUrl: string,
  { count, more, ...options }: Required<Pick<StartOptions, "build" | "env">> & {
    readonly count: number;
    readonly more: readonly string[];
  },
): Promise<NodeProcess[]> {
  const seed = `127.0.0.1:${freePort()}`;
  const start = (at: number) => {
    const peer = at === 0 ? [seed] : [`127.0.0.1:${freePort()}`, "--seeds", seed];
    const cluster = count > 1 ? ["--id", `node-${at}`, "--peer", ...peer] : [];
    return startNodeProcess(storeUrl, { ...options, more: [...cluster, ...more] });
  };
  const first = await start(0);
  return [first, ...await Promise.all(Array.from({ length: count - 1 }, (_, at) => start(at + 1)))];
}

async function emptyFolder({ project }: Build): Promise<string> {
  await Deno.mkdir(`${project}/no-handlers`, { recursive: true });
  return "no-handlers";
}
