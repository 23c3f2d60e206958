/**
 * RerunNode: a node on virtual time whose steps record their runs and their idempotency keys, for tests of reruns.
 * @module
 */
import assert from "node:assert/strict";
import { execute } from "../../cli/execute.ts";
import { fakeWorld, type WorldParts } from "../../cli/testing/fake_world.ts";
import type { HandlerContext, JobDefinition, StepOptions } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { createClient, type JobHandle } from "../../sdk/typescript/client.ts";
import type { Run } from "./workflow_node.ts";

interface Tools {
  /** A recorded step. Without `work`, its result is its name and the number of its run. */
  step(
    ctx: HandlerContext,
    name: string,
    options?: StepOptions<unknown> & { readonly work?: (() => unknown) | undefined },
  ): Promise<unknown>;
  /** Resolves after so much virtual time. */
  after(ms: number): Promise<void>;
}

type Job = Pick<JobHandle, "id" | "retry">;

/** The node has the handlers of `runsOf`, and `undo`, which records its payload. */
export function rerunNode(
  { config = {} }: { config?: Record<string, unknown> },
  runsOf: (tools: Tools) => Record<string, Run>,
) {
  const done: string[] = [];
  const stepKeys = new Map<string, Set<string>>();
  const jobKeys = new Set<string>();
  const runs = runsOf({
    step: (ctx, name, { work, ...options } = {}) =>
      ctx.step(name, () => {
        const use = options.key === undefined ? name : `${name} ${options.key}`;
        done.push(use);
        stepKeys.set(use, (stepKeys.get(use) ?? new Set()).add(ctx.currentStep().idempotencyKey));
        jobKeys.add(ctx.idempotencyKey);
        return work ? work() : `${use} ${done.filter((one) => one === use).length}`;
      }, options),
    after: (ms) => new Promise((resolve) => world.clock.after(ms, resolve)),
  });
  const undo: Run = (_, payload) => void done.push(`undo ${payload}`);
  const handlers = Object.entries({ undo, ...runs })
    .map(([name, run]): JobDefinition<never> => ({ name, run }));
  const startMs = Date.parse("2027-01-10T12:00:00Z");
  const world = makeWorld({ handlers, config, startMs, holdsJobs: true });
  // The handlers wait for nothing but virtual time, which passes once they have had this long.
  const time = new TimeKeeper(world, { patienceMs: 200 });
  const send: typeof fetch = (input, init) => time.fetch(new Request(input, init));
  const client = createClient({ url: "http://localhost", fetch: send });
  const pass = (span: string) => time.pass(span);
  return {
    ...{ world, client, send, pass, done },
    keys: {
      /** How many different keys the step has had. */
      count: (step: string) => stepKeys.get(step)?.size ?? 0,
      ofJob: () => [...jobKeys],
    },
    /** A job of `main`, a second after its submission. */
    async start(payload: unknown = null, options: object = {}) {
      const job = await client.submit("main", payload, options);
      await pass("1s");
      return job;
    },
    /** Returns what is done `within` that time. */
    async rerun(job: Job, fromStep: string, { within = "1s", fromTurn = 1 } = {}) {
      const before = done.length;
      await job.retry({ fromStep, fromTurn });
      await pass(within);
      return done.slice(before);
    },
    /** What a dry run says. */
    async effects({ id }: Job, fromStep: string) {
      const filter = { ids: [id], fromStep, rerunId: "new", dryRun: true };
      const { preview } = await client.matching(filter).apply("retry");
      return preview!.rerun!.map(({ effect, name, count }) =>
        `${effect} ${name}${count > 1 ? ` ×${count}` : ""}`
      );
    },
    /** The data of an operation that must succeed. */
    async graphql(query: string) {
      const requestOf = (query: string) =>
        new Request("http://localhost/graphql", {
          method: "POST",
          headers: { "content-type": "application/json" },
          body: JSON.stringify({ query }),
        });
      // GraphQL is loaded in real time.
      await world.gateway.fetch(requestOf("{ __typename }"));
      const { data, errors } = await (await send(requestOf(query))).json();
      assert.equal(errors, undefined);
      return data;
    },
    async orrery(line: string, parts: WorldParts = {}) {
      const { world, printed, complaints } = fakeWorld({ fetch: send, ...parts });
      const code = await execute(line.split(" "), world, { version: "1" });
      return { code, out: printed.join("\n"), err: complaints.join("\n") };
    },
  };
}
