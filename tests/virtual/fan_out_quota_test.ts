/** What a job stores for its fan-outs and undos counts for its namespace's `storageMiB`. */
import assert from "node:assert/strict";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import type { Run } from "../support/workflow_node.ts";
import { only, protocolNode } from "../support/protocol_node.ts";

const LARGE = "x".repeat(200_000);
const config = { namespaces: { team: { storageMiB: 1 } } };

function setup(main: Run) {
  const runs: Record<string, Run> = { main, large: () => LARGE };
  const handlers = Object.entries(runs).map(([name, run]) => ({ name, run }));
  const world = makeWorld({ handlers, config, startMs: Date.parse("2027-01-01T00:00:00Z") });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  const fetch = (input: RequestInfo | URL, init?: RequestInit) =>
    time.fetch(new Request(input, init));
  const client = createClient({ url: "http://localhost", fetch, attempts: 1 });
  const submit = () => client.submit("main", null, { queue: "team", retry: { attempts: 1 } });
  /** Lets the last count grow old, which a jump of the wall clock doesn't. */
  const recount = async () => {
    const { clock } = world;
    for (const untilMs = clock.monotonicMs() + 1_500; clock.monotonicMs() < untilMs;) {
      await clock.tick();
    }
  };
  const isFull = async () => {
    await recount();
    const job = client.submit("noop", LARGE, { queue: "team", delay: "1d" });
    return await job.then(() => false, ({ kind }) => kind === "storage-full");
  };
  return { submit, recount, isFull, time };
}

Deno.test("items that don't fit are refused, also from a slow cursor", async () => {
  const gates: (() => void)[] = [];
  const { recount, submit } = setup((ctx) =>
    ctx.callEach(
      "noop",
      async function* () {
        for (let n = 0; n < 400; n++) {
          await new Promise<void>((resolve) => gates.push(resolve));
          yield LARGE;
        }
      }(),
    )
  );
  const job = await submit();
  for (let n = 0; n < 8; n++) {
    await recount();
    gates.shift()?.();
  }
  const { attempts } = await job.get();
  assert.match(
    attempts?.[0]?.error?.message ?? "",
    /items of the fan-out .* storage quota of 1 MiB/,
  );
});

Deno.test("fan-outs that fill the quota with their own items finish (quota.QB5)", async () => {
  const { submit, isFull, time } = setup(async (ctx) => {
    const items = Array(3).fill("x".repeat(90_000));
    const options = { concurrency: 1, delay: "1m" };
    return (await ctx.callEach("noop", items, options)).completed;
  });
  const jobs = [await submit(), await submit(), await submit()];
  assert.equal(await isFull(), true);
  await time.pass("10m");
  for (const job of jobs) assert.equal((await job.get()).result, 3);
});

Deno.test("items, outcomes and undos count until their job is deleted", async () => {
  const mains: Run[] = [
    async (ctx) => {
      const items = Array(3).fill(LARGE);
      return await ctx.callEach("large", items, { queue: "elsewhere" });
    },
    (ctx) => ctx.callEach("large", [1, 2, 3, 4, 5, 6], { queue: "elsewhere" }),
    async (ctx) => {
      for (const n of [1, 2, 3, 4, 5, 6]) {
        await ctx.step(`s${n}`, () => LARGE, { undo: "noop" });
      }
    },
  ];
  for (const main of mains) {
    const { submit, isFull } = setup(main);
    const job = await submit();
    await job.result();
    assert.equal(await isFull(), true, String(main));
    await job.purge();
    assert.equal(await isFull(), false);
  }
});

Deno.test("a page of items that is sent again needs no room, and a running job's items count", async () => {
  const { workerOf, submit, pass, ask } = await protocolNode(config);
  const worker = workerOf("one", { leaseMs: 60_000 });
  await submit({ queue: "team" });
  const attempt = only(await worker.poll());
  const each = { kind: "items", name: "all", turn: 1, request: '{"name":"noop"}' };
  const verdicts = [];
  for (const page of [0, 1, 0, 1, 2]) {
    const payloads = Array(2).fill(JSON.stringify(LARGE));
    verdicts.push(only(await worker.report(attempt, { ...each, page, payloads })).verdict);
    await pass(2_000);
  }
  assert.deepEqual(verdicts, ["ok", "ok", "ok", "ok", "refused"]);
  assert.match(JSON.stringify(await ask("GET /queue/team")), /"running":1/);
});
