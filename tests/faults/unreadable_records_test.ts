/** A store with a damaged record of every kind: each affects only itself, is named, and can be replaced or deleted. */
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { STORED_KINDS } from "../../actors/features.ts";
import { examine } from "../../node/doctor/examine.ts";
import { everyActor } from "../../node/doctor/every_actor.ts";
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { faultOf } from "../../runtime/unreadable.ts";
import { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { Receiver } from "../support/receiver.ts";
import { Workspace } from "../support/workspace.ts";

type Fields = Readonly<Record<string, unknown>>;

const SHARDS = 4;
const ADMIN = "a".repeat(40);
const STILL = { name: "echo", queue: "still" };
const UNIQUE = { ...STILL, unique: { key: "one" } };

const itemOf = (id: string) => ({ ...STILL, id: id.padEnd(26, "0"), collect: { wait: "1h" } });

const ORDERED = { name: "echo", queue: "ordered", concurrencyKey: "a" };

async function ask(
  client: Client,
  request: string,
  status: number,
  json?: unknown,
): Promise<Fields> {
  const [method = "", path = ""] = request.split(" ");
  const answer = await client.send<Fields>(path, { method, json });
  assert.equal(answer.status, status, `${request}: ${JSON.stringify(answer.body)}`);
  return answer.body;
}

async function untilTold(receiver: Receiver, paths: readonly string[]): Promise<void> {
  for (const what of paths) {
    await eventually(() => receiver.requests.find(({ path }) => path === what), { what });
  }
}

/** Records whose id begins with `bad` get damaged. */
async function fill(client: Client, receiver: Receiver): Promise<void> {
  await ask(client, "PUT /queue/ordered", 200, { perKey: { ordered: true } });
  await ask(client, "POST /jobs", 202, Array(130).fill({ ...ORDERED, delay: "1d" }));
  await client.queue("still", { paused: true });
  await client.queue("bad", { concurrency: 1 });
  await ask(client, "PUT /queue/still/cooldown", 200, { for: "1h" });
  await ask(client, "PUT /tenant/bad", 200, { concurrency: 1 });
  await ask(client, "PUT /queue/paced", 200, { rate: { limit: 100, per: "second" } });
  await ask(client, "PUT /alerts/rules/stored", 200, { on: ["node.lost"], channels: ["ops"] });
  for (const id of ["bad", "good"]) {
    await ask(client, `PUT /calendar/${id}`, 200, { dates: ["2027-12-25"] });
    await ask(client, "POST /webhook", 201, {
      id,
      url: `${receiver.url}/${id}`,
      queues: ["paced"],
    });
    await ask(client, "POST /key", 201, { name: id, scopes: ["read"] });
    await ask(client, `PUT /schedule/${id}`, 201, { every: "1s", job: STILL });
    await ask(client, "POST /flow", 202, { id, jobs: [{ key: "a", job: STILL }] });
    await client.submit({ ...STILL, id: `${id}-job`, sla: { startWithin: "1h" } });
  }
  await ask(client, "PUT /schedule/on-holidays", 201, {
    cron: "0 0 1 1 *",
    exclude: { calendars: ["bad"] },
    job: { name: "echo" },
  });
  await client.submit(UNIQUE);
  await client.submit(itemOf("a"));
  await client.complete([await client.submit({ name: "echo", queue: "paced" })]);
  await client.finish(
    (await client.submit({ name: "stepwise", id: "stepped", retry: { attempts: 1 } })).id,
  );
  await untilTold(receiver, ["/ops", "/bad", "/good"]);
}

/** Damages the records, and returns them as they were. */
async function damage(path: string): Promise<Snapshot[]> {
  const store = await openStore(`sqlite:${path}`, { shards: SHARDS }, { clock: systemClock });
  const shared = [
    "limiter",
    "unique",
    "item",
    "alert-settings",
    "incident",
    "history",
    "order",
    "order-page",
    "pause",
    "tenant",
  ];
  const victims: Snapshot[] = [];
  for (const kind of Object.keys(STORED_KINDS)) {
    for await (const one of everyActor(store, kind)) {
      if (shared.includes(kind) || /^(bad(-job)?(@[a-z]|\/key|$)|queue~bad)/.test(one.id)) {
        victims.push(one);
      }
    }
  }
  await store.close();
  const database = new DatabaseSync(path);
  for (const { id } of victims) {
    database.prepare("UPDATE actor SET head = '[]', body = '{}' WHERE id = ?").run(id);
  }
  database.exec("UPDATE journal SET line = '{'");
  database.close();
  return victims;
}

async function doctor(path: string): Promise<string> {
  const readFile = () => JSON.stringify({ shards: SHARDS });
  const args = ["--store", `sqlite:${path}`, "--http", "127.0.0.1:0"];
  const findings = await Array.fromAsync(examine({ args, env: {}, readFile }));
  return findings.filter(({ subject }) => subject === "records")
    .map(({ level, message }) => `${level} ${message}`).join("\n");
}

async function assertListsAnswer(client: Client): Promise<void> {
  for (const list of ["calendars", "webhooks", "keys", "schedules", "flows", "jobs"]) {
    const items = (await ask(client, `GET /${list}`, 200))[list] as Fields[];
    const ids = items.map(({ id, name }) => String(id ?? name).replace(/-job$/, ""));
    assert.ok(ids.includes("good") && !ids.includes("bad"), `${list}: ${ids}`);
  }
  const lists = ["queues", "alerts", "alerts/rules", "alerts/channels", "history", "failures"];
  const others = ["jobs?search=echo", "job/stepped/steps", "schedule/good/occurrences", "metrics"];
  for (const path of [...lists, ...others]) await ask(client, `GET /${path}`, 200);
  for (const path of ["calendar/bad", "queue/bad", "schedule/bad", "flow/bad", "job/bad-job"]) {
    const { detail } = await ask(client, `GET /${path}`, 500);
    assert.match(String(detail), /record \S*bad\S* can't be read.*DELETE \/unreadable\//);
  }
  assert.match(
    String((await ask(client, "POST /schedule/bad/pause", 500))["detail"]),
    /bad@schedule/,
  );
}

async function assertDependentsFailSafe(client: Client, receiver: Receiver): Promise<void> {
  const { nextAt, warnings } = await ask(client, "GET /schedule/on-holidays", 200);
  assert.equal(nextAt, null);
  assert.match(String(warnings), /the calendar bad can't be read/);
  const next = await client.get("/schedule/on-holidays/next");
  assert.match(JSON.stringify(next.body), /the calendar bad can't be read/);
  await client.submit({ id: "held", name: "echo", queue: "bad" });
  assert.match((await client.job("held")).waiting!.detail, /paused, because its stored settings/);
  // A new limiter and a new incident take the place of the damaged ones.
  await client.complete([await client.submit({ name: "echo", queue: "paced" })]);
  await client.submit({ name: "stepwise", retry: { attempts: 1 } });
  await untilTold(receiver, ["/ops", "/good"]);
  assert.equal((await client.job("held")).state, "pending");
}

async function repair(
  client: Client,
  receiver: Receiver,
  victims: readonly Snapshot[],
): Promise<void> {
  await ask(client, "DELETE /unreadable/good-job", 409);
  await ask(client, "PUT /calendar/bad", 200, { dates: [] });
  assert.notEqual((await ask(client, "GET /schedule/on-holidays", 200))["nextAt"], null);
  assert.equal((await ask(client, "PUT /queue/bad", 200, { concurrency: 2 }))["paused"], true);
  await client.queue("bad", { paused: false });
  await client.reach("held", "completed");
  await client.submit({ id: "of-tenant", name: "echo", concurrencyKey: "bad" });
  await ask(client, "PUT /tenant/bad", 200, { concurrency: 2 });
  await client.reach("of-tenant", "completed");
  await ask(client, "PUT /schedule/bad", 201, { every: "1h", job: STILL });
  for (const path of ["job/bad-job", "flow/bad", "webhook/bad", "key/bad"]) {
    await ask(client, `DELETE /${path}`, 204);
    await ask(client, `DELETE /${path}`, 404);
  }
  const { record } = await ask(client, "POST /job", 500, UNIQUE);
  await ask(client, `DELETE /unreadable/${record}`, 204);
  await client.submit(UNIQUE);
  const { record: ofList } = await ask(client, "POST /job", 500, itemOf("b"));
  await ask(client, `DELETE /unreadable/${ofList}`, 204);
  const { errors, jobs } = (await client.bulk([itemOf("a"), itemOf("b")])).body;
  assert.deepEqual(errors?.map(({ index, status }) => [index, status]), [[0, 500]]);
  assert.equal(jobs?.length, 1);
  const { record: key } = await ask(client, "POST /job", 500, ORDERED);
  await ask(client, `DELETE /unreadable/${encodeURIComponent(String(key))}`, 204);
  await client.complete([await client.submit(ORDERED)]);
  for (const { id } of victims) {
    await client.send(`/unreadable/${encodeURIComponent(id)}`, { method: "DELETE" });
  }
  await ask(client, "PUT /alerts/rules/stored", 200, { on: ["node.lost"], channels: ["ops"] });
  await ask(client, "POST /webhook", 201, { id: "bad", url: `${receiver.url}/again` });
  await client.submit({ id: "new", name: "echo" });
  const told = await eventually(() => receiver.requests.find(({ path }) => path === "/again"), {
    what: "an event for the new webhook",
  });
  assert.match(told.text, /"new"/);
  await ask(client, "POST /jobs/purge", 200, { ids: ["stepped"] });
}

Deno.test("unreadable records of every kind affect only themselves, and can be replaced", async () => {
  await using receiver = Receiver.start();
  await using workspace = await Workspace.create({
    inline: ["stepwise"],
    config: {
      shards: SHARDS,
      security: {
        keys: [{ name: "admin", sha256: sha256(ADMIN), scopes: ["read", "write", "admin"] }],
      },
      webhooks: { allowPrivate: true },
      alerts: {
        channels: { ops: { type: "webhook", url: `${receiver.url}/ops`, allowPrivate: true } },
        rules: [{ on: ["job.failed"], channels: ["ops"], group: 10 }],
      },
    },
  });
  const path = workspace.path("orrery.db");
  let node = await workspace.start();
  const client = new Client(() => node.url, ADMIN);
  await fill(client, receiver);
  await node.end();
  assert.match(await doctor(path), /^ok all \d+ can be read$/);

  receiver.requests.length = 0;
  const victims = await damage(path);
  const outboxes = ["report", "news", "order-news", "child-news", "flow-news"];
  const transient = ["session", "installation", "declaration", ...outboxes];
  assert.deepEqual(
    new Set([...victims.map(({ kind }) => kind), ...transient]),
    new Set(Object.keys(STORED_KINDS)),
  );
  const findings = await doctor(path);
  for (const victim of victims) {
    assert.ok(findings.includes(` ${victim.id} does not hold`), `${victim.id} in ${findings}`);
    for (const text of ["", "{", "null", "7", "[]"]) {
      assert.notEqual(
        faultOf(STORED_KINDS, { ...victim, head: text, body: text }),
        null,
        victim.id,
      );
    }
  }
  assert.match(findings, /steps of the job stepped can't be read/);

  node = await workspace.start();
  await assertListsAnswer(client);
  await assertDependentsFailSafe(client, receiver);
  await repair(client, receiver, victims);
  await node.end();
  assert.deepEqual(node.lines.filter(({ event }) => event === "actor.crashed"), []);
  const reported = node.lines.filter(({ event }) => event === "record.unreadable").map((
    { actor },
  ) => actor);
  assert.ok(reported.includes("bad@calendar"));
  assert.equal(new Set(reported).size, reported.length, "each is reported once");
  assert.doesNotMatch(await doctor(path), /^error/m);

  // The only key is unreadable: the node must not be open to all.
  await workspace.configure({ shards: SHARDS });
  const database = new DatabaseSync(path);
  database.exec("UPDATE actor SET head = '' WHERE id = 'good/key@calendar'");
  database.close();
  await ask((await workspace.serve()).client, "GET /jobs", 401);
});
