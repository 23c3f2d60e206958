/**
 * What the stores have besides the data of `world.ts`, from the format between 0.1.0 and 0.2.0 on.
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
];

async function fill(client: Client): Promise<void> {
  for (const [request, json] of REQUESTS) await ask(client, request, json);
  await client.reach("made", "completed");
  await client.reach("half-made", "retrying");
}

/** Stores what changes the answers to all later requests. Returns the secret of an API key. */
async function finish(client: Client, version: Release): Promise<string> {
  const scopes = ["read", "write", "admin", ...isOlder(version, "0.4.0") ? [] : ["work"]];
  const key = await ask(client, "POST /key", { name: "made", scopes });
  return String(key["key"]);
}

async function assertGoesOn({ client }: Opened): Promise<void> {
  await ask(client, "POST /job/half-made/run");
  assert.equal((await client.reach("half-made", "completed")).result, "made in attempt 1");
  for (const parent of ["made", "half-made"]) {
    const children = await client.complete(await client.list(`tag=${parent}`));
    assert.deepEqual(children.map(({ result }) => result), ["made in attempt 1"]);
  }
  await client.reach("expiring", "completed");
}

export const SINCE_0_1_5: Addition = {
  since: "0.1.5",
  files: { "handlers/maker.ts": MAKER_HANDLER },
  read: [
    ...["expiring", "made", "half-made", "half-made/steps"].map((id) => `/job/${id}`),
    ...["/schedule/of-flows", "/schedule/of-flows/next?count=3"],
  ],
  fill,
  finish,
  assertGoesOn,
};
