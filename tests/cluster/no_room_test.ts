/** On a full Redis and at a full storage quota, what stores more is refused, or has a reason in no_room/cases.ts. */
import assert from "node:assert/strict";
import { setup } from "../../gateway/testing/setup.ts";
import { isInstalled } from "../../tools/programs.ts";
import { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Workspace } from "../support/workspace.ts";
import { type Call, CASES, type Scene } from "./no_room/cases.ts";

const HANDLERS = {
  steps: `await ctx.step("first", () => "x".repeat(4000)); await ctx.step("second", () => 2);`,
  endless: `await new Promise((resolve) => ctx.signal.addEventListener("abort", resolve));`,
  failing: `throw new Error("broken");`,
  // It goes on when there is no room.
  parent: `await ctx.waitFor("go");
    await ctx.step("talk", () => { ctx.emit("a chunk"); ctx.log("a line"); });
    await ctx.submit("noop", 2, { collect: { key: "relayed", wait: "1h" } });
    await ctx.submit("noop", 3, { tags: ["child"] });`,
};
const CONFIG = {
  node: { slots: 50 },
  queues: { "default.ordered": { perKey: { ordered: true } } },
};

const PREPARED_AT_ONCE = 8;
/** A node rightly refuses so when the machine holds it or Redis up for 2 s. The refusals for want of room are others. */
const HELD_UP = /the store is unreachable|the node is overloaded|problem:not-ready/;

function send(client: Client, ...[line, json]: Call) {
  const [method = "", path = ""] = line.split(" ");
  return eventually(async () => {
    const answer = await client.send<{ readonly id: string }>(path, {
      method,
      json: json ?? undefined,
    });
    return answer.status === 503 && HELD_UP.test(JSON.stringify(answer.body)) ? undefined : answer;
  }, { what: `an answer to ${line} from a node that has its store` });
}

function sceneOf(client: Client, own: string): Scene {
  const ask: Scene["ask"] = async (...call) => {
    const { status, body } = await send(client, ...call);
    assert.ok(status < 300, `${call[0]}: ${JSON.stringify(body)}`);
    return body;
  };
  const kinds = {
    scheduled: { name: "noop", delay: "1h" },
    running: { name: "endless" },
    completed: { name: "noop" },
    failed: { name: "failing", retry: { attempts: 1 } },
  };
  const job: Scene["job"] = async (state, more) => {
    const { id } = await ask("POST /job", { ...kinds[state], ...more });
    await client.reach(id, state);
    return `/job/${id}`;
  };
  return { own, ask, job };
}

async function workspaceOf(): Promise<Workspace> {
  const workspace = await Workspace.create({ config: CONFIG });
  for (const [name, body] of Object.entries(HANDLERS)) {
    const text =
      `export default { name: "${name}", isolation: "inline", async run(ctx) { ${body} } };`;
    await workspace.writeHandler(name, text);
  }
  return workspace;
}

/** Prepares all cases, and returns the function that sends their requests and returns the surprises. */
async function prepared(client: Client) {
  const channel = { type: "webhook", url: "http://127.0.0.1:1/" };
  await sceneOf(client, "").ask("PUT /alerts/channels/mine", channel);
  // On a busy machine, all at once could keep the node from reading Redis's answers in time.
  const calls: (Call | undefined)[] = [];
  const open = CASES.entries();
  await Promise.all(Array.from({ length: PREPARED_AT_ONCE }, async () => {
    for (const [at, { prepare }] of open) {
      calls[at] = await prepare?.(sceneOf(client, `case-${at}`));
    }
  }));
  return async (where: "redis" | "quota", refusal: RegExp) => {
    const surprises: string[] = [];
    for (const [at, { name, [where]: expected }] of CASES.entries()) {
      if (calls[at] === undefined) continue;
      const { status, body } = await send(client, ...calls[at]);
      // Requests for several jobs, and GraphQL, have their refusals in the body.
      const text = JSON.stringify(body);
      const isRefused = refusal.test(text);
      if (expected === "refused" ? isRefused : !isRefused && status < 300) continue;
      surprises.push(`${name} (${expected}): ${status} ${text.slice(0, 160)}`);
    }
    return surprises;
  };
}

Deno.test("every writing route of the OpenAPI document has a case", async () => {
  const { json } = await setup().ask("GET /openapi.json?exact=true");
  const routes = Object.entries((json as unknown as { paths: Record<string, object> }).paths)
    .flatMap(([path, methods]) => Object.keys(methods).map((one) => `${one.toUpperCase()} ${path}`))
    .filter((route) => !route.startsWith("GET "));
  const covered = new Set(CASES.map(({ name }) => /^\S+ [^ ,]+/.exec(name)![0]));
  assert.deepEqual([...covered].sort(), routes.sort());
});

Deno.test("a full Redis", { ignore: !isInstalled("redis-server") }, async (test) => {
  await using redis = await RedisProcess.start();
  await using workspace = await workspaceOf();
  const { node, client } = await workspace.serve({ store: redis.url });
  const { ask } = sceneOf(client, "");
  const surprises = await prepared(client);
  const list = await ask("POST /job", {
    name: "noop",
    payload: 1,
    collect: { key: "relayed", wait: "1h" },
  });
  const [first, parent] = [
    await client.submit({ name: "parent" }),
    await client.submit({ name: "parent", id: "p" }),
  ];
  await ask(`POST /job/${first.id}/signal/go`, {});
  await client.complete([first]);
  await ask("PUT /schedule/often", { every: "1s", job: { name: "noop", queue: "often" } });
  await ask("POST /schedule/often/pause");
  await redis.send("CONFIG SET maxmemory 1");

  await test.step("a schedule goes on, and can be paused", async () => {
    const runs = async () => (await client.list("queue=often")).length;
    await ask("POST /schedule/often/resume");
    const before = await runs();
    await eventually(async () => await runs() > before + 1 || undefined, {
      what: () => "two runs of the schedule",
    });
    assert.equal((await client.request("/readyz")).status, 200);
    await ask("POST /schedule/often/pause");
  });

  await test.step("requests are refused, or have their reason", async () => {
    assert.deepEqual(await surprises("redis", /the store has no space left/), []);
    assert.ok(node.lines.some(isOfFullStore));
  });

  await test.step("a job that runs emits, logs, submits and completes", async () => {
    await ask(`POST /job/${parent.id}/signal/go`, {});
    await client.complete([parent]);
    assert.equal((await client.list("tag=child")).length, 2);
  });

  await test.step("with room again, nothing that was accepted is lost, and the schedule goes on", async () => {
    await redis.send("CONFIG SET maxmemory 0");
    await client.until(list.id, ({ payload }) => JSON.stringify(payload) === "[1,2,2]", {
      what: "to have all items",
    });
    const before = (await client.list("queue=often")).length;
    await ask("POST /schedule/often/resume");
    await eventually(async () => (await client.list("queue=often")).length > before || undefined, {
      what: () => "a run of the schedule",
    });
  });
});

function isOfFullStore(line: Readonly<Record<string, unknown>>): boolean {
  return JSON.stringify(line).includes('"store.full"');
}

Deno.test("at a full storage quota, requests are refused, or have their reason", async () => {
  await using workspace = await workspaceOf();
  const running = { node: await workspace.start() };
  const client = new Client(() => running.node.url);
  const surprises = await prepared(client);
  for (let made = 0; made < 12; made++) {
    await client.submit({ name: "noop", delay: "1h", payload: "x".repeat(200_000) });
  }
  await running.node.end("SIGKILL");
  await workspace.configure({ ...CONFIG, namespaces: { default: { storageMiB: 1 } } });
  running.node = await workspace.start();
  assert.deepEqual(await surprises("quota", /has a storage quota of 1 MiB/), []);
});

Deno.test("accepted work finishes on a full Redis, also if it needs a record of its own", {
  ignore: !isInstalled("redis-server"),
}, async (test) => {
  await using redis = await RedisProcess.start();
  await using workspace = await workspaceOf();
  const ordered = { queue: "default.ordered" };
  const calls: Record<string, object> = {
    "the first job of a limited queue": { queue: "limited" },
    "the first job of a limited key": { queue: "keyed", concurrencyKey: "a" },
    "the first job of an ordered key": { ...ordered, concurrencyKey: "a" },
    "the first item of a key": { collect: { key: "new", wait: 1 } },
    "the first item of an ordered key": { ...ordered, concurrencyKey: "b", collect: { wait: 1 } },
    "a job with an id": { id: "own", expires: "1h" },
    "a job with an id and an ordered key": { id: "own-ordered", ...ordered, concurrencyKey: "c" },
    "the first job of a unique key": { unique: { key: "new" } },
  };
  await workspace.writeHandler(
    "sender",
    `export default { name: "sender", isolation: "inline", async run(ctx, options) {
      await ctx.waitFor("go");
      await ctx.submit("noop", 1, options);
    } };`,
  );
  const limited = {
    limited: { rate: { limit: 100, per: "1s" } },
    keyed: { perKey: { concurrency: 1 } },
  };
  await workspace.configure({ ...CONFIG, queues: { ...CONFIG.queues, ...limited } });
  const { client } = await workspace.serve({ store: redis.url });
  const senders = await Array.fromAsync(
    Object.values(calls),
    (options, at) => client.submit({ name: "sender", payload: { ...options, tags: [`t${at}`] } }),
  );
  const { ask } = sceneOf(client, "");
  await ask("PUT /alerts/channels/mine", { type: "webhook", url: "http://127.0.0.1:1/" });
  await ask("PUT /alerts/rules/mine", { on: ["job.failed"], channels: ["mine"] });
  const failing = await client.submit({ name: "failing", delay: "1h", retry: { attempts: 1 } });
  await redis.send("CONFIG SET maxmemory 1");
  for (const { id } of senders) await ask(`POST /job/${id}/signal/go`, {});
  await client.complete(senders);

  for (const [at, name] of Object.keys(calls).entries()) {
    await test.step(name, async () => {
      await eventually(async () => (await client.list(`tag=t${at}&state=completed`))[0], {
        what: "its completion",
      });
    });
  }

  await test.step("the first alert of a rule", async () => {
    await ask(`POST /job/${failing.id}/run`);
    await eventually(
      async () => JSON.stringify(await ask("GET /alerts")).includes("job.failed") || undefined,
      { what: "the alert" },
    );
  });
});
