/**
 * What the stores of 0.2.0 and later have besides the data of `world.ts`.
 * @module
 */
import assert from "node:assert/strict";
import { isOlder } from "../../runtime/version_order.ts";
import { ask } from "../scenarios/mixed_traffic.ts";
import type { Client } from "../support/client.ts";
import type { Release } from "../support/previous_release.ts";
import type { Addition, Opened } from "./world.ts";

const LONG = "3650d";
const STILL = { name: "echo", queue: "still" };

/** The secret of the stored alert channel. */
const CHANNEL_SECRET = "the routing key of the stored channel";

/** Submits a child, has a step, and then fails once, with a cause. */
const MAKER_HANDLER = `export default {
  name: "maker",
  isolation: "inline",
  async run(ctx) {
    const made = await ctx.step("make", () => \`made in attempt \${ctx.attempt}\`);
    await ctx.submit("echo", made, { queue: "still", tags: [ctx.jobId] });
    if (ctx.attempt > 1) return made;
    const cause = Object.assign(new Error("expired"), { stack: "" });
    throw Object.assign(new Error("no card", { cause }), { code: "E_CARD", stack: "" });
  },
};`;

const REQUESTS: readonly (readonly [request: string, json?: unknown])[] = [
  ["PUT /queue/tenants", { perKey: { concurrency: 1 }, keys: { big: { concurrency: 5 } } }],
  ["POST /job", { ...STILL, id: "expiring", expires: LONG, sla: { succeedWithin: LONG } }],
  ["POST /job", { id: "made", name: "maker", retry: { attempts: 2, base: 1 } }],
  ["POST /job", {
    id: "half-made",
    name: "maker",
    retry: { attempts: 2, base: LONG, max: LONG, jitter: 0 },
  }],
  ["PUT /schedule/of-flows", {
    cron: "0 9 * * *",
    startAt: "2036-01-01T00:00:00Z",
    pauseAfterFailures: 3,
    exclude: { calendars: ["free"], move: "next-workday" },
    flow: { jobs: [{ key: "a", job: { name: "echo" } }] },
  }],
  ["PUT /alerts/channels/pager", {
    type: "pagerduty",
    url: "http://127.0.0.1:9/none",
    secret: CHANNEL_SECRET,
  }],
  ["PUT /alerts/rules/lost", { on: ["node.lost"], channels: ["pager"], throttle: "1h" }],
];

const READ = [
  ...["expiring", "made", "half-made", "half-made/steps"].map((id) => `/job/${id}`),
  "/queue/tenants",
  "/schedule/of-flows",
  "/schedule/of-flows/next?count=3",
  "/alerts/rules",
];

async function fill(client: Client): Promise<void> {
  for (const [request, json] of REQUESTS) await ask(client, request, json);
  await client.reach("made", "completed");
  await client.reach("half-made", "retrying");
}

/** Stores what changes the answers to all later requests. Returns the secret of an API key. */
async function finish(client: Client, version: Release): Promise<string> {
  // Version 0.2.0 stores it, answers 500, and never starts on this store again. Later versions refuse it.
  await client.send("/calendar/mistyped", {
    method: "PUT",
    json: { dates: ["0001-01-01", "2027-12-25"] },
  });
  const scopes = ["read", "write", "admin", ...isOlder(version, "0.4.0") ? [] : ["work"]];
  const key = await ask(client, "POST /key", { name: "made", scopes });
  return String(key["key"]);
}

async function assertMendsCalendar(client: Client): Promise<void> {
  const { dates } = await ask(client, "GET /calendar/mistyped");
  assert.deepEqual(dates, ["0001-01-01", "2027-12-25"]);
  const again = await client.send("/calendar/mistyped", { method: "PUT", json: { dates } });
  assert.equal(again.status, 400);
  await ask(client, "PUT /calendar/mistyped", { dates: ["2027-12-25"] });
}

async function assertGoesOn({ client, version }: Opened): Promise<void> {
  assert.match(
    JSON.stringify(await ask(client, "GET /alerts/channels")),
    /"name":"pager"[^}]*"hasSecret":true/,
  );
  if (version === "0.2.0") await assertMendsCalendar(client);

  await ask(client, "POST /job/half-made/run");
  assert.equal((await client.reach("half-made", "completed")).result, "made in attempt 1");
  for (const parent of ["made", "half-made"]) {
    const children = await client.complete(await client.list(`tag=${parent}`));
    assert.deepEqual(children.map(({ result }) => result), ["made in attempt 1"]);
  }
  await client.reach("expiring", "completed");
}

export const SINCE_0_2: Addition = {
  since: "0.2.0",
  files: { "handlers/maker.ts": MAKER_HANDLER },
  read: READ,
  fill,
  finish,
  assertGoesOn,
};
