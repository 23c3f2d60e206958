import assert from "node:assert/strict";
import { VirtualClock } from "../runtime/testing/virtual_clock.ts";
import { StartupResponder } from "./serve.ts";

const AT = "http://127.0.0.1:8080";

Deno.test("StartupResponder is alive, not ready, and accepts nothing while the store is away (gateway.F1)", async () => {
  const responder = new StartupResponder("a", new VirtualClock());
  const health = await responder.fetch(new Request(`${AT}/healthz`));
  assert.deepEqual([health.status, await health.json()], [200, { status: "alive", node: "a" }]);
  const readiness = await responder.fetch(new Request(`${AT}/readyz`));
  assert.equal(readiness.status, 503);
  assert.deepEqual((await readiness.json()).reasons, ["store: not open yet"]);
  responder.setReason("handlers: being loaded");
  const later = await responder.fetch(new Request(`${AT}/readyz`));
  assert.deepEqual((await later.json()).reasons, ["handlers: being loaded"]);
  const submission = await responder.fetch(
    new Request(`${AT}/job`, { method: "POST", body: "{}" }),
  );
  assert.equal(submission.status, 503);
  assert.ok(submission.headers.has("retry-after"));
  assert.equal(submission.headers.get("content-type"), "application/problem+json");
  await responder.stop();
});

Deno.test("StartupResponder hands everything to the gateway once it is there", async () => {
  const front = new StartupResponder("a", new VirtualClock());
  let stopped = 0;
  front.handOver({
    fetch: (request) => new Response(new URL(request.url).pathname),
    stop: () => Promise.resolve(void stopped++),
  });
  const answer = await front.fetch(new Request(`${AT}/healthz`));
  assert.equal(await answer.text(), "/healthz");
  await front.stop();
  assert.equal(stopped, 1);
});
