/**
 * Installation: a job queue as an application runs it, with every part in a process of its own.
 *
 * @module
 */
import { ChildProcess } from "../harness/process.ts";
import { processorMs } from "../harness/processor_time.ts";
import { freePort } from "../harness/redis.ts";
import { type NodeProcess, startNodeProcess } from "../orrery/node_process.ts";
import type { Requests, SideName } from "./program/main.ts";
import { PROJECT } from "./project.ts";
import type { Store } from "./stores.ts";

/** A peer, or Orrery with its jobs in the handlers folder or in a worker. */
export type ProgramName = Exclude<SideName, "orrery"> | "folder" | "worker";

/** A process of the application. */
class Application {
  readonly process: ChildProcess;

  constructor(side: SideName, address: string) {
    this.process = new ChildProcess([`${PROJECT}/main.js`, side, address], {}, "node");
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
  /** Undefined if the nodes run the jobs. */
  readonly #worker: Application | undefined;

  /** Starts all parts. */
  static async start(
    program: ProgramName,
    store: Store,
    { nodes: count = 1 } = {},
  ): Promise<Installation> {
    const nodes: NodeProcess[] = [];
    const isOrrery = program === "folder" || program === "worker";
    const seed = `127.0.0.1:${freePort()}`;
    while (isOrrery && nodes.length < count) {
      const peer = nodes.length === 0 ? [seed] : [`127.0.0.1:${freePort()}`, "--seeds", seed];
      const cluster = count > 1 ? ["--id", `node-${nodes.length}`, "--peer", ...peer] : [];
      const handlers = program === "worker" ? ["--handlers", await emptyFolder()] : [];
      nodes.push(await startNodeProcess(store.url, { more: [...cluster, ...handlers] }));
    }
    const address = isOrrery ? nodes.map(({ url }) => url.origin).join() : store.url;
    const application = () => new Application(isOrrery ? "orrery" : program, address);
    const worker = program === "folder" ? undefined : application();
    const installation = new Installation(store, nodes, application(), worker);
    await worker?.ask("work");
    return installation;
  }

  private constructor(
    readonly store: Store,
    readonly nodes: readonly NodeProcess[],
    producer: Application,
    worker: Application | undefined,
  ) {
    this.producer = producer;
    this.#worker = worker;
  }

  /** Lets no job run: stops the worker, or pauses the queue. */
  hold(): Promise<void> {
    return this.#worker?.ask("rest") ?? this.producer.ask("setPaused", true);
  }

  release(): Promise<void> {
    return this.#worker?.ask("work") ?? this.producer.ask("setPaused", false);
  }

  /** Processor time of each part so far, in ms. A node's includes its sandboxes. */
  processorMs(): Parts {
    const sum = (pids: readonly number[]) => pids.reduce((ms, pid) => ms + processorMs(pid), 0);
    return {
      application: sum([this.producer, this.#worker].flatMap((one) => one?.process.pid ?? [])),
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
      us: { application: us("application"), nodes: us("nodes"), store: us("store") },
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.producer.process.stop(), this.#worker?.process.stop()]);
    await Promise.all(this.nodes.map((node) => node.stop("SIGTERM")));
  }
}

type Parts = Readonly<Record<"application" | "nodes" | "store", number>>;

/** Jobs a second, and the processor time of one. */
export interface Run {
  readonly rate: number;
  readonly us: Parts;
}

/** The processor time of a job in all parts. */
export function totalUs({ us }: Run): number {
  return us.application + us.nodes + us.store;
}

async function emptyFolder(): Promise<string> {
  await Deno.mkdir(`${PROJECT}/no-handlers`, { recursive: true });
  return "no-handlers";
}
