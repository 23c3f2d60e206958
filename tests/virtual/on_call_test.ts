/** Does the drills of docs/on-call.md with the commands that are printed there. */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { MANUAL_URL, ManualExamples } from "../support/manual_examples.ts";
import { runScript } from "../support/manual_shell.ts";
import { twoWorkers } from "../support/sick_worker.ts";

/** How a reader finds each id in the output of the command before. */
const IDS = { JOB: /order-4711/, GROUP: /\w+~\S+/, WORKER: /(?<=\()\w{8}(?=\) .*sick-host)/ };

function setup(page: ManualExamples) {
  const service = { error: "" };
  const handlers = [
    defineJob({
      name: "send-invoice",
      retry: { attempts: 1 },
      run(_, payload) {
        if (service.error) throw new Error(service.error);
        return payload;
      },
    }),
    defineJob({ name: "refund", run: () => {} }),
    defineJob({
      name: "newsletter",
      run: async (ctx) =>
        void await ctx.callEach("send-invoice", Array(400).fill(0), { concurrency: 5 }),
    }),
    defineJob({
      name: "order",
      async run(ctx) {
        await ctx.step("charge", () => "charge-1", { undo: "refund" });
        await ctx.waitFor("approval");
      },
    }),
  ];
  const world = makeWorld({ handlers, config: {}, startMs: Date.parse("2027-01-10T12:00:00Z") });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  const url = MANUAL_URL;
  const send: typeof fetch = (input, init) => time.fetch(new Request(input, init));
  const client = createClient({ url, fetch: send });
  const ask = async (line: string, body?: unknown) => {
    const [method = "", path] = line.split(" ");
    const headers = { "content-type": "application/json" };
    const response = await send(url + path, { method, headers, body: JSON.stringify(body) });
    assert.ok(response.ok, line);
    return await response.json();
  };
  return {
    ...{ service, client, ask },
    pass: (span: string) => time.pass(span),
    count: (filter: object) => client.matching(filter).count(),
    async submit(count: number, job: object = {}) {
      await client.submitMany(
        Array.from({ length: count }, () => ({ name: "send-invoice", ...job })),
      );
      await time.pass("2s");
    },
    /** Runs the block with `part`, a second for each command, and returns all output. */
    async drill(part: string, output = "") {
      const lines = page.block(part).trim().split("\n");
      assert.ok(lines.length <= 3, "a drill has three steps at most");
      for (const line of lines) {
        const typed = line.replace(
          /JOB|GROUP|WORKER/,
          (word) => `'${IDS[word as keyof typeof IDS].exec(output)![0]}'`,
        );
        output += `${await runScript(typed, { url, fetch: send })}\n`;
        await time.pass("1s");
      }
      return output;
    },
  };
}

const DRILLS: Record<string, (node: ReturnType<typeof setup>) => Promise<void>> = {
  // tests/cluster/excluded_test.ts has nodes that take no part.
  async "list the nodes"({ drill }) {
    assert.match(await drill("orrery nodes"), /^a +alive /m);
  },
  async "pause, and find a job that waits for that"({ submit, drill }) {
    await submit(1);
    assert.match(await drill("handler pause"), /handler +send-invoice/);
    for (const order of [4711, 47110]) {
      await submit(1, { id: `order-${order}`, payload: { order } });
    }
    const output = await drill("order=4711");
    assert.match(output, /waiting .*-paused/);
    assert.doesNotMatch(output, /47110/);
  },
  async "find where a job failed"({ submit, drill, service }) {
    service.error = "no address";
    await submit(1, { id: "order-4711", tags: ["order:4711"], concurrencyKey: "acme" });
    assert.match(
      await drill("orrery timeline"),
      /\(tenant acme\) Error: no address[^]*order-4711 +failed/,
    );
  },
  async "retry one error, and fix a payload"({ submit, drill, service, pass, count, client }) {
    service.error = "no address";
    await submit(1, { id: "order-4711" });
    service.error = "timed out";
    await submit(20);
    service.error = "";
    await drill("--spread");
    assert.ok(await count({ state: "scheduled" }) > 10);
    await pass("10m");
    assert.equal(await count({ state: "completed" }), 20);
    await drill("--payload", "order-4711");
    assert.deepEqual(await client.job("order-4711").result(), {
      order: 4711,
      email: "ann@example.com",
    });
  },
  async "start retries"({ submit, drill, service, count }) {
    service.error = "503";
    await submit(5, { retry: { attempts: 2, base: "1h", max: "1h", jitter: 0 } });
    service.error = "";
    await drill("--retrying");
    assert.equal(await count({ state: "completed" }), 5);
  },
  async "see a backlog, and stop the flood"({ submit, drill, ask, pass, count }) {
    await ask("PUT /queue/mail", { rate: { limit: 1, per: "second" } });
    await submit(400, { queue: "mail", concurrencyKey: "acme" });
    await submit(2, { queue: "mail", concurrencyKey: "acme-eu", delay: "1h" });
    await pass("3m");
    assert.match(await drill("orrery backlog"), /send-invoice[^]*mail: Gone in about 3\.\d min/);
    assert.match(
      await drill("orrery tenants"),
      /^UNFINISHED.*\n2\d\d +acme +mail\n2 +acme-eu +mail\n/,
    );
    assert.deepEqual([await count({ state: "pending" }), await count({ state: "scheduled" })], [
      0,
      2,
    ]);
  },
  async "stop a flood of children"({ submit, drill, ask, pass, count }) {
    await ask("PUT /queue/mail", { rate: { limit: 1, per: "second" }, perKey: { inherit: false } });
    await submit(1, { name: "newsletter", queue: "mail", concurrencyKey: "acme" });
    await ask("POST /tenants/pause", { name: "acme" });
    await drill("--inherit");
    await pass("10m");
    assert.ok(await count({ state: "completed" }) < 30);
    assert.equal(await count({ name: "send-invoice", concurrencyKey: "acme" }), 5);
  },
  async "stop a sick worker"({ drill, ask }) {
    const { submit, run } = twoWorkers(ask);
    await submit([..."abcdefgh"], 1);
    await run("sound", 2);
    await run("sick", 6);
    assert.match(await drill("worker pause"), /6 matched {2}6 done/);
    const { workers } = await ask("GET /workers");
    assert.equal(workers.find((one: { paused: boolean }) => one.paused).host, "sick-host");
  },
  async "find a missed run"({ drill, ask, pass }) {
    await ask("PUT /schedule/nightly", { cron: "0 2 * * *", job: { name: "order" } });
    await pass("2d");
    assert.match(await drill("--problems"), /nightly@2027-01-11T02:00:00Z[^]*skipped-overlap/);
  },
  async "erase a customer whose failed job has a dependent"({ service, drill, client, pass }) {
    service.error = "declined";
    const charge = { name: "send-invoice", payload: { customer: { id: 17 } } };
    const ship = { jobId: "ship", job: { name: "noop" }, dependsOn: [charge.name] };
    await client.flows.submit({ upfront: true, jobs: [{ jobId: "charge", job: charge }, ship] });
    await pass("1s");
    assert.match(await drill("purge-all"), /Cancelled 1 dependent job: ship\n0\n$/);
    assert.equal((await client.job("ship").get()).state, "cancelled");
  },
  async "erase a customer"({ submit, drill, client }) {
    for (const id of [17, "17", 170]) {
      for (const name of ["send-invoice", "order"]) {
        await submit(1, { name, payload: { customer: { id } } });
      }
    }
    assert.match(
      await drill("purge-all"),
      /4 matched {2}4 done {2}0 refused {2}descendants: 2 deleted {2}0 refused\n0\n$/,
    );
    const { jobs } = await client.jobs({ order: "oldest" });
    assert.deepEqual(jobs.map(({ name, state, payload }) => [name, state, payload]), [
      ["send-invoice", "completed", { customer: { id: 170 } }],
      ["order", "scheduled", { customer: { id: 170 } }],
    ]);
  },
};

Deno.test("the drills of docs/on-call.md work", async (test) => {
  const page = new ManualExamples("on-call.md");
  for (const [name, drill] of Object.entries(DRILLS)) {
    await test.step(name, () => drill(setup(page)));
  }
  page.assertAllUsed();
});
