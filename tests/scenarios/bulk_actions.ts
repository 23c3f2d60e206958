/**
 * Compares random commands on many jobs with a plain filter over the list of all jobs, on any store.
 * The filter here shares no code with the node's.
 * @module
 */
import assert from "node:assert/strict";
import { fc } from "../../runtime/testing/fast_check.ts";
import { createClient, type Job, type JobCommand } from "../../sdk/typescript/client.ts";
import { eventually } from "../support/eventually.ts";
import { LONG } from "../support/test_length.ts";

const CUSTOMERS = [17, 170, 1799, "17", 1.7, 117, "c-17", null];
const TAKEN_IN = {
  cancel: ["scheduled", "pending", "retrying"],
  retry: ["failed", "cancelled"],
  run: ["retrying"],
  purge: ["completed", "failed", "cancelled"],
  dismiss: ["failed"],
} satisfies Partial<Record<JobCommand, string[]>>;
/** A `sleep` without a time fails. */
const FATES = {
  completed: { name: "noop" },
  scheduled: { name: "noop", delay: "1d" },
  failed: { name: "sleep", retry: { attempts: 1 } },
  retrying: { name: "flaky", retry: { attempts: 2, base: "1d", max: "1d", jitter: 0 } },
};

const keysOf = <Key extends string>(table: Record<Key, unknown>) =>
  fc.constantFrom(...Object.keys(table) as Key[]);
const JOBS = fc.array(
  fc.record({
    fate: keysOf(FATES),
    customer: fc.constantFrom(...CUSTOMERS),
    tenant: fc.constantFrom("acme", "acme-eu"),
  }),
  { minLength: 120, maxLength: 120 },
);
const ACTION = fc.record({
  command: keysOf(TAKEN_IN),
  limit: fc.constantFrom(3, 11, 500),
  conditions: fc.subarray(
    ["state", "name", "tenant", "where", "field", "id", "endedFrom", "endedTo"] as const,
    { minLength: 1, maxLength: 2 },
  ),
  /** The job whose values are asked for. */
  like: fc.nat(),
});

const customerOf = (job: Job) => (job.payload as { customer: { id: unknown } }).customer.id;

/** Each condition for the API, and as a test. */
function conditionsLike(like: Job): Record<string, [object, (job: Job) => boolean]> {
  const { state, name, concurrencyKey } = like;
  const [customer, at] = [customerOf(like), like.finishedAt ?? like.createdAt];
  const batch = like.id.split("-")[2];
  return {
    state: [{ state }, (job) => job.state === state],
    name: [{ name }, (job) => job.name === name],
    tenant: [{ concurrencyKey }, (job) => job.concurrencyKey === concurrencyKey],
    where: [{ where: `customer.id=${customer}` }, (job) => `${customerOf(job)}` === `${customer}`],
    field: [{ search: `"id":${JSON.stringify(customer)}` }, (job) => customerOf(job) === customer],
    id: [{ search: batch }, (job) => job.id.split("-")[2] === batch],
    endedFrom: [{ finishedFrom: at }, (job) => job.finishedAt !== null && job.finishedAt >= at],
    endedTo: [{ finishedTo: at }, (job) => job.finishedAt !== null && job.finishedAt < at],
  };
}

/** The node must have the handler `flaky`. */
export async function compareBulkActions(url: string): Promise<void> {
  const client = createClient({ url });
  let round = 0;
  const actions = fc.array(ACTION, { minLength: 15, maxLength: 15 });
  await fc.assert(
    fc.property(JOBS, actions, async (drawn, actions) => {
      const queue = `bulk-${round++}`;
      const list = async () => {
        const all: Job[] = [];
        for (let next = {};;) {
          const { jobs, cursor } = await client.jobs({ queue, order: "oldest", ...next });
          all.push(...jobs);
          if (cursor === null) return all;
          next = { cursor };
        }
      };
      const idOf = (at: number) => `${queue}-lot${at % 12}-${at}`;
      await client.submitMany(drawn.map(({ fate, customer, tenant }, at) => ({
        ...FATES[fate],
        id: idOf(at),
        queue,
        concurrencyKey: tenant,
        payload: { customer: { id: customer }, cents: 17, plan: [{ name: "Down" }] },
      })));
      const fates = new Map(drawn.map(({ fate }, at) => [idOf(at), fate]));
      let before = await eventually(async () => {
        const jobs = await list();
        return jobs.every(({ id, state }) => fates.get(id) === state) ? jobs : undefined;
      }, { what: "every job in its state" });
      assert.equal(before.length, drawn.length);
      await client.queues.pauseAll({ namespace: queue });

      for (const { command, limit, conditions, like } of actions) {
        if (before.length === 0) break;
        const known = conditionsLike(before[like % before.length]!);
        const chosen = conditions.filter((one) => one !== "state" || command !== "run")
          .filter((one) => one !== "id" || !conditions.includes("field")).map((one) => known[one]!);
        const filter = Object.assign({ queue, limit }, ...chosen.map(([terms]) => terms));
        const meant = before.filter((job) =>
          TAKEN_IN[command].includes(job.state) && chosen.every(([, test]) => test(job))
        );
        const dry = await client.matching({ ...filter, dryRun: true }).apply(command);
        assert.deepEqual(
          (await list()).map(lookOf),
          before.map(lookOf),
          "a dry run changes nothing",
        );
        const real = await client.matching(filter).apply(command);
        assert.deepEqual(
          [real.done, dry.preview?.total, dry.matched, dry.refusals],
          [meant.length, meant.length, real.matched, real.refusals],
          JSON.stringify([command, filter]),
        );
        const expected = before.flatMap((job) => meant.includes(job) ? after(job, command) : job);
        before = await list();
        assert.deepEqual(before.map(lookOf), expected.map(lookOf));
      }
    }),
    { numRuns: LONG ? 40 : 2, endOnFailure: true },
  );
}

function after(job: Job, command: keyof typeof TAKEN_IN): Job[] {
  if (command === "purge") return [];
  if (command === "dismiss") return [{ ...job, failure: "~dismissed" }];
  return [{ ...job, state: command === "cancel" ? "cancelled" : "pending", failure: null }];
}

function lookOf({ id, state, failure }: Job): string {
  return `${id} ${state}${failure?.endsWith("~dismissed") ? " dismissed" : ""}`;
}
