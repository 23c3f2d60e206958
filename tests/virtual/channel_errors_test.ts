import assert from "node:assert/strict";
import { virtualNode } from "../support/virtual_node.ts";

interface Channels {
  channels: { lastError: { message: string } | null }[];
}
interface Incidents {
  alerts: { channels: Record<string, { state: string; error: string | null }> }[];
}

Deno.test("a channel and its incidents show why a delivery failed, until one succeeds", async () => {
  let status = 403;
  const texts: string[] = [];
  await using receiver = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      texts.push((await request.json()).text);
      return new Response(status === 200 ? "ok" : "invalid_token", { status });
    },
  );
  const { ask, pass, failing } = virtualNode("2027-01-01T00:00:00Z", {
    webhooks: { allowPrivate: true },
  });
  const url = `http://127.0.0.1:${receiver.addr.port}/secret-path`;
  await ask("PUT /alerts/channels/chat", { type: "slack", url });
  await ask("PUT /alerts/rules/failed", { on: ["job.failed"], channels: ["chat"] });
  const lastError = async () =>
    (await ask<Channels>("GET /alerts/channels")).channels[0]?.lastError?.message;
  const delivery = async () => {
    const { state, error } = (await ask<Incidents>("GET /alerts")).alerts[0]!.channels["chat"]!;
    return [state, error];
  };
  assert.equal(await lastError(), undefined);

  await ask("POST /alerts/test", { channel: "chat" });
  assert.equal(await lastError(), "the receiver answered 403: invalid_token");
  assert.match(texts[0] ?? "", /^Test message from Orrery: /);

  status = 500;
  failing.add("work");
  await ask("POST /job", { name: "work" });
  await pass("3s");
  assert.deepEqual(await delivery(), ["retrying", "the receiver answered 500: invalid_token"]);
  assert.equal(await lastError(), "the receiver answered 500: invalid_token");

  status = 400;
  await pass("20s");
  assert.deepEqual(await delivery(), ["failed", "the receiver answered 400: invalid_token"]);

  status = 200;
  await pass("16m");
  assert.deepEqual(await delivery(), ["delivered", null]);
  assert.equal(
    texts.at(-1),
    "A job failed in queue default: work failed after 1 attempt: Error: broken",
  );
  await pass("5d");
  assert.equal(await lastError(), undefined, "an old failure does not come back");
});
