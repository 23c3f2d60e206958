/** What a job costs Redis, in commands: unlike times, these are the same on every machine. */
import assert from "node:assert/strict";
import { takeCalls } from "../../bench/redis/calls.ts";
import type { ShardId } from "../../runtime/ids.ts";
import type { Write } from "../../runtime/store/port.ts";
import { RedisStore } from "../../runtime/store/redis/driver.ts";
import { countedEpochs } from "../../runtime/store/testing/counted_epochs.ts";
import { ALIVE_MS, insert, ME, move, own, SHARDS } from "../../runtime/store/testing/fixtures.ts";
import { hasRedis } from "../../tools/redis.ts";
import { eventually } from "../support/eventually.ts";
import { jobWrites } from "../support/job_writes.ts";
import { RedisProcess } from "../support/redis_process.ts";

const ignore = !await hasRedis();

type Jobs = readonly ReturnType<typeof jobWrites>[];

/** Submitted in full commits. Then each commit starts ten jobs, and ends ten that have started earlier. */
function* backlog(jobs: Jobs): Generator<Write[]> {
  for (let at = 0; at < jobs.length; at += 160) {
    yield jobs.slice(at, at + 160).map(({ submit }) => submit);
  }
  for (let at = 0; at < jobs.length + 50; at += 10) {
    const ending = at < 50 ? [] : jobs.slice(at - 50, at - 40);
    yield [...jobs.slice(at, at + 10).map(({ start }) => start), ...ending.map(({ end }) => end)];
  }
}

function alone(jobs: Jobs): Write[][] {
  return jobs.flatMap(({ submit, start, end }) => [[submit], [start], [end]]);
}

async function open({ url }: RedisProcess, shards: number) {
  const store = await countedEpochs(await RedisStore.open({ url, shards, warn: () => {} }));
  return { ...store, [Symbol.asyncDispose]: store.close };
}

for (
  const [title, commitsOf, { length, handlers, commandsMax }] of [
    ["of a backlog with one handler", backlog, { length: 1_600, handlers: 1, commandsMax: 8 }],
    ["of a backlog with 100 handlers", backlog, { length: 1_600, handlers: 100, commandsMax: 16 }],
    ["with three commits of its own", alone, { length: 100, handlers: 100, commandsMax: 73 }],
  ] as const
) {
  Deno.test(`redis: a job ${title} takes at most ${commandsMax} commands`, { ignore }, async () => {
    const shards = 256;
    await using redis = await RedisProcess.start();
    await using store = await open(redis, shards);
    await store.renew(ME, { ttlMs: ALIVE_MS, opening: true });
    await store.acquire(ME, Array.from({ length: shards }, (_, at) => at as ShardId));
    const commits = [
      ...commitsOf(Array.from({ length }, (_, at) => jobWrites(at, { handlers, shards }))),
    ];
    await takeCalls([redis.port]);
    for (const batch of commits) await store.apply(batch);
    const { scripts, commands } = await takeCalls([redis.port]);
    assert.deepEqual([...await store.tallies("job")], [["default/completed", length]]);
    assert.equal(scripts, commits.length);
    assert.ok(commands / length <= commandsMax, `${commands / length} commands`);
  });
}

Deno.test("redis: a commit may change more lanes, labels and tallies than one command takes", {
  ignore,
}, async () => {
  await using redis = await RedisProcess.start();
  await using store = await open(redis, SHARDS);
  await own(store);
  const flows = Array.from({ length: 42 }, (_, at) => `f${at}`);
  await store.apply(flows.map((id) => insert(id)));
  const batch = flows.map((id) => {
    const inserts = Array.from({ length: 100 }, (_, at) => {
      const name = `${id}-${at}`;
      return insert(`${id}/${at}`, { wakeAtMs: 1, lane: name, tally: name, labels: [`#${name}`] })
        .draft;
    });
    return move(id, 1, { carries: { inserts } });
  });
  // On a busy machine the answer to such a commit can come too late. Redis applies it all the same.
  await store.apply(batch).catch((error) =>
    assert.match(error.message, /timed out|Socket timeout/)
  );
  const tallies = await eventually(async () => {
    const found = await store.tallies("job").catch(() => undefined);
    return found !== undefined && found.size > 1 ? found : undefined;
  }, { what: "the commit" });
  assert.equal(tallies.size, 4_201);
  assert.equal(await redis.send("HLEN {o0}lanes"), ":4200");
  assert.equal(await redis.send("ZCARD {o0}l"), ":4200");
  assert.equal((await store.dueInLane({ lane: "f41-99", untilMs: 1, limit: 5 })).length, 1);
});
