/**
 * RemovalNode: a node on virtual time for tests of purges and cancellations. It compares each with its dry run.
 * @module
 */
import assert from "node:assert/strict";
import { createClient, type JobFilter } from "../../sdk/typescript/client.ts";
import { type ActionCounts, NO_COUNTS } from "../../sdk/typescript/client/action_counts.ts";
import { commandNode } from "./command_node.ts";

type Edge = string | { key: string; onFailure?: "ignore"; early?: boolean };

/** A job of an upfront flow. Its key is its id. */
export function job(key: string, dependsOn: Edge[] = [], options: object = {}) {
  return { key, jobId: key, dependsOn, job: { name: "work", retry: { attempts: 1 }, ...options } };
}

export function removalNode(config: Record<string, unknown> = {}) {
  /** The ids of the jobs that have started since the last command began. */
  const ran: string[] = [];
  const node = commandNode({
    work: ({ jobId }, payload) => (ran.push(jobId), payload),
    large: (_ctx, chars) => "x".repeat(Number(chars)),
    broken: (_ctx, payload) => Promise.reject(new Error(`declined ${payload}`)),
    refund: () => void ran.push("refund"),
    async order(ctx) {
      await ctx.step("charge", () => 1, { undo: "refund" });
      await ctx.sleep("1h");
    },
    async caller(ctx) {
      ran.push(ctx.jobId);
      await ctx.call("work", null, { delay: "1h" });
    },
  }, config);
  const client = createClient({ url: "http://localhost", fetch: node.send, attempts: 1 });

  /** Time passes after each batch, so that whatever it has released does run. */
  async function follow(answers: AsyncIterable<ActionCounts>): Promise<ActionCounts> {
    let sum = NO_COUNTS;
    for await (sum of answers) await node.pass("100ms");
    return sum;
  }

  return {
    ...node,
    ran,
    async flow(id: string, jobs: (ReturnType<typeof job> & { existing?: boolean })[]) {
      await client.flows.submit({ id, upfront: true, jobs });
      await node.pass("1s");
    },
    async states() {
      const { jobs } = await client.jobs({ limit: 100 });
      return Object.fromEntries(jobs.map(({ id, state }) => [id, state]));
    },
    async apply(command: "purge" | "cancel", filter: JobFilter) {
      ran.length = 0;
      const dry = await follow(client.matching({ ...filter, dryRun: true }).progress(command));
      const real = await follow(client.matching(filter).progress(command));
      await node.pass("2s");
      assert.deepEqual(summaryOf(real), summaryOf(dry), "the real run differs from its dry run");
      return summaryOf(real);
    },
  };
}

function summaryOf(counts: ActionCounts) {
  const { matched, done, refused, preview, starts = [], cancels = [], undos = [] } = counts;
  return {
    counts: { matched, done: preview?.total ?? done, refused },
    starts: starts.toSorted(),
    cancels: cancels.toSorted(),
    undos: preview?.undos ?? undos,
    warnings: (counts.warnings ?? []).toSorted().join("\n"),
    reasons: (counts.refusals ?? []).map(({ reason }) => reason).sort().join("\n"),
  };
}
