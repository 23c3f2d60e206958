/**
 * `orrery copy-store` between real stores of every kind. node/copy/copy_store_test.ts has interruptions at every write.
 */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { draftOfState, newJob } from "../../actors/job/codec.ts";
import { SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import manifest from "../../deno.json" with { type: "json" };
import type { CopyReport } from "../../node/copy/copy_store.ts";
import { actorId, shardOf } from "../../runtime/ids.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import type { Insert } from "../../runtime/store/port.ts";
import { systemClock as clock } from "../../runtime/system/system_clock.ts";
import { isInstalled } from "../../tools/programs.ts";
import { assertOpens } from "../stored/opening.ts";
import { worldOf } from "../stored/releases.ts";
import { STORES } from "../stored/stores.ts";
import { eventually } from "../support/eventually.ts";
import { HAS_MONGODB, MongoProcess } from "../support/mongo_process.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { RELEASES } from "../support/previous_release.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { LONG } from "../support/test_length.ts";
import { Workspace } from "../support/workspace.ts";
import { Application, PAYLOAD_HANDLER } from "./application.ts";

const PROGRAM = fileURLToPath(new URL("../../node/copy/main.ts", import.meta.url));
const AS_IN_THE_TASK = manifest.tasks["copy-store"].split(" ").slice(1, -1);
const JOBS = Number(Deno.env.get("ORRERY_TESTS_JOBS") ?? (LONG ? 1_000_000 : 2_000));
const MEMORY_MIB_MAX = 300;
const SHARDS = 256;
/** The stores give a call only a few seconds, which a server on a busy machine may miss. Each says so in its own words. */
const LATE_SERVER =
  /no answer within|has not answered|in time|timed? ?out|time limit|was in the way|Redis is unreachable|Connection is closed|max retries per request/i;
const RUNNING_NODES = /nodes are running on the source/;

interface Copy {
  readonly from: string;
  readonly to: string;
  /** It is killed when it has printed this. */
  readonly killAt?: RegExp;
}

function kill(child: Deno.ChildProcess): void {
  try {
    child.kill("SIGKILL");
  } catch {
    // It has ended already.
  }
}

/** Runs the command in the workspace, and watches its memory. */
async function runOnce(workspace: Workspace, { from, to, killAt }: Copy) {
  const child = new Deno.Command(Deno.execPath(), {
    args: [...AS_IN_THE_TASK, PROGRAM, "--store", from, "--to", to, "--json"],
    cwd: workspace.dir,
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  let [err, memoryMiB] = ["", 0];
  for await (const text of child.stderr.pipeThrough(new TextDecoderStream())) {
    const status = await Deno.readTextFile(`/proc/${child.pid}/status`).catch(() => "");
    memoryMiB = Math.max(memoryMiB, Number(/VmHWM:\s+(\d+)/.exec(status)?.[1] ?? 0) / 1_024);
    if (killAt?.test(err) === false && killAt.test(err + text)) kill(child);
    err += text;
  }
  const out = await new Response(child.stdout).text();
  const { code, signal } = await child.status;
  return { code, signal, out, err, memoryMiB };
}

/** Runs the command again, as it advises, for as long as it fails for one of the reasons that pass by themselves. */
async function run(workspace: Workspace, what: Copy, passing = [LATE_SERVER]) {
  let err = "";
  const tryIt = async () => {
    const end = await runOnce(workspace, what);
    err = end.err;
    return end.code === 1 && passing.some((reason) => reason.test(err)) ? undefined : end;
  };
  // The first try doesn't count as waiting: with a million jobs, it may take longer than any wait.
  return await tryIt() ?? await eventually(tryIt, { what: () => `the stores to answer: ${err}` });
}

async function copy(workspace: Workspace, what: Copy): Promise<CopyReport> {
  const startMs = Date.now();
  // A stopped node whose last call was late counts as running until its session lapses.
  const { code, out, err, memoryMiB } = await run(workspace, what, [LATE_SERVER, RUNNING_NODES]);
  assert.equal(code, 0, err);
  if (JOBS > 10_000) {
    const figures = `${what.to.split(":")[0]}: ${Date.now() - startMs} ms, ${memoryMiB} MiB`;
    console.log(figures);
    assert.ok(memoryMiB < MEMORY_MIB_MAX, figures);
  }
  return JSON.parse(out);
}

/** Fills a store with jobs: every other one waits, and the rest have completed. */
async function fill(url: string): Promise<void> {
  const store = await openStore(url, { shards: SHARDS }, { clock, synchronous: "normal" });
  const nowMs = Date.now();
  for (let from = 0; from < JOBS; from += 500) {
    await store.apply(Array.from({ length: 500 }, (_, at): Insert => {
      const [id, payload] = [actorId(`job-${from + at}`), JSON.stringify("x".repeat(100))];
      const job = newJob({ ...SPEC_DEFAULTS, name: "a", payload, runAtMs: nowMs + 1e9 }, nowMs);
      const end = at % 2 === 1 && { state: "completed", finishedAtMs: nowMs } as const;
      const draft = { ...draftOfState({ ...job, ...end }, id), shard: shardOf(id, SHARDS) };
      return { kind: "insert", draft, version: end ? 2 : 1 };
    }));
  }
  await store.close();
}

Deno.test("orrery copy-store", {
  ignore: !HAS_POSTGRES || !HAS_MONGODB || !isInstalled("redis-server"),
}, async (test) => {
  await using postgres = await PostgresProcess.start();
  await using mongo = await MongoProcess.start();
  await using redis = await RedisProcess.start();
  let chains = 0;
  const newChain =
    () => [postgres.newStoreUrl(), `${mongo.url}${++chains}`, `${redis.url}/${chains}`];

  for (const version of LONG ? RELEASES : [RELEASES[0]!, RELEASES.at(-1)!]) {
    await test.step(`data of ${version} goes from SQLite to PostgreSQL, MongoDB and Redis`, async () => {
      const world = await worldOf(version, "sqlite");
      await using workspace = await Workspace.create({ config: { shards: 4 } });
      await using old = await STORES.sqlite.start();
      await old.restore(world.texts);
      const stores = newChain();
      const reports = [];
      for (const [at, to] of stores.entries()) {
        reports.push(await copy(workspace, { from: stores[at - 1] ?? old.url, to }));
      }
      assert.ok(reports[0]!.journalLines > 0);
      assert.deepEqual(reports.slice(1), [reports[0], reports[0]]);
      // The first two have been sources since.
      for (const url of LONG || version === RELEASES[0] ? stores : stores.slice(-1)) {
        await assertOpens(world, { url, version });
      }
    });
  }

  await test.step(`${JOBS} jobs go through all stores and back, although a copy is killed`, async () => {
    await using workspace = await Workspace.create();
    const stores = [`sqlite:${workspace.path("first.db")}`, ...newChain(), "sqlite:last.db"];
    await fill(stores[0]!);
    // A copy may finish before the signal comes. Then another one is killed, on a new target.
    const killed = await eventually(async () => {
      stores[1] = postgres.newStoreUrl();
      const end = await run(workspace, { from: stores[0]!, to: stores[1], killAt: /copying/ });
      return end.code === 0 ? undefined : end;
    }, { what: "a copy to be killed" });
    assert.equal(killed.signal, "SIGKILL", killed.err);
    for (const [at, to] of stores.slice(1).entries()) {
      assert.deepEqual((await copy(workspace, { from: stores[at]!, to })).records, { job: JOBS });
    }
  });

  await test.step("calls of orrery.submit that wait are run on the new store", async () => {
    await using workspace = await Workspace.create();
    await workspace.writeHandler("payload", PAYLOAD_HANDLER);
    const stores = { from: postgres.url, to: `sqlite:${workspace.path("orrery.db")}` };
    const node = await workspace.start({ store: stores.from });
    // A node that is late in renewing its session counts as stopped for that moment.
    let targets = 0;
    const running = await eventually(async () => {
      const end = await run(workspace, { ...stores, to: `sqlite:refused-${++targets}.db` });
      return end.code === 0 || /the stores differ/.test(end.err) ? undefined : end;
    }, { what: "a copy to be refused while a node runs" });
    assert.equal(running.code, 1);
    assert.match(running.err, RUNNING_NODES);
    await node.end();

    await using app = await Application.connect(postgres.url);
    const ids = await app.value<string[]>(
      "select array_agg(orrery.submit('payload', n) order by n) from generate_series(1, 600) n",
    );
    await app.run(`select orrery.submit('payload', n, queue => 'lists',
      options => '{"collect": {"wait": "1h", "size": 600}}') from generate_series(1, 600) n`);
    const refused = await app.submit(`'payload', options => '{"expires": "never"}'`);
    assert.equal((await copy(workspace, stores)).sqlSubmissions, 1_201);
    assert.equal(await app.value("select count(*)::int from orrery.inbox"), 1_201);
    const { client } = await workspace.serve();
    await eventually(
      async () => (await client.get(`/job/${refused}`)).status === 200 || undefined,
      {
        what: "the last call to be admitted",
      },
    );
    assert.match((await client.job(refused)).error?.message ?? "", /expires/);
    for (const n of [1, 600]) {
      assert.equal((await client.reach(ids[n - 1]!, "completed")).result, n);
    }
    const lists = await client.complete(await client.list("queue=lists"));
    assert.deepEqual(lists.map(({ result }) => result), [ids.map((_, at) => at + 1)]);
  });

  await test.step("a source that doesn't exist is not created, and no password is printed", async () => {
    await using workspace = await Workspace.create();
    for (const from of ["sqlite:missing.db", postgres.newStoreUrl()]) {
      const { code, err } = await run(workspace, { from, to: "sqlite:new.db" });
      assert.equal(code, 1);
      assert.match(err, /there is no store at/);
      assert.doesNotMatch(err, /s3cret/);
    }
    assert.deepEqual(
      ["missing.db", "new.db"].filter((name) => existsSync(workspace.path(name))),
      [],
    );
  });
});
