/**
 * RunningJobs: jobs that run during a fault of their nodes' store, and must end nevertheless.
 * @module
 */
import assert from "node:assert/strict";
import { SESSION_TTL_MS } from "../../runtime/limits.ts";
import type { ClusterRig, RigNode } from "./cluster_rig.ts";
import { eventually, pause } from "./eventually.ts";

const JOBS = 20;
/** How long a fault lasts: every session lapses. */
export const FAULT_MS = SESSION_TTL_MS + 1_000;

type Nodes = Pick<ClusterRig, "nodes">;

/** Jobs of one queue. */
export class RunningJobs {
  private constructor(
    private readonly client: RigNode["client"],
    private readonly workspace: ClusterRig["workspace"],
    private readonly queue: string,
  ) {}

  /** Submits jobs and waits until all have started. They run until the test lets them end. */
  static async start(
    { nodes, workspace }: Pick<ClusterRig, "nodes" | "workspace">,
    queue: string,
  ): Promise<RunningJobs> {
    const [{ client }] = nodes as [RigNode];
    const job = { name: "ledger", queue, payload: { until: queue } };
    await client.submitAll(
      Array.from({ length: JOBS }, (_, at) => ({ ...job, id: `${queue}-${at}` })),
    );
    const jobs = new RunningJobs(client, workspace, queue);
    await jobs.#count("started", ({ running = 0 }) => running);
    return jobs;
  }

  /** Lets their handlers return during a fault that has begun, and lets that last for `ms`. */
  async returnDuringFault(ms = FAULT_MS): Promise<void> {
    await this.workspace.open(this.queue);
    await pause(ms);
  }

  /** Lets their handlers return, and resolves when all are completed. */
  async end(): Promise<void> {
    await this.workspace.open(this.queue);
    await this.#count("completed", ({ completed = 0 }) => completed);
  }

  async #count(what: string, of: (states: Readonly<Record<string, number>>) => number) {
    let states: Readonly<Record<string, number>> = {};
    await eventually(async () => {
      const counts = await this.client.counts().catch(() => undefined);
      states = counts?.queues?.[this.queue] ?? {};
      return of(states) === JOBS || undefined;
    }, { what: () => `${JOBS} jobs of ${this.queue} ${what}: ${JSON.stringify(states)}` });
  }
}

/** Each node accepts a job, which runs; no message became a dead letter. */
export async function assertRecovers({ nodes }: Nodes): Promise<void> {
  for (const { client, process } of nodes) {
    const job = await eventually(async () => {
      const { status, body } = await client.post({ name: "ledger" });
      return status === 202 ? body : undefined;
    }, { what: () => "a job accepted" });
    await client.finish(job.id);
    const metrics = (await client.request<string>("/metrics")).body;
    const letters = process.texts.filter((text) => text.includes("actor.dead-letter"));
    assert.match(metrics, /^orrery_dead_letters_total(\{.*\})? 0$/m, letters.join("\n"));
  }
}
