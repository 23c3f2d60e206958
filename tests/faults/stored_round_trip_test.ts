/**
 * Whatever the API accepts is stored, and is read unchanged after a restart: random, nasty requests for every kind of
 * record, on SQLite and on Redis. `ORRERY_TESTS=long` sends more, and `ORRERY_SEED` others.
 */
import assert from "node:assert/strict";
import { STORED_KINDS } from "../../actors/features.ts";
import { everyActor } from "../../node/doctor/every_actor.ts";
import { checkRecords } from "../../node/doctor/records.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { shardOf } from "../../runtime/ids.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { NodeSystem } from "../../runtime/system/node_system.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { fc } from "../../runtime/testing/fast_check.ts";
import { isInstalled } from "../../tools/programs.ts";
import {
  DRAFT_CASES,
  type Fields,
  type RequestCase,
  requestCases,
  STILL,
  WRITER_HANDLER,
} from "../stored/cases.ts";
import { text } from "../stored/nasty.ts";
import { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { Receiver } from "../support/receiver.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { LONG } from "../support/test_length.ts";
import { Workspace } from "../support/workspace.ts";

const SAMPLES = { numRuns: LONG ? 90 : 20 };
const SHARDS = 4;
const KEY = "k".repeat(40);
/** Fields of answers that depend on the time or on the process. */
const PASSING = new Set(["waiting", "inUse", "lastUsedAt", "usesSince", "version"]);

/** An accepted request. */
interface Accepted {
  readonly id: string;
  readonly body: Fields;
  readonly of: RequestCase;
}

function send(client: Client, request: string, json?: unknown) {
  const [method = "", path = ""] = request.split(" ");
  return client.send<Fields>(path, { method, json });
}

async function sendAll(client: Client, title: string, of: RequestCase): Promise<Accepted[]> {
  const accepted: Accepted[] = [];
  for (const [at, sample] of (await fc.sample(of.body, SAMPLES)).entries()) {
    const id = `${title.replaceAll(" ", "-")}-${at}`;
    const body = of.idField === undefined ? sample : { ...sample, [of.idField]: id };
    const answer = await send(client, of.request(id), body);
    const what = `${title}: ${JSON.stringify(body)} got ${JSON.stringify(answer.body)}`;
    assert.ok(answer.status < 500, what);
    if (answer.status >= 300) continue;
    accepted.push({ id: String(answer.body["id"] ?? id), body, of });
    if (of.next) assert.ok((await send(client, ...of.next(id, body))).status < 300, what);
  }
  assert.ok(accepted.length >= SAMPLES.numRuns / 5, `${title}: ${accepted.length} were accepted`);
  return accepted;
}

/** The answers by path. Fails unless each has the fields that were sent. */
async function readAll(
  client: Client,
  accepted: readonly Accepted[],
): Promise<Map<string, Fields>> {
  const answers = new Map<string, Fields>();
  for (const { id, body, of } of accepted) {
    for (const path of of.read(id).filter((one) => !answers.has(one))) {
      const answer = await client.get<Fields>(path);
      assert.equal(answer.status, 200, `${path} after ${JSON.stringify(body)}`);
      const kept = JSON.stringify(
        answer.body,
        (name, value) => PASSING.has(name) ? undefined : value,
      );
      answers.set(path, JSON.parse(kept));
    }
    const whole = answers.get(of.read(id)[0]!)!;
    const [list] = Object.values(whole) as Fields[][];
    const read = Array.isArray(list) ? list.find(({ name }) => name === id) : whole;
    for (const field of of.same.filter((one) => one in body)) {
      assert.deepEqual(read?.[field], body[field], `${id} ${field}`);
    }
    if (body["name"] === "writer") assertWritten(body["payload"] as Fields, id, answers);
  }
  return answers;
}

/** What the handler `writer` stored of its payload. */
function assertWritten({ text, value, fails }: Fields, id: string, answers: Map<string, Fields>) {
  const job = answers.get(`/job/${id}`)!;
  if (fails) assert.equal((job["error"] as Fields)["message"], text, id);
  else assert.deepEqual(job["result"], value, id);
  const [step] = answers.get(`/job/${id}/steps`)!["steps"] as Fields[];
  assert.deepEqual(step?.["result"], value, id);
  // Log lines are stored as UTF-8, which has no lone surrogates.
  const [line] = answers.get(`/job/${id}/logs`)!["lines"] as Fields[];
  assert.equal(String(line?.["text"]).replace(/^\S+ /, ""), String(text).toWellFormed(), id);
}

/** Every record can be read, each case has left its kinds, and the drafts come back as they were. */
async function assertRecords(url: string, cases: readonly RequestCase[]): Promise<void> {
  const open = () => openStore(url, { shards: SHARDS }, { clock: systemClock });
  const texts = await fc.sample(text, SAMPLES);
  const drafts = Object.values(DRAFT_CASES).flatMap(({ draft }) => texts.map(draft));
  const writer = await open();
  await writer.apply(
    drafts.map((one) => ({ kind: "insert", draft: { ...one, shard: shardOf(one.id, SHARDS) } })),
  ).finally(() => writer.close());
  const store = await open();
  try {
    for (const { level, message } of await Array.fromAsync(checkRecords(store))) {
      assert.equal(level, "ok", message);
    }
    for (const kind of cases.flatMap(({ kinds }) => kinds)) {
      assert.notEqual((await everyActor(store, kind).next()).value, undefined, `no ${kind}`);
    }
    for (const [kind, { draft, textOf }] of Object.entries(DRAFT_CASES)) {
      const stored = await store.load(texts.map((one, at) => draft(one, at).id));
      assert.deepEqual(stored.map((one) => textOf(STORED_KINDS[kind]!.read(one!) as never)), texts);
    }
  } finally {
    await store.close();
  }
}

async function roundTrip(redisUrl?: string): Promise<void> {
  await using receiver = Receiver.start();
  await using workspace = await Workspace.create({
    config: {
      shards: SHARDS,
      security: {
        audit: "none",
        keys: [{ name: "admin", sha256: sha256(KEY), scopes: ["read", "write", "admin"] }],
      },
      webhooks: { allowPrivate: true },
      alerts: {
        channels: { ops: { type: "webhook", url: `${receiver.url}/ops`, allowPrivate: true } },
        rules: [{ on: ["job.failed"], channels: ["ops"], group: 10 }],
      },
    },
  });
  await workspace.writeHandler("writer", WRITER_HANDLER);
  const store = redisUrl ?? `sqlite:${workspace.path("orrery.db")}`;
  let node = await workspace.start({ store });
  const client = new Client(() => node.url, KEY);
  await client.queue(STILL, { paused: true });
  const cases = requestCases(receiver.url);
  const accepted: Accepted[] = [];
  for (const [title, one] of Object.entries(cases)) {
    accepted.push(...await sendAll(client, title, one));
  }
  for (const { id, body } of accepted) if (body["name"] === "writer") await client.finish(id);
  await eventually(() => receiver.requests.find(({ path }) => path === "/ops"), {
    what: "an alert",
  });
  const before = await readAll(client, accepted);
  assert.equal((await node.end()).code, 0);
  const { lines } = node;
  node = await workspace.start({ store });
  const after = await readAll(client, accepted);
  for (const [path, answer] of before) assert.deepEqual(after.get(path), answer, path);
  for (const list of ["jobs", "failures", "schedules", "flows", "queues", "alerts", "history"]) {
    assert.equal((await client.get(`/${list}`)).status, 200, list);
  }
  await node.end();
  const isFailure = /^(actor\.crashed|record\.unreadable|request\.failed)/;
  assert.deepEqual([...lines, ...node.lines].filter(({ event }) => isFailure.test(`${event}`)), []);
  await assertRecords(store, Object.values(cases));
}

Deno.test("what the API accepts is read unchanged after a restart, from SQLite", () => roundTrip());

Deno.test("what the API accepts is read unchanged after a restart, from Redis", {
  ignore: !isInstalled("redis-server"),
}, async () => {
  await using redis = await RedisProcess.start();
  await roundTrip(redis.url);
});

Deno.test("every kind of actor is in the table of stored kinds, and has a round-trip case", async () => {
  const registered: string[] = [];
  const { register } = NodeSystem.prototype;
  NodeSystem.prototype.register = function (behaviour, perform) {
    registered.push(behaviour.kind);
    register.call(this, behaviour, perform as never);
  };
  try {
    await makeWorld({ handlers: [], config: {}, startMs: 0 }).system.close();
  } finally {
    NodeSystem.prototype.register = register;
  }
  assert.ok(registered.includes("job"));
  assert.deepEqual(registered.filter((kind) => !(kind in STORED_KINDS)), []);
  const covered = Object.values(requestCases("")).flatMap(({ kinds }) => kinds);
  assert.deepEqual(
    new Set([...covered, ...Object.keys(DRAFT_CASES)]),
    new Set(Object.keys(STORED_KINDS)),
  );
});
