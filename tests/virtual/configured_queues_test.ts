/** Queues of `cluster.json` that are paused, changed and reset through the API, across restarts with another file. */
import assert from "node:assert/strict";
import { execute } from "../../cli/execute.ts";
import { fakeWorld } from "../../cli/testing/fake_world.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { rerunNode } from "../support/rerun_node.ts";

const HOUR_MS = 3_600_000;
const perHour = (limit: number) => ({ limit, per: "hour" as const });

/** Returns a function that starts the next node on one store, with these settings of the queue `a`. */
function deployment() {
  let life = 0;
  const store = new MemoryStore({ wallMs: () => life * HOUR_MS }, { shards: 1 });
  return async (a: object) => {
    const logged: string[] = [];
    let started = 0;
    const world = makeWorld({
      handlers: [{ name: "work", run: () => void started++ }],
      config: { queues: { a } },
      startMs: Date.parse("2027-01-10T12:00:00Z") + ++life * 2 * HOUR_MS,
      store,
      boot: `life-${life}` as InstanceId,
      log: (level, message) => void (level === "warn" && logged.push(message)),
    });
    const time = new TimeKeeper(world, { patienceMs: 20_000 });
    const send: typeof fetch = (input, init) => time.fetch(new Request(input, init));
    const client = createClient({ url: "http://localhost", fetch: send });
    await time.pass("1s");
    return {
      client,
      logged,
      send,
      /** GraphQL is loaded in real time, which a request through `send` doesn't wait for. */
      loadGraphql: () =>
        world.gateway.fetch(
          new Request("http://localhost/graphql", {
            method: "POST",
            headers: { "content-type": "application/json" },
            body: JSON.stringify({ query: "{ __typename }" }),
          }),
        ),
      /** How many of eight new jobs start within a minute. The others are cancelled. */
      async starts() {
        const before = started;
        const jobs = Array.from({ length: 8 }, () => client.submit("work", null, { queue: "a" }));
        await Promise.all(jobs);
        await time.pass("1m");
        await client.matching({ queue: "a" }).apply("cancel");
        return started - before;
      },
      async orrery(line: string) {
        const { world, printed, complaints } = fakeWorld({ fetch: send });
        const code = await execute(line.split(" "), world, { version: "1" });
        return `${code} ${[...complaints, ...printed].join("\n")}`;
      },
    };
  };
}

Deno.test("a queue that was paused and resumed follows later edits of the file", async () => {
  const start = deployment();
  const first = await start({ rate: perHour(5), keys: { old: { concurrency: 1 } } });
  assert.equal((await first.client.queues.put("a", { paused: true })).warnings, undefined);
  await first.client.queues.put("a", { paused: false });
  assert.equal(await first.starts(), 5);

  const second = await start({ rate: perHour(2), keys: { new: { concurrency: 3 } } });
  assert.equal(await second.starts(), 2);
  await second.client.queues.put("a", { paused: true });

  const third = await start({ concurrency: 4, keys: { newer: { concurrency: 2 } } });
  const { paused, concurrency, rate, limitsFrom, warnings } = await third.client.queues.get("a");
  assert.deepEqual(
    [paused, concurrency, rate, limitsFrom, warnings],
    [true, 4, null, "configuration", undefined],
  );
  assert.deepEqual([first.logged, second.logged, third.logged], [[], [], []]);
  const { keys = {} } = await third.client.queues.put("a", { keys: { own: { concurrency: 1 } } });
  assert.deepEqual(Object.keys(keys), ["newer", "own"]);
});

Deno.test("stored settings that override the file are announced, and can be reset", async () => {
  const start = deployment();
  const first = await start({ rate: perHour(5) });
  assert.match(
    await first.orrery("queue a --for-key acme --concurrency 9"),
    /^0 .*later edits of cluster.json don't apply.*orrery queue a --reset/,
  );
  assert.doesNotMatch(await first.orrery("queue a --for-key zed --concurrency 2"), /cluster.json/);
  assert.deepEqual(first.logged, []);

  const second = await start({ rate: perHour(2) });
  assert.equal(await second.starts(), 5);
  const { warnings = [], limitsFrom } = await second.client.queues.get("a");
  assert.match(
    warnings.join(),
    /override cluster.json: rate is 5 per hour, not 2 per hour.*--reset/,
  );
  assert.equal(limitsFrom, "store");
  assert.deepEqual((await second.client.queues.put("a", { paused: true })).warnings, warnings);
  assert.deepEqual(second.logged, warnings);
  assert.ok((await second.orrery("queues")).includes(warnings[0]!));

  assert.match(await second.orrery("queue a --reset --rate 1/hour"), /^2 .*--reset can't be/);
  const reset = await second.orrery("queue a --reset");
  assert.match(reset, /^0 a {2}paused {2}any number at once, 2\/hour/);
  assert.doesNotMatch(reset, /^key acme/m);
  assert.match(reset, /has changed:.*\nkeys.acme.concurrency +9 +unset/s);
  await second.client.queues.put("a", { paused: false });

  const third = await start({ rate: perHour(3) });
  assert.deepEqual([await third.starts(), third.logged], [3, []]);
});

/** A queue with two limited keys that the file lacks, whose `concurrency` the file has since raised. */
async function withTenants() {
  const start = deployment();
  const first = await start({ concurrency: 20 });
  const keys = { acme: { concurrency: 2 }, zed: { rate: perHour(7) } };
  const { warnings: detached = [] } = await first.client.queues.put("a", { keys });
  return { ...await start({ concurrency: 40 }), detached };
}

const CHANGES = [
  { setting: "concurrency", from: "20", to: "40" },
  { setting: "keys.acme.concurrency", from: "2", to: "unset" },
  { setting: "keys.zed.rate", from: "7 per hour", to: "unset" },
];

Deno.test("all advice to reset names the keys whose limits would be dropped", async () => {
  const { client, logged, detached, orrery } = await withTenants();
  const { warnings = [] } = await client.queues.get("a");
  for (const text of [detached.join(), warnings.join(), logged.join(), await orrery("queues")]) {
    assert.match(text, /drops the limits of the keys .*: acme, zed\..* --reset --dry-run$/);
  }
  for (const key of "bcde") await client.queues.put("a", { keys: { [key]: { concurrency: 1 } } });
  assert.match(await orrery("queue a"), /acme, zed, b, c, d, and 1 more\./);
  assert.equal(logged.length, 1, "further keys are no news for the log");
});

Deno.test("a dry run lists what a reset would change, and the reset what it has changed", async () => {
  const { client, orrery, send, loadGraphql } = await withTenants();
  const before = await client.queues.get("a");
  const post = async (path: string, body: string, type = "application/json") => {
    const init = { method: "POST", body, headers: { "content-type": type } };
    return await (await send(`http://localhost${path}`, init)).json();
  };
  assert.deepEqual((await client.queues.reset("a", { dryRun: true })).changes, CHANGES);
  for (const misspelt of [{ dryrun: true }, { dry_run: true }, true]) {
    assert.deepEqual((await client.queues.reset("a", misspelt as never)).changes, CHANGES);
  }
  assert.match(
    await orrery("queue a --reset --dry-run"),
    /^0 .*would change:.*\nkeys.zed.rate +7 per hour +unset$/s,
  );
  assert.match(await orrery("queue a --concurrency 1 --dry-run"), /^2 .*--dry-run needs --reset/);
  await loadGraphql();
  const query = 'mutation { resetQueue(name: "a", dryRun: true) { changes { setting from to } } }';
  const { data } = await post("/graphql", JSON.stringify({ query }));
  assert.deepEqual(data.resetQueue.changes, CHANGES);
  assert.deepEqual((await post("/queue/a/reset", "dry_run=1", "text/plain")).changes, CHANGES);
  assert.match((await post("/queue/a/reset?dryRun=true", "")).detail, /belongs in the JSON body/);
  assert.deepEqual(await client.queues.get("a"), before);

  const { changes, concurrency, keys } = await post("/queue/a/reset", "any text", "text/plain");
  assert.deepEqual([changes, concurrency, keys], [CHANGES, 40, undefined]);
  assert.match(await orrery("queue a --reset"), /has changed no settings/);
});

Deno.test("no reset is sent to a node before 0.10.0, which knows no dry run", async () => {
  const answers = {
    old: () => Response.json({ ready: true, reasons: [] }),
    proxy: () => new Response("not found", { status: 404 }),
  };
  const cases = [["old", ["--dry-run"]], ["old", []], ["proxy", ["--dry-run"]]] as const;
  for (const [server, more] of cases) {
    const asked: string[] = [];
    const { world, complaints } = fakeWorld({
      fetch: (url) => (asked.push(new URL(`${url}`).pathname), Promise.resolve(answers[server]())),
    });
    const code = await execute(["queue", "a", "--reset", ...more], world, { version: "1" });
    assert.deepEqual([code, asked], [2, ["/readyz"]]);
    assert.match(`${complaints}`, /nothing was done.*older than 0\.10\.0.*proxy/);
  }
});

Deno.test("a queue that the file doesn't limit gets no warning, and is reset to no limits", async () => {
  const { client, logged } = await deployment()({});
  for (const name of ["a", "b"]) {
    const set = await client.queues.put(name, { concurrency: 3, perKey: { ordered: true } });
    assert.deepEqual([set.warnings, set.limitsFrom], [undefined, undefined]);
    const { concurrency, perKey } = await client.queues.reset(name);
    assert.deepEqual([concurrency, perKey], [null, {
      concurrency: null,
      rate: null,
      inherit: true,
    }]);
  }
  assert.deepEqual(logged, []);
});

Deno.test("a reset can be the callback of an array or a set", async () => {
  const { client: { queues }, pass } = rerunNode({}, () => ({}));
  for (const name of ["a", "b", "c"]) await queues.put(name, { concurrency: 1 });
  ["a"].forEach(queues.reset, queues);
  new Set(["b"]).forEach(queues.reset, queues);
  await Promise.all(["c"].map(queues.reset.bind(queues)));
  await pass("1s");
  for (const name of ["a", "b", "c"]) assert.equal((await queues.get(name)).concurrency, null);
});
