/** What is shown of answers that a test's node needs minutes to give an observer. */
import assert from "node:assert/strict";
import { execute } from "./execute.ts";
import { fakeWorld } from "./testing/fake_world.ts";

async function shown(line: string, answer: object): Promise<string> {
  const { world, printed } = fakeWorld({ fetch: () => Promise.resolve(Response.json(answer)) });
  assert.equal(await execute(line.split(" "), world, { version: "1" }), 0);
  return printed.join("\n");
}

Deno.test("a blocked schedule is named, without the advice that is hidden", async () => {
  const problems = [{
    kind: "blocked",
    since: "2027-01-11T02:00:00Z",
    message: "(message hidden)",
  }];
  const nightly = {
    id: "nightly",
    state: "active",
    cron: "0 2 * * *",
    problems,
    valuesHidden: true,
  };
  assert.match(
    await shown("schedules --problems", { schedules: [nightly], cursor: null }),
    /\n\nnightly has been blocked since 2027-01-11T02:00:00Z: \(message hidden\)$/,
  );
});

Deno.test("a job's card has no mark in its retry rules, of which nothing is hidden", async () => {
  const job = { id: "a", retry: { attempts: 3, valuesHidden: true }, valuesHidden: true };
  assert.match(await shown("get a", job), /retry +\{"attempts":3\}/);
});
