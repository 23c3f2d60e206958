/** Collected jobs on the command line: how they are submitted, shown, exported and imported. */
import assert from "node:assert/strict";
import { execute } from "../../cli/execute.ts";
import { fakeWorld } from "../../cli/testing/fake_world.ts";
import { shellWords } from "../../cli/testing/planned.ts";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { only, protocolNode } from "../support/protocol_node.ts";

/** Changes the answer to a request. */
type Meddler = (
  request: Request,
  ask: (request: Request) => Promise<Response>,
) => Promise<Response>;

/** A node whose handler `digest` collects. */
async function scene() {
  const { world, ask, until, pass, workerOf } = await protocolNode();
  const handlers = [{ name: "digest", collect: { wait: "5m", size: 100 } }];
  await workerOf("w", { handlers, leaseMs: 60_000 }).work({});
  await pass(100);
  const run = async (line: string, file = "", meddler: Meddler = (one, ask) => ask(one)) => {
    const { world: outside, printed, complaints } = fakeWorld({
      files: { file },
      fetch: (input, init) =>
        meddler(new Request(input, init), async (one) => await world.gateway.fetch(one)),
    });
    const code = await until(execute(shellWords(line), outside, { version: "1" }));
    return { code, out: printed.join("\n"), err: complaints.join("\n") };
  };
  const jobs = async () => (await ask<{ jobs: Job[] }>("GET /jobs?order=oldest")).jobs;
  const payloads = async () => (await jobs()).map(({ payload }) => payload);
  return { run, jobs, payloads };
}

Deno.test("submit, get and list show an open list, its count and when it is due", async () => {
  const { run, jobs } = await scene();
  const submit = "submit mail 1 --collect-key u7 --collect-wait 1m --collect-size 3";
  await run(submit);
  const { out } = await run(submit);
  const { id, runAt, createdAt } = only(await jobs());
  assert.equal(Date.parse(runAt) - Date.parse(createdAt), 60_000);
  const open = 'collecting 2 of 3 items for "u7"';
  assert.equal(out, `${id}  scheduled  mail  ${runAt}  ${open}`);
  assert.match((await run(`get ${id}`)).out, new RegExp(`^collected +${open}$`, "m"));
  assert.match((await run("list")).out, new RegExp(`RUN AT +LIST\n.*${runAt}  ${open}$`));
  assert.match((await run(submit)).out, / pending .* 3 items for "u7"$/);
  assert.match((await run("submit digest 1")).out, /collecting 1 of 100 items$/);
});

Deno.test("--whole-list submits and schedules a list as it is", async () => {
  const { run, jobs } = await scene();
  await run("submit digest [1,2] --whole-list --id own");
  const { id, payload, collect } = only(await jobs());
  assert.deepEqual([id, payload, collect], ["own", [1, 2], false]);
  assert.equal((await run("schedule create digest [] --every 1h --whole-list")).code, 0);
  const both = await run("submit digest [1] --whole-list --collect-key k");
  assert.match(both.err, /--whole-list can't be used with --collect-key/);
});

Deno.test("an exported list is imported as that list, under its id, and only once", async () => {
  const [from, to] = [await scene(), await scene()];
  for (const item of ["1", "[2]", "3"]) await from.run(`submit digest ${item} --collect-key u7`);
  const { out: exported } = await from.run("list --json");
  assert.match((await to.run("import file --dry-run", exported)).out, /^1 jobs would be/);
  assert.match((await to.run("import file", exported)).out, /^1 accepted {2}0 refused/);
  assert.match((await to.run("import file", exported)).out, /^0 accepted {2}1 there already/);
  const [original, copy] = [only(await from.jobs()), only(await to.jobs())];
  assert.deepEqual(
    [copy.id, copy.runAt, copy.payload, copy.collect],
    [original.id, original.runAt, [1, [2], 3], false],
  );
});

Deno.test("a table's rows become items, and a column called Collect stays in the payload", async () => {
  const { run, payloads } = await scene();
  const table = "collect.key,collect.size,Collect\na,2,x\nb,2,y\na,2,z\n";
  const command = "import file --name digest --id-prefix t-";
  assert.match(
    (await run(`${command} --dry-run`, table)).out,
    /^3 jobs would be submitted {2}0 ref/,
  );
  assert.match((await run(command, table)).out, /^3 accepted {2}0 refused/);
  assert.deepEqual(
    (await payloads()).map((list) => JSON.stringify(list)).sort(),
    ['[{"Collect":"x"},{"Collect":"z"}]', '[{"Collect":"y"}]'],
  );
});

Deno.test("with ids, an import of items can be repeated (cli.I2)", async () => {
  const { run, payloads } = await scene();
  // Several requests are needed for these.
  const items = Array.from({ length: 30 }, (_, n) => `${n}`.padEnd(20_000));
  const lines = items.map((payload) => JSON.stringify({ name: "digest", payload }));
  const others = ['{"name":"mail"}', '{"name":"digest","delay":"1s"}'];
  const command = "import file --id-prefix day-";
  const first = await run(command, [...others, ...lines.slice(0, 20)].join("\n"));
  assert.match(first.out, /^21 accepted {2}1 refused/);
  assert.match(first.err, /^line 2: .*delay: can't be used with collect/);
  const second = await run(command, [...others, ...lines].join("\n"));
  assert.match(second.out, /^10 accepted {2}21 there already {2}1 refused/);
  assert.deepEqual((await payloads()).filter((payload) => payload !== null), [items]);
});

Deno.test("items keep the order of the file when only some have ids, and other jobs their batches", async () => {
  const { run, payloads } = await scene();
  const fileOf = (name: string) =>
    [1, 2, 3, 4, 5, 6].map((payload) =>
      JSON.stringify({ name, payload, id: payload % 2 === 1 ? `${name}-${payload}` : undefined })
    ).join("\n");
  assert.match((await run("import file", fileOf("digest"))).out, /^6 accepted {2}0 refused/);
  assert.deepEqual(await payloads(), [[1, 2, 3, 4, 5, 6]]);
  let requests = 0;
  const { out } = await run("import file", fileOf("mail"), (one, ask) => (requests++, ask(one)));
  assert.match(out, /^6 accepted {2}0 refused/);
  assert.equal(requests, 2);
});

Deno.test("items that meet a busy node or lose their answer are imported once, in order", async () => {
  const { run, payloads } = await scene();
  const lines = [1, 2, 3, 4].map((payload) => JSON.stringify({ name: "digest", payload }));
  let batches = 0;
  const { out } = await run(
    "import file --id-prefix day-",
    lines.join("\n"),
    async (request, ask) => {
      if (!request.url.endsWith("/jobs/batch") || batches++ > 0) return await ask(request);
      const { submissions } = await request.clone().json();
      const body = JSON.stringify({ submissions: submissions.slice(0, 2) });
      const { outcomes: [taken] } = await (await ask(new Request(request, { body }))).json();
      const failed = (status: number) => ({ status, problem: { status, title: "", detail: "" } });
      return Response.json({ outcomes: [taken, failed(504), failed(503), failed(503)] });
    },
  );
  assert.match(out, /^4 accepted {2}0 refused/);
  assert.deepEqual([batches, await payloads()], [2, [[1, 2, 3, 4]]]);
});
