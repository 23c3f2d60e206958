/**
 * What the stores of 0.2.0 and later have besides: limits of single keys, and stored alerts.
 * @module
 */
import assert from "node:assert/strict";
import { ask } from "../scenarios/mixed_traffic.ts";
import type { Client } from "../support/client.ts";
import type { Addition, Opened } from "./world.ts";

/** The secret of the stored alert channel. */
const CHANNEL_SECRET = "the routing key of the stored channel";

const REQUESTS: readonly (readonly [request: string, json?: unknown])[] = [
  ["PUT /queue/tenants", { perKey: { concurrency: 1 }, keys: { big: { concurrency: 5 } } }],
  ["PUT /alerts/channels/pager", {
    type: "pagerduty",
    url: "http://127.0.0.1:9/none",
    secret: CHANNEL_SECRET,
  }],
  ["PUT /alerts/rules/lost", { on: ["node.lost"], channels: ["pager"], throttle: "1h" }],
];

async function fill(client: Client): Promise<void> {
  for (const [request, json] of REQUESTS) await ask(client, request, json);
}

async function finish(client: Client): Promise<undefined> {
  // Version 0.2.0 stores it, answers 500, and never starts on this store again. Later versions refuse it.
  await client.send("/calendar/mistyped", {
    method: "PUT",
    json: { dates: ["0001-01-01", "2027-12-25"] },
  });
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
}

export const SINCE_0_2: Addition = {
  since: "0.2.0",
  files: {},
  read: ["/queue/tenants", "/alerts/rules"],
  fill,
  finish,
  assertGoesOn,
};
