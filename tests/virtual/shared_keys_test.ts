/** Jobs of different handlers that have the same key. */
import assert from "node:assert/strict";
import { fieldsOf } from "../../sdk/typescript/bullmq/job_fields.ts";
import { commandNode } from "../support/command_node.ts";
import { virtualNode } from "../support/virtual_node.ts";

const ADVICE = /a job of \w+ has this key.*handler's name into the key.*shared: true/;

/** The ways in which one submission stands for another, and whose handler is left. */
const RULES = [
  ["unique", { onConflict: "keep" }, "work"],
  ["unique", { onConflict: "replace" }, "other"],
  ["unique", { onConflict: "queue-one" }, "other"],
  ["unique", { onConflict: "keep", ifDelayed: "replace" }, "other"],
  ["debounce", { wait: "1h" }, "other"],
] as const;

Deno.test("no job swallows that of another handler, unless the submission says shared", async () => {
  const { send, client } = commandNode({});
  const headers = { "content-type": "application/json" };
  const post = async (path: string, body: unknown) =>
    (await send(`http://localhost/${path}`, {
      method: "POST",
      headers,
      body: JSON.stringify(body),
    })).json();
  for (const [at, [mode, rule, left]] of RULES.entries()) {
    const job = (name: string, more = {}) => ({
      name,
      ...(mode === "unique" && { delay: "1h" }),
      [mode]: { key: `user-${at}`, ...rule, ...more },
    });
    const { id } = await post("job", job("work"));
    const other = job("other");
    const bodies = { job: other, jobs: [other], "jobs/batch": { submissions: [{ job: other }] } };
    for (const [path, body] of Object.entries(bodies)) {
      const said = JSON.stringify(await post(path, body));
      assert.match(said, new RegExp(`"status":409.*${mode}\\.key`), path);
      assert.match(said, ADVICE, path);
    }
    assert.equal((await client.job(id).get()).name, "work");
    const shared = await post("job", job("other", { shared: true }));
    assert.deepEqual([shared["name"], shared["warnings"]], [left, undefined]);
  }
});

Deno.test("another handler may have a key that is free, and a throttle's next turn", async () => {
  const { client, pass, count, orrery } = commandNode({ enable: () => 1, disable: () => 0 });
  const [unique, throttle] = [{ key: "7", onConflict: "keep" }, { key: "7", every: "1m" }] as const;
  for (const options of [{ unique }, { throttle }]) {
    await client.submit("enable", null, options);
    await pass("1s");
    await client.submit("disable", null, options);
  }
  await assert.rejects(client.submit("enable", null, { throttle }), { status: 409 });
  assert.match(await orrery("submit enable --throttle 7 --every 1m --shared"), /^0 /);
  await pass("2m");
  assert.equal(await count({ name: "enable", state: "completed" }), 3);
});

Deno.test("the jobs of orrery/bullmq share a deduplication id, whatever their names", async () => {
  const { ask } = virtualNode("2027-01-10T12:00:00Z");
  const opts = { delay: 60_000, deduplication: { id: "7", replace: true } };
  await ask("POST /job", fieldsOf("q", { name: "enable", opts }));
  const last = await ask("POST /job", fieldsOf("q", { name: "disable", opts }));
  assert.equal(last["name"], "disable");
});

Deno.test("a handler's submission that another handler's job would swallow is a failed job", async () => {
  const unique = { key: "7" };
  const { client, pass, log, count } = commandNode({
    main: async (ctx) => [
      await ctx.submit("mail", "ann", { unique }),
      await ctx.submit("mail", "bob", { unique: { ...unique, shared: true } }),
    ],
    print: () => null,
    mail: (_ctx, to) => to,
  });
  await client.submit("print", null, { unique, delay: "1h" });
  const main = await client.submit("main", null);
  await pass("1m");
  const refused = client.job((await main.result() as string[])[0]!);
  const { state, error } = await refused.get();
  assert.deepEqual([state, await count({ name: "mail" })], ["failed", 1]);
  assert.match(`${error?.message}`, ADVICE);
  assert.match(`${await log(main.id)}`, /was refused: unique\.key: a job of print/);
  await pass("1h");
  await refused.retry();
  await pass("1s");
  assert.equal((await refused.get()).result, "ann");
});
