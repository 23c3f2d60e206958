/** What is shown of answers that a test's node needs minutes to give an observer. */
import assert from "node:assert/strict";
import { execute } from "./execute.ts";
import { fakeWorld } from "./testing/fake_world.ts";

async function shown(line: string, answer: object): Promise<string> {
  const { world, printed } = fakeWorld({ fetch: () => Promise.resolve(Response.json(answer)) });
  assert.equal(await execute(line.split(" "), world, { version: "1" }), 0);
  return printed.join("\n");
}

Deno.test("a blocked schedule is named, although the reason is hidden", async () => {
  const problems = [{ kind: "blocked", since: "2027-01-11T02:00:00Z" }];
  const nightly = {
    id: "nightly",
    state: "active",
    cron: "0 2 * * *",
    problems,
    valuesHidden: true,
  };
  assert.match(
    await shown("schedules --problems", { schedules: [nightly], cursor: null }),
    /\n\nnightly has been blocked since 2027-01-11T02:00:00Z: \(hidden\)$/,
  );
});

Deno.test("a replay warning is named, although its text is hidden", async () => {
  const replayWarnings = [{
    handler: "order",
    queue: "shop",
    jobId: "order-7",
    lastSeenAt: "2027-01-11T02:00:00Z",
  }];
  assert.match(
    await shown("handlers", { node: "a", handlers: [], replayWarnings }),
    /order has a replay warning: \(hidden\)\n/,
  );
});
