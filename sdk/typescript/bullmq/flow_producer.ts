/**
 * FlowProducer: adds and reads trees of jobs, in which a parent runs after its children.
 * @module
 */
import { createClient } from "../client.ts";
import { reachOfAdding } from "./call_order.ts";
import { childrenOf, KINDS, only, pageOf, partsOf, placeOf } from "./children.ts";
import type { FlowJob, FlowOpts, NodeOpts } from "./flow_options.ts";
import { newId, submitTrees } from "./flow_submission.ts";
import { Job, jobOf } from "./job.ts";
import { addressOf } from "./link.ts";
import { mapSome } from "./map_some.ts";
import type { QueueBaseOptions } from "./options.ts";
import { Connected, QueueBase } from "./queue_base.ts";
import { warnOfMissingDefaults } from "./queue_defaults.ts";
import { submit } from "./submission.ts";
import { type Carry, traced } from "./telemetry.ts";

export interface JobNode {
  job: Job;
  children?: JobNode[];
}

export interface FlowProducerListener {
  error: (error: Error) => void;
  "ioredis:close": () => void;
}

export class FlowProducer extends Connected<FlowProducerListener> {
  readonly #queues = new Map<string, QueueBase>();
  readonly #adding = new Set<Promise<unknown>>();

  constructor(opts: QueueBaseOptions = {}) {
    super(opts);
  }

  async add(flow: FlowJob, opts?: FlowOpts): Promise<JobNode> {
    const [tree] = await traced(
      { name: flow.queueName, opts: this.opts },
      () => ({ operation: "addFlow", attributes: { "bullmq.flow.name": flow.name } }),
      (carry) => this.#add([this.#treeOf(flow, { ...opts, carry })]),
    );
    return tree!;
  }

  async addBulk(flows: readonly FlowJob[]): Promise<JobNode[]> {
    return await traced({ name: "", opts: this.opts }, () => ({
      operation: "addBulkFlows",
      attributes: {
        "bullmq.job.bulk.names": flows.map(({ name }) => name).join(),
        "bullmq.job.bulk.count": flows.length,
      },
    }), (carry) => this.#add(flows.map((flow) => this.#treeOf(flow, { carry }))));
  }

  /** As in BullMQ, whose types hide it, a job that is gone is undefined. `maxChildren` applies to each kind of child. */
  async getFlow({ id, depth = 10, maxChildren, ...where }: NodeOpts): Promise<JobNode> {
    const queue = this.#queueOf(where);
    const stored = await queue.link.find(id);
    if (stored === undefined) return undefined as never;
    const job = jobOf(queue, stored);
    const all = depth === 1 ? [] : await childrenOf(queue.link, stored);
    const shown = KINDS.flatMap((kind) => pageOf(only(kind, all), { count: maxChildren }));
    const children = await mapSome(
      shown.map(placeOf),
      (child) =>
        this.getFlow({ id: child.id, ...partsOf(child.queue), depth: depth - 1, maxChildren }),
    );
    return children.length === 0 ? { job } : { job, children };
  }

  /** Resolves when a node has answered. */
  protected async untilNodeAnswers(): Promise<void> {
    await createClient(addressOf(this.opts.connection)).flows.list({ limit: 1 });
  }

  /** Waits for the flows that are being added, because programs exit after it. */
  override close(): Promise<void> {
    return this.closing ??= this.#close();
  }

  async #close(): Promise<void> {
    const calls = Promise.allSettled(this.#adding);
    await Promise.all(Array.from(this.#queues.values(), ({ link }) => link.patience.close(calls)));
  }

  async #add(trees: JobNode[]): Promise<JobNode[]> {
    const isAlone = ({ job, children }: JobNode) => !children && !job.parent;
    const adding = inOrder(trees.flatMap(jobsOf), () =>
      Promise.all([
        submitTrees(trees.filter((tree) => !isAlone(tree))),
        ...trees.filter(isAlone).map(async ({ job }) => job.id = await submit(job.queue.link, job)),
      ]));
    this.#adding.add(adding);
    await adding.finally(() => this.#adding.delete(adding));
    return trees;
  }

  #treeOf(flow: FlowJob, more: Partial<FlowOpts> & { readonly carry: Carry }): JobNode {
    const queue = this.#queueOf(flow);
    const opts = { ...more.queuesOptions?.[flow.queueName]?.defaultJobOptions, ...flow.opts };
    warnOfMissingDefaults(queue.qualifiedName, opts);
    const job = new Job(queue, flow.name, flow.data, more.carry(opts), newId(flow.opts ?? {}));
    const parent = { id: job.id!, queue: queue.qualifiedName };
    const children = flow.children?.map((child) =>
      this.#treeOf({ ...child, opts: { ...child.opts, parent } }, more)
    );
    return children?.length ? { job, children } : { job };
  }

  #queueOf({ queueName, prefix }: Pick<FlowJob, "queueName" | "prefix">): QueueBase {
    const opts = { ...this.opts, prefix: prefix || this.opts.prefix };
    const key = `${opts.prefix}:${queueName}`;
    if (!this.#queues.has(key)) this.#queues.set(key, new QueueBase(queueName, opts));
    return this.#queues.get(key)!;
  }
}

function jobsOf({ job, children = [] }: JobNode): Job[] {
  return [job, ...children.flatMap(jobsOf)];
}

/** Runs `add` when it has its turn in the queues of all `jobs`. It joins them in one go, so no two calls wait for each other. */
function inOrder(jobs: readonly Job[], add: () => Promise<unknown>): Promise<unknown> {
  const orders = new Set(jobs.map(({ queue }) => queue.link.order));
  let missing = orders.size;
  let begin!: (adding: Promise<unknown>) => void;
  const added = new Promise((resolve) => begin = resolve);
  return Promise.all(Array.from(orders, (order) => {
    const names = jobs.filter(({ queue }) => queue.link.order === order)
      .map(({ opts: { jobId }, deduplicationId }) => ({ jobId, deduplicationId }));
    return order.run(reachOfAdding(names), () => (--missing === 0 && begin(add()), added));
  }));
}
