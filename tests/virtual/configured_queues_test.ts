/** Queues of `cluster.json` that are paused, changed and reset through the API, across restarts with another file. */
import assert from "node:assert/strict";
import { execute } from "../../cli/execute.ts";
import { fakeWorld } from "../../cli/testing/fake_world.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { createClient } from "../../sdk/typescript/client.ts";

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
  assert.doesNotMatch(reset, /acme/);
  await second.client.queues.put("a", { paused: false });

  const third = await start({ rate: perHour(3) });
  assert.deepEqual([await third.starts(), third.logged], [3, []]);
});

Deno.test("a queue that the file doesn't limit gets no warning, and is reset to no limits", async () => {
  const { client, logged } = await deployment()({});
  for (const name of ["a", "b"]) {
    const set = await client.queues.put(name, { concurrency: 3, perKey: { ordered: true } });
    assert.deepEqual([set.warnings, set.limitsFrom], [undefined, undefined]);
    const { concurrency, perKey } = await client.queues.reset(name);
    assert.deepEqual([concurrency, perKey], [null, { concurrency: null, rate: null }]);
  }
  assert.deepEqual(logged, []);
});
