/**
 * VirtualCluster: whole nodes on virtual time, whose jobs take as long as their payload says, and are recorded.
 * @module
 */
import assert from "node:assert/strict";
import { defineJob, type HandlerContext } from "../../mod.ts";
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import { instanceId, type NodeName } from "../../runtime/ids.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import type { Store } from "../../runtime/store/port.ts";
import { MemoryHub } from "../../runtime/transport/memory.ts";
import { VERSION } from "../../runtime/version.ts";
import { addressOf } from "../../sim/node/cluster_node.ts";
import { Balancer } from "../../sim/streams/balancer.ts";
import { RemoteWorker } from "../../sim/streams/remote_worker.ts";
import { SHARDS, WholeNode } from "../../sim/streams/whole_node.ts";
import { Random } from "../../sim/world/random.ts";
import { VirtualTime } from "../../sim/world/virtual_time.ts";
import { WallClock } from "../../sim/world/wall_clock.ts";

/** A job that works for `ms`. With `child`, it then calls such a job in that queue, and works again. */
export interface Work {
  readonly queue: string;
  readonly key?: string | undefined;
  readonly ms: number;
  readonly child?: string;
  /** It runs on a worker. */
  readonly isRemote?: boolean;
}

export interface Worked extends Work {
  readonly fromMs: number;
  /** Infinity: it goes on. */
  toMs: number;
}

export class VirtualCluster {
  readonly time = new VirtualTime();
  readonly worked: Worked[] = [];
  readonly nodes: WholeNode[] = [];
  readonly store: Store;
  /** The ids that nodes have loaded from the store. */
  readonly loaded: string[] = [];
  /** Logged errors, at which `pass` fails. */
  readonly errors: string[] = [];
  readonly #wall = new WallClock(this.time);
  readonly #random = new Random(1);
  readonly #hub: MemoryHub;
  #boots = 0;

  private constructor(private readonly size: number, private readonly config: object) {
    const { time } = this;
    const clock: Clock = {
      wallMs: () => this.#wall.nowMs(),
      monotonicMs: () => time.nowMs,
      after: (delayMs, fire) => time.after(delayMs, fire),
    };
    this.store = new MemoryStore(clock, { shards: SHARDS });
    const load = this.store.load.bind(this.store);
    this.store.load = (ids, options) => (this.loaded.push(...ids), load(ids, options));
    this.#hub = new MemoryHub(clock, { fate: () => [1] });
  }

  /** One node is alone, without a cluster. */
  static async start(size: number, config: object = {}): Promise<VirtualCluster> {
    const cluster = new VirtualCluster(size, config);
    for (let at = 0; at < size; at++) cluster.startNode(at);
    await cluster.pass(size === 1 ? 500 : 8_000);
    return cluster;
  }

  startNode(at: number, version = VERSION): void {
    const names = [..."abc".slice(0, this.size)];
    const node = names[at] as NodeName;
    const boot = instanceId(`${node}${++this.#boots}`, version);
    this.nodes[at] = new WholeNode({
      claimant: { node, boot },
      time: this.time,
      wall: this.#wall,
      store: this.store,
      config: this.config,
      cluster: this.size === 1 ? null : {
        hub: this.#hub,
        seeds: names.map(addressOf),
        address: addressOf(node),
        random: this.#random.fork(boot),
      },
      handlersOn: (clock) => [this.#handler("local", clock)],
      log: (level, message) => void (level === "error" && this.errors.push(message)),
    });
  }

  startWorker(): void {
    const { time } = this;
    new RemoteWorker({
      id: `worker${++this.#boots}`,
      time,
      wall: this.#wall,
      handlersOn: (clock) => [this.#handler("remote", clock)],
      balancer: new Balancer({
        time,
        random: this.#random.fork("balancer"),
        nodes: () => this.nodes,
        loss: () => 0,
        relay: (request, fetch) => fetch(request),
      }),
    });
  }

  async pass(ms: number): Promise<void> {
    let isOver = false;
    this.time.after(ms, () => isOver = true);
    await this.time.runUntil(() => isOver);
    assert.deepEqual(this.errors.splice(0), []);
  }

  /** Such as `ask("PUT /tenants", {concurrency: 1})`, of the first node. It must succeed. */
  async ask<Answer>(request: string, body?: object): Promise<Answer> {
    const [method, path] = request.split(" ") as [string, string];
    const headers = { "content-type": "application/json" };
    const init = { method, ...(body && { headers, body: JSON.stringify(body) }) };
    const { gateway, life } = this.nodes[0]!;
    let isOver = false;
    const answer = life.turn().then(async () => {
      const response = await gateway!.fetch(new Request(`http://localhost${path}`, init));
      return { status: response.status, text: await response.text() };
    }).finally(() => isOver = true);
    await this.time.runUntil(() => isOver);
    const { status, text } = await answer;
    assert.ok(status < 300, `${request}: ${status} ${text}`);
    return JSON.parse(text || "null");
  }

  /** Returns the jobs' ids. */
  async submit(count: number, work: Work): Promise<string[]> {
    const { queue, key: concurrencyKey, isRemote } = work;
    const job = { name: isRemote ? "remote" : "local", queue, concurrencyKey, payload: work };
    const jobs = Array.from({ length: count }, () => ({ ...job, id: `job-${++this.#boots}` }));
    await this.ask("POST /jobs", jobs);
    return jobs.map(({ id }) => id);
  }

  /** The work of this key that has begun at or after `fromMs`, in its order. */
  startsOf(key: string | undefined, fromMs = 0): Worked[] {
    return this.worked.filter((one) => one.key === key && one.fromMs >= fromMs);
  }

  /** The most jobs of this key that ran at once when one of them began, at or after `sinceMs`. */
  peakOf(key: string, sinceMs = 0): number {
    const all = this.startsOf(key);
    const atOnce = this.startsOf(key, sinceMs).map(({ fromMs: atMs }) =>
      all.filter(({ fromMs, toMs }) => fromMs <= atMs && atMs < toMs).length
    );
    return Math.max(0, ...atOnce);
  }

  #handler(name: string, clock: Clock) {
    const run = async (ctx: HandlerContext, work: Work) => {
      const perform = async () => {
        const worked = { ...work, fromMs: this.time.nowMs, toMs: Infinity };
        this.worked.push(worked);
        await delay(work.ms, { clock });
        worked.toMs = this.time.nowMs;
      };
      const { child: queue, ...rest } = work;
      if (queue === undefined) return await perform();
      await ctx.step("before", perform);
      await ctx.call(name, { ...rest, queue }, { queue });
      await ctx.step("after", perform);
    };
    return defineJob({ name, run });
  }
}
